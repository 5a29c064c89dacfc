package rootset

import (
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// environmentFinder gives modules the roots that directives describe.
type environmentFinder struct {
	tree     *buildtree.Tree
	dirs     map[*buildtree.Directory]*Dir
	states   Evaluator
	findings *buildtree.Findings

	lacksFiles func(*Root) bool // in this checkout alone
}

// foundEnvironments are the result of an environmentFinder.
type foundEnvironments struct {
	added   []*Root         // to the roots of their packages
	decided map[*Dir]bool   // whether a module must not get a default root
	files   map[string]bool // that environments own
}

func (f environmentFinder) find(modules []*Dir, directives []*buildtree.Environments) foundEnvironments {
	found := foundEnvironments{decided: map[*Dir]bool{}, files: map[string]bool{}}
	covered := map[*buildtree.Environments][]*Dir{} // the modules that directives apply to
	for _, d := range modules {
		e := d.Settings().Environments
		if e != nil && (d.IsRoot() || d.hasEnvironments()) {
			covered[e] = append(covered[e], d)
			found.decided[d] = e.Invalid
		}
		if e.IsAbsent() {
			retire(generatedRoots(d, f.findings), f.findings)
		}
	}
	for _, e := range directives {
		if !e.IsEnabled() {
			continue
		}
		if d := f.dirs[f.tree.Dirs[e.Dir]]; len(covered[e]) == 0 && d != nil && d.Read != nil { // a module with local state
			covered[e] = append(covered[e], d)
		}
		warnIfIneffective(e, covered[e], f.findings)
		all := expandEnvironments(f.tree, e, covered[e])
		for _, d := range covered[e] {
			isInherited := d.Path != e.Dir
			switch {
			case !d.canGetRoots(), slices.ContainsFunc(d.roots, f.lacksFiles):
			case d.hasHiddenRoots && isInherited && !d.hasEnvironments():
				f.findings.Warn("%s may have roots that sync cannot read, in a macro or a comprehension, so it does not inherit %s. "+
					"Repeat the directive in its BUILD file to apply it, or add an empty one", d.Path, environment.ShortKeyword)
			default:
				found.added = append(found.added, f.addEnvironments(d, all[d], found.files)...)
				found.decided[d] = len(all[d]) > 0 || f.needsEnvironment(d)
			}
		}
	}
	return found
}

// warnIfIneffective warns about what has no effect, and is probably mistyped.
func warnIfIneffective(e *buildtree.Environments, modules []*Dir, findings *buildtree.Findings) {
	if len(modules) == 0 {
		findings.Warn("%s in %s applies to no root module. For modules without a backend block, add `# %s PATTERN`",
			environment.ShortKeyword, e.Dir, buildtree.Spell(buildtree.RootDirective))
		return
	}
	for _, directive := range e.Directives {
		for name := range directive.Variables {
			if !slices.ContainsFunc(modules, func(d *Dir) bool { return d.declares(name) }) {
				findings.Warn("%s in %s sets the variable %q, which none of its root modules declares", environment.ShortKeyword, e.Dir, name)
			}
		}
	}
}

func (d *Dir) declares(variable string) bool {
	return slices.Contains(d.Read.Deployment.Variables, variable)
}

// expandEnvironments returns the environments of each module. A later directive replaces those of the same name.
func expandEnvironments(t *buildtree.Tree, e *buildtree.Environments, modules []*Dir) map[*Dir][]environment.Environment {
	all := map[*Dir][]environment.Environment{}
	shortest := map[string]int{} // by file, of the names of the environments that own it
	for _, d := range modules {
		byTarget := map[string]environment.Environment{}
		for _, directive := range e.Directives {
			for _, env := range directive.Expand(d.Path, t.List) {
				maps.DeleteFunc(env.Variables, func(name, _ string) bool { return !d.declares(name) })
				byTarget[env.Target] = env
			}
		}
		for _, target := range slices.Sorted(maps.Keys(byTarget)) {
			env := byTarget[target]
			all[d] = append(all[d], env)
			for _, file := range env.OwnFiles {
				if length, known := shortest[file]; !known || len(env.Name) < length {
					shortest[file] = len(env.Name)
				}
			}
		}
	}
	// With {dir}-{env}.tfvars, db-replica-prod.tfvars is prod of db-replica, and not replica-prod of db.
	for d, envs := range all {
		all[d] = slices.DeleteFunc(envs, func(env environment.Environment) bool {
			return len(env.OwnFiles) > 0 && !slices.ContainsFunc(env.OwnFiles, func(file string) bool { return shortest[file] == len(env.Name) })
		})
	}
	return all
}

// generatedRoots returns the roots of a module that have a mark, by its target. A copy of such a rule is not among them.
func generatedRoots(d *Dir, findings *buildtree.Findings) map[string]*Root {
	marked := map[string][]*Root{}
	for _, r := range d.roots {
		if mark, ok := environment.MarkOf(r.Rule); ok && r.Module == d {
			marked[mark.Target] = append(marked[mark.Target], r)
		}
	}
	generated := map[string]*Root{}
	for target, roots := range marked {
		i := slices.IndexFunc(roots, func(r *Root) bool { return r.name == target || r.name == target+"_root" })
		switch {
		case i >= 0:
			generated[target] = roots[i]
		case len(roots) == 1: // it was renamed
			generated[target] = roots[0]
		}
		for _, r := range roots {
			if r != generated[target] {
				findings.Warn("%s has the comment of environment %s, like another root. Delete that comment", r.Label(), target)
			}
		}
	}
	return generated
}

// addEnvironments gives a module its environments. It notes their files in owned, and returns the new roots.
func (f environmentFinder) addEnvironments(d *Dir, envs []environment.Environment, owned map[string]bool) (added []*Root) {
	existing := generatedRoots(d, f.findings)
	for _, env := range envs {
		r := existing[env.Target]
		delete(existing, env.Target)
		for _, file := range env.OwnFiles {
			owned[file] = true
		}
		switch {
		case env.Defect != "":
			f.findings.Warn("%s: environment %s is incomplete, and sync does not write it: %s", d.Path, env.Name, env.Defect)
		case r != nil:
			r.Environment = &env
		default:
			if r = f.addEnvironment(d, &env); r != nil {
				added = append(added, r)
			}
		}
	}
	retire(existing, f.findings)
	return added
}

// retire reports generated roots that no directive describes any more.
func retire(roots map[string]*Root, findings *buildtree.Findings) {
	for _, r := range roots {
		if !r.Rule.ShouldKeep() {
			r.isFormer = true
			findings.Warn("%s is no longer an environment of %s. If it was renamed, delete this rule, destroy nothing, and run sync. "+
				"To retire it, destroy its resources with its files in place. To maintain it by hand, delete the comment above it",
				r.Label(), environment.ShortKeyword)
		}
	}
}

// needsEnvironment reports whether a module for which the directive finds no environment cannot do with a default root.
func (f environmentFinder) needsEnvironment(d *Dir) bool {
	state := f.states.DefaultState(d)
	isNeeded := state.IsPartial() || state.IsTagged() || d.Read.Deployment.UsesWorkspace && !NamesWorkspace(state)
	hasDefaultRoot := slices.ContainsFunc(d.roots, func(r *Root) bool { return environment.IsDefaultRoot(r.Rule) && r.IsUndeclared() })
	const fix = "Add its files (those that roots share make no environment) or envs=NAME, or else an empty directive to its BUILD file"
	switch {
	case isNeeded && len(d.roots) == 0:
		f.findings.Warn("%s gets no root: it needs an environment, and %s finds none. %s", d.Path, environment.ShortKeyword, fix)
	case !NamesWorkspace(state) && (hasDefaultRoot || len(d.roots) == 0):
		f.findings.Warn("%s has no environment of %s, so its root has the default values and workspace. %s",
			d.Path, environment.ShortKeyword, fix)
	}
	return isNeeded
}

// addEnvironment adds a root. It returns nil if a hand-written one has its name.
func (f environmentFinder) addEnvironment(d *Dir, env *environment.Environment) *Root {
	r := &Root{pkg: d, name: env.Target, Module: d, Environment: env}
	if i := slices.IndexFunc(d.roots, func(other *Root) bool { return other.name == r.name && other.Rule != nil }); i >= 0 {
		if written := d.roots[i]; !written.Rule.ShouldKeep() {
			f.findings.Warn("%s is hand-written, so %s does not apply to it. Delete it to have it generated, or add `# keep` above it",
				written.Label(), environment.ShortKeyword)
		}
		return nil
	}
	// An executable cannot have the path of a directory.
	isTaken := func(name string) bool {
		isRoot := slices.ContainsFunc(d.roots, func(other *Root) bool { return other.name == name })
		return isRoot || d.IsTaken(name) || f.tree.Dir(path.Join(d.Path, name)) != nil || name == "all" || name == d.ModuleName
	}
	for suffix := "_root"; isTaken(r.name); suffix = "_" {
		r.name += suffix
	}
	if i := slices.IndexFunc(d.roots, func(other *Root) bool { return other.Module == d && environment.IsDefaultRoot(other.Rule) }); i >= 0 {
		r.replaces = d.roots[i].Rule
	}
	d.roots = append(d.roots, r)
	return r
}

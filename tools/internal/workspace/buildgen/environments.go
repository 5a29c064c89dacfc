package buildgen

import (
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/model/environment"
)

// environments are the tf_environments directives of one BUILD file. Without any, they disable the inherited ones.
type environments struct {
	dir        string
	directives []*environment.Directive
	invalid    bool

	modules []*directory // that they apply to
}

func (e *environments) add(value string) error {
	if value == "" {
		return nil
	}
	directive, err := environment.Parse(e.dir, value)
	if err != nil {
		e.invalid = true
		return err
	}
	e.directives = append(e.directives, directive)
	return nil
}

func (e *environments) isEnabled() bool { return e != nil && len(e.directives) > 0 && !e.invalid }

func (e *environments) isAbsent() bool { return e == nil || len(e.directives) == 0 && !e.invalid }

// environmentFinder gives modules the roots that directives describe.
type environmentFinder struct {
	tree     *tree
	states   evaluator
	findings *Findings
}

// foundEnvironments are the result of an environmentFinder.
type foundEnvironments struct {
	added   []*root             // to the roots of their packages
	decided map[*directory]bool // whether a module must not get a default root
	files   map[string]bool     // that environments own
}

func (f environmentFinder) find(modules []*directory, directives []*environments) foundEnvironments {
	found := foundEnvironments{decided: map[*directory]bool{}, files: map[string]bool{}}
	for _, d := range modules {
		e := settingsOf(d.config).environments
		if e != nil && (d.isRoot() || d.hasEnvironments()) {
			e.modules = append(e.modules, d)
			found.decided[d] = e.invalid
		}
		if e.isAbsent() {
			retire(generatedRoots(d, f.findings), f.findings)
		}
	}
	for _, e := range directives {
		if !e.isEnabled() {
			continue
		}
		if d := f.tree.dirs[e.dir]; len(e.modules) == 0 && d != nil && d.read != nil { // a module with local state
			e.modules = append(e.modules, d)
		}
		warnIfIneffective(e, f.findings)
		all := expandEnvironments(f.tree, e)
		for _, d := range e.modules {
			isInherited := d.path != e.dir
			switch {
			case !d.canGetRoots():
			case d.hasHiddenRoots && isInherited && !d.hasEnvironments():
				f.findings.warn("%s may have roots that sync cannot read, in a macro or a comprehension, so it does not inherit %s. "+
					"Repeat the directive in its BUILD file to apply it, or add an empty one", d.path, environment.ShortKeyword)
			default:
				found.added = append(found.added, f.addEnvironments(d, all[d], found.files)...)
				found.decided[d] = len(all[d]) > 0 || f.needsEnvironment(d)
			}
		}
	}
	return found
}

// warnIfIneffective warns about what has no effect, and is probably mistyped.
func warnIfIneffective(e *environments, findings *Findings) {
	if len(e.modules) == 0 {
		findings.warn("%s in %s applies to no root module. For modules without a backend block, add `# %s PATTERN`",
			environment.ShortKeyword, e.dir, spell(rootDirective))
		return
	}
	for _, directive := range e.directives {
		for name := range directive.Variables {
			if !slices.ContainsFunc(e.modules, func(d *directory) bool { return d.declares(name) }) {
				findings.warn("%s in %s sets the variable %q, which none of its root modules declares", environment.ShortKeyword, e.dir, name)
			}
		}
	}
}

func (d *directory) declares(variable string) bool {
	return slices.Contains(d.read.Deployment.Variables, variable)
}

// expandEnvironments returns the environments of each module. A later directive replaces those of the same name.
func expandEnvironments(t *tree, e *environments) map[*directory][]environment.Environment {
	all := map[*directory][]environment.Environment{}
	shortest := map[string]int{} // by file, of the names of the environments that own it
	for _, d := range e.modules {
		byTarget := map[string]environment.Environment{}
		for _, directive := range e.directives {
			for _, env := range directive.Expand(d.path, t.list) {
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
func generatedRoots(d *directory, findings *Findings) map[string]*root {
	marked := map[string][]*root{}
	for _, r := range d.roots {
		if mark, ok := environment.MarkOf(r.rule); ok && r.module == d {
			marked[mark.Target] = append(marked[mark.Target], r)
		}
	}
	generated := map[string]*root{}
	for target, roots := range marked {
		i := slices.IndexFunc(roots, func(r *root) bool { return r.name == target || r.name == target+"_root" })
		switch {
		case i >= 0:
			generated[target] = roots[i]
		case len(roots) == 1: // it was renamed
			generated[target] = roots[0]
		}
		for _, r := range roots {
			if r != generated[target] {
				findings.warn("%s has the comment of environment %s, like another root. Delete that comment", r.label(), target)
			}
		}
	}
	return generated
}

// addEnvironments gives a module its environments. It notes their files in owned, and returns the new roots.
func (f environmentFinder) addEnvironments(d *directory, envs []environment.Environment, owned map[string]bool) (added []*root) {
	existing := generatedRoots(d, f.findings)
	for _, env := range envs {
		r := existing[env.Target]
		delete(existing, env.Target)
		for _, file := range env.OwnFiles {
			owned[file] = true
		}
		switch {
		case env.Defect != "":
			f.findings.warn("%s: environment %s is incomplete, and sync does not write it: %s", d.path, env.Name, env.Defect)
		case r != nil:
			r.environment = &env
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
func retire(roots map[string]*root, findings *Findings) {
	for _, r := range roots {
		if !r.rule.ShouldKeep() {
			r.isFormer = true
			findings.warn("%s is no longer an environment of %s. If it was renamed, delete this rule, destroy nothing, and run sync. "+
				"To retire it, destroy its resources with its files in place. To maintain it by hand, delete the comment above it",
				r.label(), environment.ShortKeyword)
		}
	}
}

// needsEnvironment reports whether a module for which the directive finds no environment cannot do with a default root.
func (f environmentFinder) needsEnvironment(d *directory) bool {
	state := f.states.defaultState(d)
	isNeeded := state.IsPartial() || state.IsTagged() || d.read.Deployment.UsesWorkspace && !namesWorkspace(state)
	hasDefaultRoot := slices.ContainsFunc(d.roots, func(r *root) bool { return environment.IsDefaultRoot(r.rule) && r.isUndeclared() })
	const fix = "Add its files (those that roots share make no environment) or envs=NAME, or else an empty directive to its BUILD file"
	switch {
	case isNeeded && len(d.roots) == 0:
		f.findings.warn("%s gets no root: it needs an environment, and %s finds none. %s", d.path, environment.ShortKeyword, fix)
	case !namesWorkspace(state) && (hasDefaultRoot || len(d.roots) == 0):
		f.findings.warn("%s has no environment of %s, so its root has the default values and workspace. %s",
			d.path, environment.ShortKeyword, fix)
	}
	return isNeeded
}

// addEnvironment adds a root. It returns nil if a hand-written one has its name.
func (f environmentFinder) addEnvironment(d *directory, env *environment.Environment) *root {
	r := &root{pkg: d, name: env.Target, module: d, environment: env}
	if i := slices.IndexFunc(d.roots, func(other *root) bool { return other.name == r.name && other.rule != nil }); i >= 0 {
		if written := d.roots[i]; !written.rule.ShouldKeep() {
			f.findings.warn("%s is hand-written, so %s does not apply to it. Delete it to have it generated, or add `# keep` above it",
				written.label(), environment.ShortKeyword)
		}
		return nil
	}
	// An executable cannot have the path of a directory.
	isTaken := func(name string) bool {
		isRoot := slices.ContainsFunc(d.roots, func(other *root) bool { return other.name == name })
		return isRoot || d.isTaken(name) || f.tree.dirs[path.Join(d.path, name)] != nil || name == "all" || name == d.name
	}
	for suffix := "_root"; isTaken(r.name); suffix = "_" {
		r.name += suffix
	}
	if i := slices.IndexFunc(d.roots, func(other *root) bool { return other.module == d && environment.IsDefaultRoot(other.rule) }); i >= 0 {
		r.replaces = d.roots[i].rule
	}
	d.roots = append(d.roots, r)
	return r
}

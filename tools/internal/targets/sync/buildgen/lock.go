package buildgen

import (
	"cmp"
	"context"
	"path"
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/targets/sync/rootset"
)

// lockTarget generates the rule of the lock target.
type lockTarget struct {
	buildfiles.LockTarget
	untracked func() map[string]bool // lock files; call it after the modules are read
}

// requirements returns that attribute of the lock target, and the modules that it cannot name.
func (l lockTarget) requirements(t *buildtree.Tree, modules []*buildtree.Directory, roots []*rootset.Root) (paths, outside []string) {
	old := l.Rule
	listed := l.Listed()
	if l.MirrorJSON == "" || old != nil && (!l.Pkg.IsWritable || buildtree.IsKept(old, "requirements")) && len(listed) > 0 {
		return listed, nil
	}
	covered := map[string]bool{} // by a caller's requirements; a library should not get a lock file
	if l.WritesLockFiles() {
		for _, d := range modules {
			for _, call := range d.Read.Local {
				covered[call.Dir] = true
			}
		}
		for _, r := range roots {
			if r.Module != nil {
				delete(covered, r.Module.Path)
			}
		}
	}
	paths = buildtree.KeptStrings(old, "requirements")
	patterns := l.Patterns(listed)
	for _, name := range listed {
		if _, isPattern := buildtree.PatternDir(name); isPattern || t.IsUnreadable(path.Join(l.Pkg.Path, name)) {
			paths = append(paths, name)
		}
	}
	for _, d := range modules {
		rel, ok := buildtree.Below(l.Pkg.Path, d.Path)
		if _, isListed := slices.BinarySearch(listed, rel); !ok {
			outside = append(outside, d.Path)
		} else if isListed || !patterns.Match(d.Path) && d.IsValid() && (!covered[d.Path] || hasTests(d) || l.hasUsersLock(t, d)) {
			paths = append(paths, rel)
		}
	}
	return buildtree.Sorted(paths), outside
}

// hasUsersLock reports whether a module has a lock file that other checkouts have too, or the workspace is not in Git.
func (l lockTarget) hasUsersLock(t *buildtree.Tree, d *buildtree.Directory) bool {
	return len(d.Read.Locked) > 0 && !l.untracked()[t.Abs(path.Join(d.Path, buildtree.DependencyLock))]
}

// findUntrackedLocks returns the absolute paths of the modules' lock files that Git does not track.
func findUntrackedLocks(ctx context.Context, t *buildtree.Tree, modules []*buildtree.Directory) map[string]bool {
	var files []string
	for _, d := range modules {
		if len(d.Read.Locked) > 0 {
			files = append(files, t.Abs(path.Join(d.Path, buildtree.DependencyLock)))
		}
	}
	untracked, _ := lockfile.Untracked(ctx, t.Top, files) // choosing versions asks again, and fails
	return untracked
}

// Requirements returns the absolute paths and patterns that the lock target gathers as Generate writes it, and whether it writes
// their lock files.
func (w *Workspace) Requirements() (paths []string, lockFiles bool) {
	names, outside := w.lock.requirements(w.Tree, w.Tree.Modules, w.All)
	if len(outside) > 0 {
		w.Warn("%s cannot list modules outside its package, such as %s. Move it to the top-level BUILD file",
			w.lock.Pkg.Label(w.lock.Name), outside[0])
	}
	return w.lock.Absolute(w.Tree, names), w.lock.WritesLockFiles()
}

// rules returns the lock target, and updates the tests that compare the same file.
func (l lockTarget) rules(t *buildtree.Tree, modules []*buildtree.Directory, roots []*rootset.Root) []*rule.Rule {
	d, r := l.Pkg, rule.NewRule(buildtree.LockKind, l.Name)
	if l.MirrorJSON == "" && l.Rule != nil {
		return nil
	}
	rules := []*rule.Rule{r}
	paths, _ := l.requirements(t, modules, roots)
	if len(paths) == 0 {
		return rules
	}
	file, _ := buildtree.Below(d.Path, l.MirrorJSON)
	if !l.HasDefaultFile {
		r.SetAttr("mirror_json", file)
	}
	if !l.UsesDefaults {
		r.SetAttr("requirements", buildtree.List{Values: paths})
	}
	for _, old := range d.RulesOf(buildtree.RequirementsTestKind) {
		if _, name := t.LookUp(d, cmp.Or(old.AttrString("mirror_json"), "providers.json")); name != file {
			continue
		}
		var srcs []string
		for _, m := range modules {
			if target, ok := t.ModuleLabel(d, m.Path); ok {
				srcs = append(srcs, target.Rel("", d.Pkg()).String())
			}
		}
		test := rule.NewRule(buildtree.RequirementsTestKind, old.Name())
		test.SetAttr("srcs", buildtree.List{Values: srcs})
		test.SetAttr("requirements", buildtree.List{Values: l.Expand(paths, modules)})
		rules = append(rules, test)
	}
	return rules
}

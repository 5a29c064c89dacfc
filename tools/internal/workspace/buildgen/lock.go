package buildgen

import (
	"cmp"
	"context"
	"path"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/lockfile"
)

// lockTarget is the tf_providers_lock of the workspace.
type lockTarget struct {
	pkg  *directory
	name string
	rule *rule.Rule // nil for a new one

	mirrorJSON string                 // of Options
	untracked  func() map[string]bool // lock files; call it after the modules are read
}

// findLockTarget prefers the target that writes mirror_json, then one at the top, from where all modules can be named.
func findLockTarget(t *tree, mirrorJSON string) lockTarget {
	top := t.dirs["."]
	l := lockTarget{pkg: top, name: top.freeName("providers_lock", "tf_providers_lock"), mirrorJSON: mirrorJSON}
	for _, d := range t.all {
		for _, r := range d.rulesOf(lockKind) {
			file := r.AttrString("mirror_json")
			if path.Join(d.path, file) == mirrorJSON || l.rule == nil && (mirrorJSON == "" || d == top && file == "") {
				l = lockTarget{pkg: d, name: r.Name(), rule: r, mirrorJSON: mirrorJSON}
			}
		}
	}
	return l
}

func (l lockTarget) writesLockFiles() bool {
	return l.rule != nil && l.rule.Attr("lock_files") != nil && build.FormatString(l.rule.Attr("lock_files")) == "True"
}

// requirements returns that attribute of the lock target, and the modules that it cannot name.
func (l lockTarget) requirements(t *tree, modules []*directory, roots []*root) (paths, outside []string) {
	old := l.rule
	listed := sorted(attrStrings(old, "requirements"))
	if l.mirrorJSON == "" || old != nil && (!l.pkg.writable || isKept(old, "requirements")) && len(listed) > 0 {
		return listed, nil
	}
	covered := map[string]bool{} // by a caller's requirements; a library should not get a lock file
	if l.writesLockFiles() {
		for _, d := range modules {
			for _, call := range d.read.Local {
				covered[call.Dir] = true
			}
		}
		for _, r := range roots {
			if r.module != nil {
				delete(covered, r.module.path)
			}
		}
	}
	paths = keptStrings(old, "requirements")
	for _, name := range listed {
		if t.isUnreadable(path.Join(l.pkg.path, name)) {
			paths = append(paths, name)
		}
	}
	for _, d := range modules {
		rel, ok := below(l.pkg.path, d.path)
		if _, isListed := slices.BinarySearch(listed, rel); !ok {
			outside = append(outside, d.path)
		} else if isListed || d.isValid() && (!covered[d.path] || d.hasTests() || l.hasUsersLock(t, d)) {
			paths = append(paths, rel)
		}
	}
	return sorted(paths), outside
}

// hasUsersLock reports whether a module has a lock file that other checkouts have too, or the workspace is not in Git.
func (l lockTarget) hasUsersLock(t *tree, d *directory) bool {
	return len(d.read.Locked) > 0 && !l.untracked()[t.abs(path.Join(d.path, dependencyLock))]
}

// findUntrackedLocks returns the absolute paths of the modules' lock files that Git does not track.
func findUntrackedLocks(ctx context.Context, t *tree, modules []*directory) map[string]bool {
	var files []string
	for _, d := range modules {
		if len(d.read.Locked) > 0 {
			files = append(files, t.abs(path.Join(d.path, dependencyLock)))
		}
	}
	untracked, _ := lockfile.Untracked(ctx, t.top, files) // choosing versions asks again, and fails
	return untracked
}

// Requirements returns the absolute paths that the lock target gathers as Generate writes it, and whether it writes their
// lock files.
func (w *Workspace) Requirements() (paths []string, lockFiles bool) {
	names, outside := w.lock.requirements(w.tree, w.modules, w.roots)
	if len(outside) > 0 {
		w.warn("%s cannot list modules outside its package, such as %s. Move it to the top-level BUILD file",
			w.lock.pkg.label(w.lock.name), outside[0])
	}
	for _, name := range names {
		paths = append(paths, w.tree.abs(path.Join(w.lock.pkg.path, name)))
	}
	return paths, w.lock.writesLockFiles()
}

// rules returns the lock target, and updates the tests that compare the same file.
func (l lockTarget) rules(t *tree, modules []*directory, roots []*root) []*rule.Rule {
	d, r := l.pkg, rule.NewRule(lockKind, l.name)
	if l.mirrorJSON == "" && l.rule != nil {
		return nil
	}
	rules := []*rule.Rule{r}
	paths, _ := l.requirements(t, modules, roots)
	if len(paths) == 0 {
		return rules
	}
	file, _ := below(d.path, l.mirrorJSON)
	r.SetAttr("mirror_json", file)
	r.SetAttr("requirements", list{values: paths})
	for _, old := range d.rulesOf(requirementsTestKind) {
		if _, name := t.lookUp(d, cmp.Or(old.AttrString("mirror_json"), "providers.json")); name != file {
			continue
		}
		var srcs []string
		for _, m := range modules {
			if target, ok := t.moduleLabel(d, m.path); ok {
				srcs = append(srcs, target.Rel("", d.pkg()).String())
			}
		}
		test := rule.NewRule(requirementsTestKind, old.Name())
		test.SetAttr("srcs", list{values: srcs})
		test.SetAttr("requirements", list{values: paths})
		rules = append(rules, test)
	}
	return rules
}

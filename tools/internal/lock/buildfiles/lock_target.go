package buildfiles

import (
	"path"
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// LockTarget is the tf_providers_lock of the workspace.
type LockTarget struct {
	Pkg  *buildtree.Directory
	Name string
	Rule *rule.Rule // nil for a new one

	MirrorJSON string // of Options

	UsesDefaults   bool // the macro supplies mirror_json and the pattern "...", so sync writes neither
	HasDefaultFile bool // it supplies mirror_json
}

// findLockTarget prefers the target that writes mirror_json, then one at the top, from where all modules can be named.
func findLockTarget(t *buildtree.Tree, mirrorJSON string) LockTarget {
	top := t.Dirs["."]
	l := LockTarget{Pkg: top, Name: top.FreeName("providers_lock", "tf_providers_lock"), MirrorJSON: mirrorJSON}
	for _, d := range t.All {
		for _, r := range d.RulesOf(buildtree.LockKind) {
			file := r.AttrString("mirror_json")
			if path.Join(d.Path, file) == mirrorJSON || l.Rule == nil && (mirrorJSON == "" || d == top && file == "") {
				l = LockTarget{Pkg: d, Name: r.Name(), Rule: r, MirrorJSON: mirrorJSON}
			}
		}
	}
	return l
}

// withDefaults notes what the macro supplies if tf.download has exactly one mirror_json.
func (l LockTarget) withDefaults() LockTarget {
	l.UsesDefaults = l.isBare()
	l.HasDefaultFile = l.UsesDefaults || l.Pkg.Path == "." && !l.sets("mirror_json") && !l.WritesLockFiles()
	return l
}

// isBare reports whether the target is in the top package, and has neither mirror_json nor requirements. That includes a new one.
func (l LockTarget) isBare() bool {
	return l.Rule == nil || l.Pkg.Path == "." && !l.sets("mirror_json") && !l.sets("requirements")
}

func (l LockTarget) sets(name string) bool {
	return l.Rule.Attr(name) != nil && !slices.Contains([]string{"None", `""`, "[]"}, build.FormatString(l.Rule.Attr(name)))
}

// Listed returns the requirements that the target has now.
func (l LockTarget) Listed() []string {
	if l.UsesDefaults {
		return []string{"..."}
	}
	return buildtree.Sorted(buildtree.AttrStrings(l.Rule, "requirements"))
}

// WritesLockFiles reports whether the target sets lock_files.
func (l LockTarget) WritesLockFiles() bool {
	return l.Rule != nil && l.Rule.Attr("lock_files") != nil && build.FormatString(l.Rule.Attr("lock_files")) == "True"
}

// Patterns returns those among some requirements of the lock target.
func (l LockTarget) Patterns(requirements []string) (patterns buildtree.Patterns) {
	for _, name := range requirements {
		if dir, isPattern := buildtree.PatternDir(path.Join(l.Pkg.Path, name)); isPattern {
			patterns = append(patterns, dir)
		}
	}
	return patterns
}

// Expand replaces the patterns among some requirements with their modules.
func (l LockTarget) Expand(requirements []string, modules []*buildtree.Directory) (paths []string) {
	for _, name := range requirements {
		if _, isPattern := buildtree.PatternDir(name); !isPattern {
			paths = append(paths, name)
		}
	}
	patterns := l.Patterns(requirements)
	for _, d := range modules {
		if rel, _ := buildtree.Below(l.Pkg.Path, d.Path); patterns.Match(d.Path) {
			paths = append(paths, rel)
		}
	}
	return buildtree.Sorted(paths)
}

// HasIdleLockTarget reports whether the lock target has neither mirror_json nor requirements, and no other target writes that file.
func (w *Workspace) HasIdleLockTarget() bool {
	return w.LockTarget.Rule != nil && w.LockTarget.isBare() && !w.LockTarget.UsesDefaults
}

// WrittenRequirements returns the absolute paths and patterns that the lock target lists, and whether it writes their lock files. There
// are none if a macro or a variable hides them.
func (w *Workspace) WrittenRequirements() (paths []string, lockFiles bool) {
	if w.LockTarget.Rule == nil {
		return nil, false
	}
	return w.LockTarget.Absolute(w.Tree, w.LockTarget.Listed()), w.LockTarget.WritesLockFiles()
}

// Absolute returns the absolute paths of some requirements.
func (l LockTarget) Absolute(t *buildtree.Tree, requirements []string) (paths []string) {
	return xslices.Map(requirements, func(name string) string { return t.Abs(path.Join(l.Pkg.Path, name)) })
}

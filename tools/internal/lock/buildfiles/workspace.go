// Package buildfiles is the lock target's view of a checkout's BUILD files: their tree, the lock target's own rule, and the seam to the
// optional targets (targets.go). It generates no rule.
//
// Paths are relative to the workspace, with slashes. The top directory is ".".
package buildfiles

import (
	"context"
	"path"

	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/moved"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// Options describe a workspace.
type Options struct {
	Dir         string // absolute, without symbolic links
	Tool        provider.Tool
	MirrorJSON  string        // the file that tf.download names; empty if all entries are hand-written
	Prune       bool          // drop providers that root modules no longer require
	ToolVersion func() string // of the default toolchain; nil or empty if it is unknown
	IsToolLocal bool          // tf.local supplies that toolchain
	Unabridged  bool          // messages have whole lists

	HasOtherMirrorJSON bool // tf.download names several files, so the lock target has no default

	Moves    []moved.Move
	IsCheck  bool // nothing is written
	OnlyPins bool // Rules.Repin follows, instead of Rules.Generate

	OnlyFor *buildtree.Requirements // as in buildtree.Options; only with OnlyPins
	Staged  hclfile.Staged          // as in buildtree.Options
}

// Workspace is the BUILD files as they were read.
type Workspace struct {
	Options
	buildtree.Findings

	Tree       *buildtree.Tree
	LockTarget LockTarget
	Resolved   []buildtree.Change // BUILD files whose merge conflicts are all in generated lists
}

// Load walks the workspace, and decides which directories are modules.
func Load(ctx context.Context, o Options) (*Workspace, error) {
	w := &Workspace{Options: o}
	walk := buildtree.Options{
		Dir: o.Dir, Tool: o.Tool, MirrorJSON: o.MirrorJSON, Unabridged: o.Unabridged, Required: o.required, OnlyFor: o.OnlyFor,
		Staged: o.Staged,
	}
	t, err := buildtree.Load(ctx, walk, &w.Findings)
	if err != nil {
		return nil, err
	}
	w.Tree, w.LockTarget = t, o.lockTarget(t)
	w.Resolved = buildtree.FindConflicts(t, &w.Findings)
	return w, nil
}

func (o Options) lockTarget(t *buildtree.Tree) LockTarget {
	l := findLockTarget(t, o.MirrorJSON)
	if o.MirrorJSON == "" || o.HasOtherMirrorJSON {
		return l
	}
	return l.withDefaults()
}

// required returns the requirements that the lock target has now.
func (o Options) required(t *buildtree.Tree) buildtree.Requirements {
	l := o.lockTarget(t)
	r := buildtree.Requirements{Patterns: l.Patterns(l.Listed())}
	for _, name := range l.Expand(l.Listed(), nil) {
		r.Paths = append(r.Paths, path.Join(l.Pkg.Path, name))
	}
	return r
}

package locktarget

import (
	"context"
	"errors"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// Rule: any versions file means that directories are locked, even beside `mirror` of tf.download. The extension reads the default
// mirror_json there only while that file is a generated one. So a manifest without mirror_json does not prove that the whole list is
// hand-written: the file may have been deleted or overwritten.

// ForWorkspace returns the options with the default mirror_json, if the manifest has none although directories are locked.
func (o Options) ForWorkspace(ctx context.Context) Options {
	if o.Lock.Request.MirrorJSON == "" && o.hasVersionsFile(ctx) {
		return o.withDefaultFile()
	}
	return o
}

// ForWorkspace is Options.ForWorkspace for the lock target. If the whole list is hand-written, it drops the target's patterns, so that one
// target serves both kinds of workspace.
func (o LockOptions) ForWorkspace(ctx context.Context) (LockOptions, error) {
	if o.Lock.Request.MirrorJSON != "" {
		return o, nil
	}
	paths := slices.DeleteFunc(slices.Clone(o.Requirements), func(name string) bool {
		_, isPattern := buildtree.PatternDir(filepath.ToSlash(name))
		return isPattern
	})
	defaultFile := filepath.Join(filepath.Dir(o.Lock.Lockfile), mirrorjson.DefaultName)
	switch {
	case len(paths) > 0 && fsutil.Canonical(o.MirrorJSON) != fsutil.Canonical(defaultFile): // as for a local module that is a dependency
		o.Requirements = paths
	case len(paths) > 0, o.hasVersionsFile(ctx): // the extension reads the file once this run has written it
		o.Options = o.withDefaultFile()
	case o.MirrorJSON != "" && len(o.Upgrade.Roots) > 0:
		return o, errors.New("--root requires mirror_json in tf.download: all root modules share the hand-written requirements of MODULE.bazel")
	default:
		o.MirrorJSON, o.Requirements = "", nil
	}
	return o, nil
}

func (o Options) withDefaultFile() Options {
	request := *o.Lock.Request
	request.MirrorJSON = mirrorjson.DefaultName
	o.Lock.Request, o.isMirrorUnread = &request, true
	return o
}

// hasVersionsFile reports whether the pattern of the whole workspace finds a versions file. One of a nested Bazel module does not count.
func (o Options) hasVersionsFile(ctx context.Context) bool {
	top := fsutil.Canonical(filepath.Dir(o.Lock.Lockfile))
	listed, err := git.Runner{Dir: top}.Run(ctx, "ls-files", "--cached", "--others", "--exclude-standard", "--", "*"+tfversions.FileName)
	if err == nil && listed == "" { // this spares a hand-written list the walk
		return false
	}
	tree, err := buildtree.Load(ctx, buildtree.Options{Dir: top, Tool: o.Lock.Request.Tool}, &buildtree.Findings{})
	if err != nil {
		return listed != ""
	}
	tree, _ = tree.ForLocking(buildtree.Requirements{Patterns: buildtree.Patterns{"."}})
	return slices.ContainsFunc(tree.All, func(d *buildtree.Directory) bool {
		return slices.Contains(d.Files, tfversions.FileName) && !isInNestedModule(tree, d.Path)
	})
}

func isInNestedModule(tree *buildtree.Tree, dir string) bool {
	return dir != "." && (tree.HasFile(path.Join(dir, "MODULE.bazel")) || isInNestedModule(tree, path.Dir(dir)))
}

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

// Any locked.tfversions in the workspace means that directories are locked, even if tf.download also has `mirror`. With that attribute, the
// extension reads the default mirror_json only while the file has generated lines. So a manifest without mirror_json does not prove that
// all requirements are hand-written: the file may have been deleted or overwritten.

// ForWorkspace returns the options with the default mirror_json if the manifest names none, but the workspace has a locked.tfversions.
// Otherwise it returns them unchanged.
func (o Options) ForWorkspace(ctx context.Context) Options {
	if o.Verify.Request.MirrorJSON == "" && o.hasVersionsFile(ctx) {
		return o.withDefaultFile()
	}
	return o
}

// ForWorkspace adapts the lock target's options if the manifest names no mirror_json, so that one target serves workspaces with generated
// and with hand-written requirements.
//
// If the target lists paths and has its own mirror_json, only its patterns are dropped. If it lists paths for the default file, or the
// workspace has a locked.tfversions, the default file is used. Otherwise all requirements are hand-written: the target loses MirrorJSON and
// Requirements, and --root is an error if it had a MirrorJSON.
func (o LockOptions) ForWorkspace(ctx context.Context) (LockOptions, error) {
	if o.Verify.Request.MirrorJSON != "" {
		return o, nil
	}
	paths := slices.DeleteFunc(slices.Clone(o.Requirements), func(name string) bool {
		_, isPattern := buildtree.PatternDir(filepath.ToSlash(name))
		return isPattern
	})
	defaultFile := filepath.Join(filepath.Dir(o.Verify.Lockfile), mirrorjson.DefaultName)
	switch {
	case len(paths) > 0 && fsutil.Canonical(o.MirrorJSON) != fsutil.Canonical(defaultFile): // as for a local module that is a dependency
		o.Requirements = paths
	case len(paths) > 0, o.hasVersionsFile(ctx): // the extension reads the file once this run has written it
		o.Options = o.withDefaultFile()
	case !o.isHandWritten() && len(o.Upgrade.Roots) > 0:
		return o, errors.New("--root requires mirror_json in tf.download: all root modules share the hand-written requirements of MODULE.bazel")
	default:
		o.MirrorJSON, o.Requirements = "", nil
	}
	return o, nil
}

// withDefaultFile returns the options with a copy of the manifest that names the default mirror_json. It also notes that the extension has
// not read that file, so that open adds its entries.
func (o Options) withDefaultFile() Options {
	request := *o.Verify.Request
	request.MirrorJSON = mirrorjson.DefaultName
	o.Verify.Request, o.isMirrorUnread = &request, true
	return o
}

// hasVersionsFile reports whether the workspace has a locked.tfversions that the pattern "..." would find, outside nested Bazel modules.
func (o Options) hasVersionsFile(ctx context.Context) bool {
	top := fsutil.Canonical(filepath.Dir(o.Verify.Lockfile))
	listed, err := git.Runner{Dir: top}.Run(ctx, "ls-files", "--cached", "--others", "--exclude-standard", "--", "*"+tfversions.FileName)
	if err == nil && listed == "" { // Git knows of no such file, so skip the walk
		return false
	}
	tree, err := buildtree.Load(ctx, buildtree.Options{Dir: top, Tool: o.Verify.Request.Tool}, &buildtree.Findings{})
	if err != nil {
		return listed != ""
	}
	tree, _ = tree.ForLocking(buildtree.Requirements{Patterns: buildtree.Patterns{"."}})
	return slices.ContainsFunc(tree.All, func(d *buildtree.Directory) bool {
		return slices.Contains(d.Files, tfversions.FileName) && !isInNestedModule(tree, d.Path)
	})
}

// isInNestedModule reports whether dir, or a parent of it below the top of the workspace, has a MODULE.bazel.
func isInNestedModule(tree *buildtree.Tree, dir string) bool {
	return dir != "." && (tree.HasFile(path.Join(dir, "MODULE.bazel")) || isInNestedModule(tree, path.Dir(dir)))
}

package locktarget

import (
	"context"
	"errors"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/toolfile"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

const (
	maxCopiedFiles = 20_000
	maxCopiedBytes = 256 << 20
)

// inCopyOfBase copies the base revision to a temporary directory. It returns options whose paths point into the copy, and a function that
// removes it. The options have their own manifest, with the generated lines of mirror, which is the base's mirror_json. They send no
// request.
func inCopyOfBase(ctx context.Context, o LockOptions, g gathered, mirror mirrorjson.File) (_ LockOptions, remove func(), err error) {
	base, _ := git.At(filepath.Dir(o.Verify.Lockfile), o.Verify.Base) // cannot fail: its lock file has been read
	top, err := fsutil.ScratchDir("tfmirror-base-")
	if err != nil {
		return o, nil, err
	}
	remove = func() { _ = os.RemoveAll(top) } // a failure only leaves files in the temporary directory
	if err := copyBase(ctx, g, base, top); err != nil {
		remove()
		return o, nil, err
	}
	inCopy := func(names ...string) (copies []string) {
		for _, name := range names {
			copies = append(copies, filepath.Join(top, base.Path(g.relative(name))))
		}
		return copies
	}
	o.Verify.Request, o.texts = withGathered(o.Verify.Request, mirror, nil), g.texts
	o.MirrorJSON, o.Verify.Lockfile = inCopy(o.MirrorJSON)[0], inCopy(o.Verify.Lockfile)[0]
	o.Requirements, o.Verify.DependencyLocks = inCopy(o.Requirements...), inCopy(o.Verify.DependencyLocks...)
	o.Verify.Base, o.Moves, o.Deleted, o.Prune = "", nil, nil, false
	o.Upgrade.Roots = nil // the base may lack those directories
	o.Verify.Source = nil // the base may name a catalog that has been retired since
	return o, remove, nil
}

// copyBase copies the workspace of the base revision to the empty directory dir. A configuration can read any file, so it copies all files.
// If that exceeds the limits, it copies only those that nearTerraform selects.
func copyBase(ctx context.Context, g gathered, base *git.Revision, dir string) error {
	tree, err := g.trees.Of(ctx, base)
	if err != nil {
		return err
	}
	tree = tree.Below(base.Path("."))
	err = base.CopyTo(ctx, dir, tree, maxCopiedFiles, maxCopiedBytes)
	if !errors.Is(err, git.ErrTooLarge) {
		return err
	}
	top, named := base.Path("."), addressedDirectories(g, base)
	near := nearTerraform(tree, top, named)
	if linked := linkedDirectories(g, base, near); len(linked) > 0 {
		near = nearTerraform(tree, top, append(named, linked...))
	}
	return base.CopyTo(ctx, dir, near, maxCopiedFiles, maxCopiedBytes)
}

// linkedDirectories returns the directories that hold the targets of the symbolic links among entries, such as that of a linked version
// file. It follows the links in the working tree, and omits targets outside the workspace. The paths are relative to the repository.
func linkedDirectories(g gathered, base *git.Revision, entries git.Tree) (dirs []string) {
	for _, e := range entries {
		if !strings.HasPrefix(string(e), git.SymlinkMode) {
			continue
		}
		target := fsutil.RealPath(g.abs(fsutil.Relative(base.Path("."), e.Path())))
		if top := fsutil.RealPath(g.dir); target != top && fsutil.IsWithin(top, target) {
			dirs = append(dirs, base.Path(path.Dir(fsutil.Relative(top, target))))
		}
	}
	return dirs
}

// addressedDirectories returns the directory of mirror_json, and each directory whose present BUILD file may have rules or directives of
// rules_tf_mirror. The paths are relative to the repository.
func addressedDirectories(g gathered, base *git.Revision) []string {
	dirs := []string{base.Path(path.Dir(g.mirror.name))}
	if g.rules.tree != nil {
		for _, d := range g.rules.tree.All {
			if d.File != nil && buildtree.MayAddressUs(d.File.Content) {
				dirs = append(dirs, base.Path(d.Path))
			}
		}
	}
	return dirs
}

// nearTerraform returns the part of a Git tree that reading the configuration probably needs: all files of the directories that have a
// Terraform file or are in named, and of their parents up to top. It adds their version files in subdirectories, such as .config/mise.toml,
// and the JSON and YAML files anywhere below a directory with a Terraform file.
func nearTerraform(tree git.Tree, top string, named []string) (near git.Tree) {
	hasTerraform := map[string]bool{}
	for _, e := range tree {
		if filekind.MayBeTerraform(path.Base(e.Path())) {
			hasTerraform[path.Dir(e.Path())] = true
		}
	}
	isNear := map[string]bool{top: true}
	for _, dir := range slices.AppendSeq(named, maps.Keys(hasTerraform)) {
		for ; !isNear[dir]; dir = path.Dir(dir) {
			isNear[dir] = true
		}
	}
	for _, e := range tree {
		dir := path.Dir(e.Path())
		isWanted := isNear[dir]
		switch path.Ext(e.Path()) {
		case ".toml", ".lock":
			owner, isVersionFile := toolfile.DirOf(e.Path())
			isWanted = isWanted || isVersionFile && isNear[owner]
		case ".json", ".yaml", ".yml":
			for dir != top && !hasTerraform[dir] {
				dir = path.Dir(dir)
			}
			isWanted = isWanted || hasTerraform[dir]
		}
		if isWanted {
			near = append(near, e)
		}
	}
	return near
}

package inplace

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ErrInTheWay says that a package has a file where the copy has a directory with its own files, or the reverse.
var ErrInTheWay = errors.New("is in the way of the locked package")

// Result is what Replace has done.
type Result struct {
	Files    Files    // of the new package
	SetAside []string // the names of the files that are now in AsideDir
	AsideDir string   // empty if there are none

	HasDeleted bool // a file of the old package whose content the new one lacks
}

// Replace moves an unpacked package into the copy, which need not exist. old is the package that the copy was
// filled from, or nil if that is unknown.
//
//  1. It deletes the unchanged files of the old package.
//  2. It moves edited files, configuration that the new package lacks, and whatever is in that package's way to aside, or else to
//     aside~2, aside~3 and so on. Own files and all others stay.
//  3. It adds what is missing. It never writes into a file, which may be a hard link, or through a symbolic link.
//
// Each change is one rename or removal, so the three directories must be on one file system, and a second call completes a killed
// one. The caller keeps other processes out, and until Replace returns, its stamp must keep old and vouch for no package.
//
// A file that already has the new content and mode stays. Directories that become empty are removed, unless the new package has them. An
// own file is deleted only if it is an unchanged file of old. If any other own file is in the way, Replace returns ErrInTheWay before it
// changes anything. If it creates the copy, it may save the index for Compare in the user's cache.
func (c Copy) Replace(old Files, p Package, aside string) (Result, error) {
	result := Result{Files: p.Files}
	obsolete, displaced, err := c.classify(old, p.Files, p.Dir)
	if err != nil {
		return Result{}, err
	}
	for _, name := range obsolete {
		result.HasDeleted = result.HasDeleted || old[name] != "" && old[name] != p.Files[name]
		if err := os.Remove(c.path(name)); err != nil {
			return Result{}, err
		}
	}
	if len(displaced) > 0 {
		result.AsideDir = unusedName(aside)
	}
	for _, name := range displaced {
		if err := move(c.path(name), filepath.Join(result.AsideDir, name)); err != nil {
			return result, err
		}
		result.SetAside = append(result.SetAside, name)
	}
	for _, name := range slices.Concat(obsolete, displaced) {
		c.removeEmptyParents(name, p.Dir)
	}
	if !p.IsShared && !fsutil.Exists(c.Dir) {
		c.indexBeforeMove(p)
	}
	return result, p.addMissing(p.Dir, c.Dir)
}

// IsAlteredBy reports whether Replace would do more than restore missing files of the old package: delete or set aside a file, add one that
// is new in p, or fail. It changes nothing.
func (c Copy) IsAlteredBy(old Files, p Package) bool {
	obsolete, displaced, err := c.classify(old, p.Files, p.Dir)
	for name, content := range p.Files {
		if old[name] != content && fingerprintOf(c.path(name)) == "" {
			return true
		}
	}
	return err != nil || len(obsolete)+len(displaced) > 0
}

// SetAside moves the whole copy to aside, or else to aside~2 and so on, and returns that directory.
func (c Copy) SetAside(aside string) (string, error) {
	aside = unusedName(aside)
	return aside, move(c.Dir, aside)
}

// Detach replaces each of files that is a hard link in the copy with an independent file of the same content and mode. An edit in this
// copy, or under another name, then stays where it was made. It skips the copy's own files. It stops at the first error, and does nothing
// outside Unix.
func (c Copy) Detach(files Files) error {
	for name := range files {
		info, err := os.Lstat(c.path(name))
		if err != nil || !info.Mode().IsRegular() || !mayBeLinked(info) || c.isOwn(name) {
			continue
		}
		if err := fsutil.CopyFile(c.path(name), c.path(name), info.Mode()); err != nil {
			return err
		}
	}
	return nil
}

// classify decides what Replace does with each file of the copy. wanted are the files of the new package, which is unpacked in fresh.
//
// A file that already has the wanted content and mode stays. obsolete has the unchanged files of old, and the wanted files with another
// mode. displaced has the edited files of either package, configuration that neither has, and files in the new package's way. The copy's
// own files stay, unless they are unchanged files of old, and classify returns ErrInTheWay if one of them is in the way.
func (c Copy) classify(old, wanted Files, fresh string) (obsolete, displaced []string, err error) {
	for _, name := range fsutil.ListFiles(c.Dir) {
		isPackaged := old[name] != "" || wanted[name] != "" || fsutil.IsRegular(filepath.Join(fresh, name)) // the disk may ignore case
		var found string
		if isPackaged { // the others may be large, as providers are
			found = fingerprintOf(c.path(name))
		}
		isFrom := func(files Files) bool { return found != "" && found == files[name] }
		isInTheWay := isDir(filepath.Join(fresh, name)) || wanted.hasParentOf(name)
		switch {
		case isFrom(wanted) && ownersMode(c.path(name)) == ownersMode(filepath.Join(fresh, name)):
		case isFrom(old):
			obsolete = append(obsolete, name)
		case c.isOwn(name) && isInTheWay:
			return nil, nil, fmt.Errorf("%s %w. Move it elsewhere, and run the command again", c.path(name), ErrInTheWay)
		case c.isOwn(name):
		case isFrom(wanted): // with another mode
			obsolete = append(obsolete, name)
		case isPackaged, isInTheWay, c.IsConfiguration(name):
			displaced = append(displaced, name)
		}
	}
	return obsolete, displaced, nil
}

// hasParentOf reports whether f has a file where name needs a directory, such as a for a/b/c.
func (f Files) hasParentOf(name string) bool {
	parent := path.Dir(name)
	return parent != "." && (f[parent] != "" || f.hasParentOf(parent))
}

// removeEmptyParents removes the directories above the deleted file name, from the innermost on, while they are empty. It keeps those that
// the new package in fresh has, since one of them may be a working directory.
func (c Copy) removeEmptyParents(name, fresh string) {
	for dir := path.Dir(name); !isDir(filepath.Join(fresh, dir)); dir = path.Dir(dir) {
		if os.Remove(c.path(dir)) != nil {
			return
		}
	}
}

// addMissing puts everything at or below from, in the package, that does not exist at the same place below to. It leaves existing files and
// links alone. Where the package has a file, it replaces a directory without files, and fails for any other directory.
func (p Package) addMissing(from, to string) error {
	found, err := os.Lstat(to)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return p.put(from, to)
	case err != nil:
		return err
	case !found.IsDir():
		return nil
	case !isDir(from):
		if err := removeEmptyTree(to); err != nil {
			return err
		}
		return p.put(from, to)
	}
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if err := p.addMissing(filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}

// removeEmptyTree removes dir and the directories below it. It deletes no file, and fails if there is one. The empty directories beside
// such a file are removed all the same.
func removeEmptyTree(dir string) error {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if entry.IsDir() {
			_ = removeEmptyTree(filepath.Join(dir, entry.Name())) // if it stays, so does dir
		}
	}
	return os.Remove(dir)
}

// move renames a file or directory, and first creates the directories above its new name.
func move(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	return os.Rename(from, to)
}

// unusedName returns first, or else the first of first~2, first~3 and so on that does not exist.
func unusedName(first string) string {
	name := first
	for n := 2; ; n++ {
		if _, err := os.Lstat(name); err != nil {
			return name
		}
		name = fmt.Sprintf("%s~%d", first, n)
	}
}

// isDir reports whether file is a directory, and not a symbolic link to one.
func isDir(file string) bool {
	info, err := os.Lstat(file)
	return err == nil && info.IsDir()
}

// ownersMode returns the owner's permissions of a file, or 0 if it is missing. It omits the rights of others, which depend on the umask.
func ownersMode(file string) fs.FileMode {
	info, err := os.Lstat(file)
	if err != nil {
		return 0
	}
	return info.Mode() & 0o700
}

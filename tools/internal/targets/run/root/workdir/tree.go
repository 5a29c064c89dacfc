package workdir

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// IsBazelFile reports whether a file with this base name would make a package or a repository out of its directory.
func IsBazelFile(name string) bool {
	return slices.Contains([]string{"BUILD", "BUILD.bazel", "MODULE.bazel", "REPO.bazel", "WORKSPACE", "WORKSPACE.bazel"}, name)
}

// Listed returns the names of the files that the last update has put into a target's tree.
func Listed(store target.Store) map[string]bool {
	names := map[string]bool{}
	for line := range strings.Lines(fsutil.Load(store.Path("files"))) {
		if name := filepath.ToSlash(strings.TrimSuffix(line, "\n")); filepath.IsLocal(name) {
			names[name] = true
		}
	}
	return names
}

// tree maintains the copies in a target's store.
type tree struct {
	*target.Root
	lease *Lease
}

// update makes the tree have some files, whose sources are given by name, and the declared files and directories.
func (t tree) update(files map[string]string, declared []string) error {
	isDeclared := map[string]bool{}
	for _, top := range slices.DeleteFunc(declared, t.IsLeftOut) {
		err := fsutil.Walk(t.Contents.Files[top], func(name string, info fs.FileInfo) error {
			if !info.IsDir() {
				files[path.Join(top, name)] = filepath.Join(t.Contents.Files[top], name)
				isDeclared[path.Join(top, name)] = true
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	maps.DeleteFunc(files, func(name, _ string) bool { return IsBazelFile(path.Base(name)) || t.isManaged(name) })
	maps.DeleteFunc(files, func(name, _ string) bool { return t.IsLeftOut(name) })
	if len(files) == 0 {
		return nil
	}
	listed := Listed(t.Store)
	if err := t.removeOthers(files, listed); err != nil {
		return err
	}
	if err := t.copyFiles(files, listed, isDeclared); err != nil {
		return err
	}
	return t.linkRunfiles()
}

// isManaged reports whether another step writes this file of the tree.
func (t tree) isManaged(name string) bool {
	return name == path.Join(t.Module, stage.LockFile) || strings.HasPrefix(name, path.Join(t.Module, stage.DataFolder)+"/")
}

func (t tree) removeOthers(files map[string]string, listed map[string]bool) error {
	names := slices.Collect(maps.Keys(files))
	for name := range listed {
		if t.IsLeftOut(name) { // the next plan need not copy it again
			names = append(names, name)
			continue
		}
		if files[name] != "" || t.isManaged(name) {
			continue
		}
		if err := t.lease.Exclusive(); err != nil {
			return err
		}
		if err := os.Remove(t.Store.Staged(name)); err != nil && fsutil.IsRegular(t.Store.Staged(name)) {
			return err
		}
	}
	slices.Sort(names)
	return fsutil.Save(t.Store.Path("files"), strings.Join(names, "\n")+"\n")
}

func (t tree) copyFiles(files map[string]string, listed, isDeclared map[string]bool) error {
	var before map[string]string
	fsutil.LoadJSON(t.Store.Path("copied"), &before)
	now := map[string]string{}
	for name, note := range before {
		if t.IsLeftOut(name) {
			now[name] = note
		}
	}
	for name, from := range files {
		now[name] = t.Sums.File(from)
		// Up to format generation 3 the note had the size and the time. They are trusted once, for a file that terraform may have written.
		hasOldNote := before[name] == digest.Stat(from) && !isDeclared[name]
		changed := now[name] != before[name] && !hasOldNote
		var err error
		if changed && t.IsDeployed(name) { // the old copy is neither terraform's, nor worth hashing
			err = t.replace(from, t.Store.Staged(name))
		} else {
			err = t.copyFile(from, t.Store.Staged(name), changed, listed[name])
		}
		if err != nil {
			return err
		}
	}
	return fsutil.SaveJSON(t.Store.Path("copied"), now)
}

// copyFile copies a file into the tree. If terraform has written the file there, as it does with an archive, the
// checkout has a stale one from a run of the plain tool. So only a change of the source replaces it.
func (t tree) copyFile(from, to string, changed, listed bool) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if old, err := os.Lstat(to); err == nil && old.Mode().IsRegular() {
		isNewerOutput := !listed && old.ModTime().After(info.ModTime())
		mayBeWritten := !changed || isNewerOutput
		if mayBeWritten && !filekind.IsConfiguration(info.Name(), t.Tool) {
			return nil
		}
		if digest.File(to) == t.Sums.File(from) {
			return nil
		}
	}
	return t.replace(from, to)
}

func (t tree) replace(from, to string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if err := t.lease.Exclusive(); err != nil {
		return err
	}
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	return fsutil.CopyFile(from, to, info.Mode())
}

// dontFollow is the file that keeps //... from descending into the links beside it.
const dontFollow = "DONT_FOLLOW_SYMLINKS_WHEN_TRAVERSING_THIS_DIRECTORY_VIA_A_RECURSIVE_TARGET_PATTERN"

// makeRunfiles creates the tree of one executable, whole or not at all, unless it exists.
func (t tree) makeRunfiles(e target.Executable, dir string) error {
	if fsutil.Exists(dir) {
		return nil
	}
	if err := t.LinkRunfiles(e, dir+".new"); err != nil {
		return err
	}
	return os.Rename(dir+".new", dir)
}

// linkRunfiles gives each executable of tfvars_deps its runfiles. These are the target's own, unless one of them needs a path that
// another file has there.
func (t tree) linkRunfiles() error {
	for _, e := range t.Executables {
		link := t.Store.Staged(e.Path) + ".runfiles"
		runfiles := t.Launcher.RunfilesDir()
		if !e.IsShared {
			runfiles = filepath.Join(t.Store.Path("runfiles"), digest.Of(runfiles, e))
			if err := t.makeRunfiles(e, runfiles); err != nil {
				return err
			}
		}
		if old, _ := os.Readlink(link); old == runfiles || runfiles == "" {
			continue
		}
		if err := fsutil.Save(filepath.Join(filepath.Dir(link), dontFollow), ""); err != nil {
			return err
		}
		if err := os.RemoveAll(link); err != nil {
			return err
		}
		if err := os.Symlink(runfiles, link); err != nil {
			return err
		}
	}
	return nil
}

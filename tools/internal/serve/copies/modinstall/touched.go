package modinstall

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Only init and get compare every file of a copy. Before another command, this file decides from the configuration whether that is due.

// isUntouched reports whether the configuration files of a called module still have the names, sizes and times that its stamp records, in
// either format. It reads none of them.
func (d *directory) isUntouched(record config.ModuleEntry, s moduleStamp) bool {
	return s.Stat == d.statOf(record) || s.Stat == d.statOfPackage(record, s.Files)
}

// statOf returns a digest of the names, sizes and times of the configuration files in the directory that a record calls. It changes when
// they are touched, even if their content is the same. Plain Terraform leaves no other trace when it downloads an archive again. The
// package's other modules are not covered, since it may have hundreds.
func (d *directory) statOf(record config.ModuleEntry) string {
	dir, stats := fsutil.Absolute(d.root, record.Dir), map[string]string{}
	names := d.configurationIn(dir)
	for _, name := range names {
		file := filepath.Join(dir, name)
		stats[fsutil.Relative(d.packageDir(record.Key), file)] = digest.Stat(file)
	}
	return digest.Of(stats, names)
}

// configurationIn returns the sorted names of a directory's configuration files.
func (d *directory) configurationIn(dir string) (names []string) {
	entries, _ := os.ReadDir(dir) // a missing directory has none
	for _, e := range entries {
		if !e.IsDir() && d.isConfiguration(e.Name()) {
			names = append(names, e.Name())
		}
	}
	return names
}

// statOfPackage returns the digest that earlier releases have stored in place of statOf, which covers the configuration files of the whole
// package. Such a stamp stays until the next init. Without this function its copy would look touched, and a plan would have to restore
// missing data files, even offline or in a read-only image.
func (d *directory) statOfPackage(record config.ModuleEntry, files inplace.Files) string {
	stats := map[string]string{}
	for name := range files {
		if d.isConfiguration(name) {
			stats[name] = digest.Stat(filepath.Join(d.packageDir(record.Key), name))
		}
	}
	names, _ := fs.Glob(os.DirFS(fsutil.Absolute(d.root, record.Dir)), "*")
	return digest.Of(stats, slices.DeleteFunc(names, func(name string) bool { return !d.isConfiguration(name) }))
}

// loadsLockedFiles reports whether the module of a call, and the local modules that it calls, have exactly the configuration files of their
// package, with the same content. Hashing those files costs far less than parsing them, and notices an edit that restores the modification
// time. It takes the modules' directories from modules.json. So if that lacks the call, or has a directory outside its copy, there is
// nothing to compare, and the result is true.
func (d *directory) loadsLockedFiles(key string) bool {
	top, files := fsutil.RealPath(d.packageDir(key)), d.stamps[key].Files
	loaded, parents := inplace.Files{}, map[string]bool{}
	for _, r := range d.old {
		if rest, isBelow := strings.CutPrefix(r.Key, key); !isBelow || rest != "" && rest[0] != '.' {
			continue
		}
		dir := fsutil.RealPath(fsutil.Absolute(d.root, r.Dir))
		if !fsutil.IsWithin(top, dir) { // a remote module has its own copy
			continue
		}
		parent := strings.TrimPrefix(fsutil.Relative(top, dir)+"/", "./")
		parents[parent] = true
		for _, name := range d.configurationIn(dir) {
			loaded[parent+name] = files[parent+name] // which is empty for an added file, and so matches nothing
		}
	}
	for name, content := range files { // for a missing file
		if parent, _ := path.Split(name); parents[parent] && d.isConfiguration(name) {
			loaded[name] = content
		}
	}
	for _, name := range slices.Collect(maps.Keys(loaded)) { // modules often share a versions.tf through links
		if strings.HasPrefix(loaded[name], inplace.LinkPrefix) {
			if target := fsutil.Relative(top, fsutil.RealPath(filepath.Join(top, name))); files[target] != "" {
				loaded[target] = files[target]
			}
		}
	}
	return len(d.copyOf(key).Matching(loaded)) == len(loaded)
}

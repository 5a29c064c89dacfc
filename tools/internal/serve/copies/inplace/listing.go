package inplace

import (
	"crypto/sha256"
	"io/fs"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/serve/remember"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// others returns the names of the copy's files that are not in files, except for those in .git. x is the index for that package. With
// TrustsDirectories, it saves the result in the user's cache, and reuses it as long as no directory of the copy has changed.
func (c Copy) others(files Files, x *index) []string {
	list := func() []string {
		return slices.DeleteFunc(fsutil.ListFiles(c.Dir), func(name string) bool { return files[name] != "" })
	}
	if !c.TrustsDirectories || !fsutil.HasChangeTime {
		return list()
	}
	names, _ := remember.Value([]any{"others", c.Dir, x.digestOfNames()}, func(watch func(string)) ([]string, error) {
		err := filepath.WalkDir(c.Dir, func(dir string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil || !entry.IsDir() && dir != c.Dir:
			case entry.Name() == ".git":
				return fs.SkipDir
			default:
				watch(dir)
			}
			return err
		})
		return list(), err
	})
	return names
}

// digestOfNames returns a digest of the names of the package's files, which ignores their contents.
func (x *index) digestOfNames() []byte {
	digest := sha256.New()
	var name []byte
	for _, e := range x.entries {
		if e.packaged != "" {
			name = append(append(name[:0], e.name...), 0)
			digest.Write(name)
		}
	}
	return digest.Sum(nil)
}

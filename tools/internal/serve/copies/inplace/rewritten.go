package inplace

import (
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Rewritten returns the data files of a package that the copy has with other content.
func (c Copy) Rewritten(files Files) Files {
	rewritten := Files{}
	isNoData := func(name string) bool { return c.IsConfiguration(name) || c.isOwn(name) }
	c.fingerprints(c.openIndex(files), isNoData, func(name, packaged, found string, id fsutil.Identity) {
		if id.IsRegular && found != packaged {
			rewritten[name] = found
		}
	})
	return rewritten
}

// FindSetAside returns where Replace has moved rewritten files, by name. aside is what Replace was given. It leaves out a file unless the
// copy has the package's content in its place, so that nothing is lost by PutBack.
func (c Copy) FindSetAside(files, rewritten Files, aside string) map[string]string {
	found := map[string]string{}
	entries, _ := os.ReadDir(filepath.Dir(aside))
	for name, content := range rewritten {
		if files[name] == "" || fingerprintOf(c.path(name)) != files[name] {
			continue
		}
		for _, entry := range entries {
			first, _, _ := strings.Cut(entry.Name(), "~")
			if file := filepath.Join(filepath.Dir(aside), entry.Name(), name); first == filepath.Base(aside) && fingerprintOf(file) == content {
				found[name] = file
			}
		}
	}
	return found
}

// PutBack copies the result of FindSetAside into the copy.
func (c Copy) PutBack(found map[string]string) error {
	for name, file := range found {
		if err := fsutil.CopyWithMode(file, c.path(name)); err != nil {
			return err
		}
	}
	return nil
}

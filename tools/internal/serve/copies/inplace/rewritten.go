package inplace

import (
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Rewritten returns the package's data files that the copy has with other content, each with its present SHA-256. It omits configuration,
// the copy's own files, and files that are missing or not regular. Like Compare, it updates the copy's index in the user's cache.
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

// FindSetAside looks for the rewritten files among those that Replace has moved to aside, aside~2 and so on, and returns the path of each
// that has the rewritten content, by name. It omits a file unless the copy has the package's content in its place, so that PutBack loses
// nothing.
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

// PutBack copies the files that FindSetAside has found over those of the copy, with their modes. The files that were set aside stay too.
func (c Copy) PutBack(found map[string]string) error {
	for name, file := range found {
		if err := fsutil.CopyWithMode(file, c.path(name)); err != nil {
			return err
		}
	}
	return nil
}

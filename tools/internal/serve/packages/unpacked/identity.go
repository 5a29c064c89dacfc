package unpacked

import (
	"io/fs"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Identity returns a digest that holds only for the very files at or below a path. It stays when a directory above them is moved. A copy
// has another one, so what a CI job restores cannot pass for what was verified. Links are not followed. It reads no contents, and ignores
// directories themselves, so an empty one makes no difference. It fails if the path is missing.
func Identity(path string) (string, error) {
	files := map[string]string{}
	err := filepath.WalkDir(path, func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() { // on overlayfs, a directory has no lasting inode number
			var id fsutil.Identity
			id, err = fsutil.IdentityOf(file)
			files[fsutil.Relative(path, file)] = id.String()
		}
		return err
	})
	return digest.Of(files), err
}

package bazel

import (
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// CachedArchives returns where Bazel may keep the archive of a module, given the executable of a target and some repository caches.
// These are guesses, and the caller has to compare the checksum.
func CachedArchives(executable string, caches []string, sha256 string) (files []string) {
	if outputBase, _, isOutput := strings.Cut(filepath.ToSlash(executable), "/execroot/"); isOutput {
		userRoot := filepath.Dir(filepath.Dir(fsutil.RealPath(filepath.Join(outputBase, "install"))))
		caches = append(caches, filepath.Join(userRoot, "cache/repos/v1"))
		files, _ = filepath.Glob(filepath.Join(outputBase, "external/*module_*/fetched", sha256))
	}
	for _, cache := range caches {
		files = append(files, filepath.Join(cache, "content_addressable/sha256", sha256, "file"))
	}
	return files
}

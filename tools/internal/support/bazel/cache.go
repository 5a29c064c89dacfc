package bazel

import (
	"fmt"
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

// Stamps returns the package.json of each repository that our extension has fetched into the output base of a target's executable.
func Stamps(executable string) (stamps []string, _ error) {
	outputBase, _, isOutput := strings.Cut(filepath.ToSlash(executable), "/execroot/")
	if !isOutput {
		return nil, fmt.Errorf("%s is not in an output base of Bazel", executable)
	}
	external := filepath.Join(outputBase, "external")
	for _, name := range fsutil.Names(external) {
		if stamp := filepath.Join(external, name, "package.json"); strings.Contains(name, "tf_repositories") && fsutil.Exists(stamp) {
			stamps = append(stamps, stamp)
		}
	}
	return stamps, nil
}

package evaluation

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/rulesarchive"
	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/packages/store"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

const hostPlatform = runtime.GOOS + "_" + runtime.GOARCH

// readRules returns the files in the archive of rules_tf_mirror that MODULE.bazel names. It fails unless Bazel would use this helper with
// them: the helper must be built from those sources, or be the one that tfmirror.local names.
func (c checkout) readRules() (rulesarchive.Files, error) {
	archive, err := c.findArchive()
	if err != nil {
		return nil, err
	}
	rules, err := rulesarchive.Read(archive)
	if err != nil {
		return nil, err
	}
	for _, t := range c.module.tags["tfmirror"] {
		if t.class == "local" && textOf(t.attrs["platform"]) == hostPlatform {
			return rules, c.checkLocalHelper(textOf(t.attrs["binary"]))
		}
	}
	if rules.Digest() != c.Sources {
		return nil, unsupported("tfmirror was built from other sources")
	}
	return rules, nil
}

// rulesChecksum returns the SHA-256 in the integrity of rules_tf_mirror's archive_override, or nil if that is no valid SHA-256.
func (c checkout) rulesChecksum() []byte {
	encoded, isSHA256 := strings.CutPrefix(c.module.integrity, "sha256-")
	sum, err := base64.StdEncoding.DecodeString(encoded)
	if !isSHA256 || err != nil || len(sum) != sha256.Size {
		return nil
	}
	return sum
}

// findArchive returns the content of the archive of rules_tf_mirror. It looks where Bazel would before it downloads: in each --distdir and
// repository cache. Any file with the right checksum will do.
func (c checkout) findArchive() ([]byte, error) {
	sum := c.rulesChecksum()
	if sum == nil {
		return nil, unsupported("the integrity of %s is no SHA-256", moduleName)
	}
	var candidates []string
	for _, url := range c.module.urls {
		for _, dir := range c.options.distdirs {
			candidates = append(candidates, filepath.Join(dir, path.Base(url)))
		}
	}
	for _, cache := range c.options.caches {
		candidates = append(candidates, store.ArchivePath(cache, hex.EncodeToString(sum)))
	}
	for _, file := range candidates {
		if archive, _ := os.ReadFile(file); sha256.Sum256(archive) == [sha256.Size]byte(sum) {
			return archive, nil
		}
	}
	return nil, unsupported("no repository cache has the archive of %s", moduleName)
}

// checkLocalHelper fails unless this helper is a copy of the one that tfmirror.local names.
func (c checkout) checkLocalHelper(binary string) error {
	l, err := parseLabel(binary)
	if err != nil {
		return err
	}
	file, err := c.files.pathOf(l)
	if err != nil {
		return err
	}
	c.files.watch(file)
	if helper, err := onpath.Helper(); err != nil || digest.File(helper) != digest.File(file) {
		return unsupported("tfmirror.local names another helper")
	}
	return nil
}

// localProgram checks name, the manifest's value for tf.local, and returns it as the path of Terraform. It returns "" for a downloaded
// Terraform, and for one on PATH. It fails for a label, a missing file, a wrapper or a short command.
func localProgram(name string) (string, error) {
	switch {
	case name == "", name == "PATH":
		return "", nil
	case !filepath.IsAbs(name):
		return "", unsupported("tf.local has a label")
	case !fsutil.Exists(name), shortcommand.Is(name), onpath.IsOurs(filepath.Dir(name)):
		return "", unsupported("tf.local names %s, which is missing or a wrapper", name)
	}
	return name, nil
}

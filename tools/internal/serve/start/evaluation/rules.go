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

// readRules returns the sources that Bazel would use, provided that it would use this helper with them.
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

// rulesChecksum returns the SHA-256 of our archive, or nil if its integrity is something else.
func (c checkout) rulesChecksum() []byte {
	encoded, isSHA256 := strings.CutPrefix(c.module.integrity, "sha256-")
	sum, err := base64.StdEncoding.DecodeString(encoded)
	if !isSHA256 || err != nil || len(sum) != sha256.Size {
		return nil
	}
	return sum
}

// findArchive looks where Bazel would before it downloads. Any file with the checksum will do.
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

// localProgram returns the tool of tf.local, which the manifest names. It returns "" for a downloaded tool, and for one on PATH.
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

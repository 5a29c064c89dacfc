package toolfile

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// read returns the choices of a file, and none if it is missing. It follows links, as version managers do, but only within the checkout.
func read(top, name string, parse func(string) ([]Choice, error)) ([]Choice, error) {
	file, err := filepath.Abs(filepath.Join(top, name))
	if err != nil {
		return nil, err
	}
	info, err := os.Lstat(file)
	if err != nil {
		return nil, nil
	}
	isLink := info.Mode()&fs.ModeSymlink != 0
	if !isLink && !info.Mode().IsRegular() {
		return nil, nil
	}
	if file = fsutil.RealPath(file); !isInCheckout(top, file) || !fsutil.IsRegular(file) {
		return nil, fmt.Errorf("%s: the link leads to no file of the checkout", name)
	}
	content, err := textfile.Read(file)
	if err != nil {
		return nil, err
	}
	text, err := decode(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	choices, err := parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	for i := range choices {
		choices[i].File = name
		if err := choices[i].Check(); err != nil && isLink { // messages quote a Version, and CI may have put credentials in the checkout
			return nil, err
		}
	}
	return choices, nil
}

// isInCheckout reports whether a real path is in the workspace or in its Git repository, and not among Git's own files.
func isInCheckout(top, file string) bool {
	contains := func(dir string) bool {
		dir, _ = filepath.Abs(dir) // read has found the working directory
		name := fsutil.Relative(fsutil.RealPath(dir), file)
		return filepath.IsLocal(name) && !slices.Contains(strings.Split(strings.ToLower(name), "/"), ".git")
	}
	if contains(top) || bazel.IsLinkTree(top) { // there, every input is a link to its source
		return true
	}
	repo, _, _ := git.Find(filepath.Join(top, "MODULE.bazel"))
	return repo != nil && contains(repo.Dir)
}

// decode accepts UTF-8, and UTF-16 with a byte order mark, as PowerShell writes it.
func decode(content []byte) (string, error) {
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), content)
	if err != nil || textfile.CheckEncoding(text) != nil {
		return "", cmp.Or(textfile.CheckEncoding(content), err, textfile.CheckEncoding(text))
	}
	return string(text), nil
}

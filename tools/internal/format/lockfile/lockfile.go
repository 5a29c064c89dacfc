// Package lockfile reads and edits the two lockfiles that this module has to do with: Bazel's MODULE.bazel.lock, and
// the dependency lock of terraform and tofu, .terraform.lock.hcl.
//
// # MODULE.bazel.lock
//
// The file is a JSON object. Bazel indents it by two spaces and writes one member a line. These members matter here:
//
//	"moduleExtensions": {"<extension>": {…}}             repositories that extensions generated, see HasRepositories
//	"facts":            {"<extension>": {"<key>": …}}    what extensions asked Bazel to remember, since Bazel 8.5
//
// An <extension> is the label of its .bzl file, "%", and its name. Bazel leaves "@@" out for the root module, and the
// name of another module's repository depends on the release of Bazel (see ID). Extensions are sorted part by part:
// repository, package, file, name. Keys of facts are sorted by their UTF-8 bytes. Only quotation marks, backslashes,
// control characters, U+2028 and U+2029 are escaped in strings. testdata/measured.lock was written by a real Bazel.
// Our own facts are ASCII in the file (see fact.Facts.Escaped), so read them only through this package.
//
// Bazel reads the file when a command begins. It writes the file when the command ends, if a value has changed. So an
// edit in between the two is lost, and one in Bazel's own form stays as it is.
//
// # .terraform.lock.hcl
//
// What the tools refuse is refused here. Nothing in the file is signed: a zh: hash is what its writer saw in a list of
// checksums, for whatever platform, and an h1: hash is what its writer unpacked.
package lockfile

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// errChanged says that somebody else has written a file since it was read.
var errChanged = errors.New("the file was modified concurrently; wait for other commands to finish, then retry")

// replace writes text over the file at path if that still holds old. A nil old means that there was no file. Bazel and
// the tools know nothing of our lock (package file), so they can still write between this comparison and the rename.
func replace(path string, old, text []byte) (changed bool, err error) {
	now, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	if (now == nil) != (old == nil) || !bytes.Equal(now, old) {
		return false, fmt.Errorf("%s: %w", path, errChanged)
	}
	return fsutil.Update(path, text)
}

// Package bazelignore reads .bazelignore as Bazel does.
//
// Each line names a directory, unless it is empty or starts with #. There are no patterns. Spaces and a byte order mark are part of
// the name, so "infra " does not hide infra.
package bazelignore

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// File is the name of the file, at the top of a workspace.
const File = ".bazelignore"

// List has the ignored directories, as clean paths from the top of the workspace.
type List []string

// Read returns the list of a workspace. It is empty if the file cannot be read, which Bazel reports itself, or if CheckSize fails.
func Read(workspace string) List {
	text, _ := textfile.Read(filepath.Join(workspace, File))
	return Parse(string(text))
}

// CheckSize fails if the file of a workspace exceeds textfile.MaxBytes.
func CheckSize(workspace string) error {
	_, err := textfile.Read(filepath.Join(workspace, File))
	if _, isTooLarge := errors.AsType[textfile.LimitError](err); isTooLarge {
		return fmt.Errorf("%w; list parent directories instead", err)
	}
	return nil
}

// Parse returns the list in the text of a file.
func Parse(text string) (list List) {
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
		if !strings.HasPrefix(line, "#") {
			list = append(list, path.Clean(line))
		}
	}
	return list
}

// Covers reports whether Bazel ignores a path, which is relative to the top of the workspace.
func (l List) Covers(name string) bool {
	isInside := func(dir string) bool { return filepath.IsLocal(dir) && fsutil.IsWithin(dir, name) }
	return slices.ContainsFunc(l, isInside)
}

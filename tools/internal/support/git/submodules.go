package git

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Submodules returns the absolute directories of the submodules of the checkout that contains dir, including nested and absent ones.
// It reads .gitmodules, so that a copy of the sources without a repository gives the same result.
func Submodules(dir string) []string {
	var all []string
	for ; ; dir = filepath.Dir(dir) {
		all = append(all, declaredBelow(dir)...)
		if hasRepository(dir) { // an entry may be left from a submodule whose files were since committed here
			return slices.DeleteFunc(all, func(sub string) bool { return !hasRepository(sub) && !isEmptyDir(sub) })
		}
		if dir == filepath.Dir(dir) {
			return all
		}
	}
}

// InAbsentSubmodule reports whether a path is at or below a submodule that is not checked out, for which Git leaves an empty directory.
func InAbsentSubmodule(name string) bool {
	name, err := filepath.Abs(name)
	if err != nil {
		return false
	}
	for name != filepath.Dir(name) {
		if _, err := os.Stat(name); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		name = filepath.Dir(name)
	}
	return isEmptyDir(name) && slices.Contains(Submodules(name), name)
}

// ErrAbsentSubmodule explains a path for which InAbsentSubmodule holds.
var ErrAbsentSubmodule = errors.New("its Git submodule is not checked out. Run `git submodule update --init --recursive`")

// declaredBelow returns the directories that the .gitmodules of dir names, and those that they name in turn.
func declaredBelow(dir string) (all []string) {
	for line := range strings.Lines(fsutil.Load(filepath.Join(dir, ".gitmodules"))) { // most directories have none
		key, value, _ := strings.Cut(line, "=")
		if !strings.EqualFold(strings.TrimSpace(key), "path") {
			continue
		}
		name := filepath.Clean(configValue(value))
		sub := filepath.Join(dir, name)
		if info, err := os.Lstat(sub); err == nil && info.IsDir() && filepath.IsLocal(name) && name != "." {
			all = append(append(all, sub), declaredBelow(sub)...)
		}
	}
	return all
}

// configValue removes the quotes or the comment from a value in one of Git's configuration files.
func configValue(text string) string {
	if quoted, err := strconv.QuotedPrefix(strings.TrimSpace(text)); err == nil {
		value, _ := strconv.Unquote(quoted) // the prefix is valid
		return value
	}
	if comment := strings.IndexAny(text, "#;"); comment >= 0 {
		text = text[:comment]
	}
	return strings.TrimSpace(text)
}

func hasRepository(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, ".git"))
	return err == nil
}

func isEmptyDir(name string) bool {
	dir, err := os.Open(name + string(filepath.Separator))
	if err != nil {
		return false
	}
	defer dir.Close()
	_, err = dir.Readdirnames(1)
	return errors.Is(err, io.EOF)
}

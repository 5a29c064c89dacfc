package workdir

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// walkSources visits the files and directories at or below a path, except those of tools and unreadable ones.
func walkSources(top string, visit func(name string, info fs.FileInfo) error) error {
	if !fsutil.Exists(top) {
		return nil
	}
	return fsutil.Walk(top, func(name string, info fs.FileInfo) error {
		if name == "." || isSource(filepath.Join(top, name)) {
			return visit(name, info)
		}
		if info.IsDir() {
			return fs.SkipDir
		}
		return nil
	})
}

func isSource(file string) bool {
	if filekind.IsToolFile(filepath.Base(file)) || bazel.IsConvenienceLink(file) {
		return false
	}
	f, err := os.Open(file)
	if err == nil {
		f.Close()
	}
	return !errors.Is(err, fs.ErrPermission)
}

// IsResult reports whether a file is a state or a plan, by its name or its content.
func IsResult(file string) bool {
	return filekind.IsResultName(filepath.Base(file)) || tfcli.IsStateOrPlan(file)
}

// WalkPath visits the source files at or below a path that match a pattern of fileset. All match the empty pattern.
func WalkPath(top, pattern string, visit func(name string) error) error {
	base, _ := doublestar.SplitPattern(pattern)
	return walkSources(filepath.Join(top, base), func(name string, info fs.FileInfo) error {
		name = path.Join(base, name)
		if matches, _ := doublestar.Match(cmp.Or(pattern, "**"), name); matches && !info.IsDir() {
			return visit(name)
		}
		return nil
	})
}

// Reads reports whether an expression is known to read a file.
func Reads(dir Dir, p fileref.Path, file string) bool {
	name := fsutil.Relative(filepath.Join(dir.Base(), p.Name), file)
	matches, _ := doublestar.Match(cmp.Or(p.Pattern, "**"), name)
	return !p.Partial && filepath.IsLocal(name) && matches
}

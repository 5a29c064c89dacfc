package workdir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// ErrPathLeavesTree says that the configuration refers to a file that the plain tool would find, and the tree lacks.
var ErrPathLeavesTree = errors.New("path outside the staged tree")

func (d staged) CheckPaths(paths []fileref.Path) error {
	if d.t.Repository() != target.MainRepository {
		return nil
	}
	var lines []string
	for _, p := range paths {
		if missing := cmp.Or(d.missingFile(p), d.generatedFile(p)); missing != "" {
			expression, _, _ := strings.Cut(p.Expression, "\n")
			lines = append(lines, fmt.Sprintf("  %s:%d: %s refers to %s", p.File, p.Line, expression, missing))
		}
	}
	if len(lines) == 0 {
		return nil
	}
	slices.Sort(lines)
	err := fmt.Errorf("%w:\n%s\nAdd the files to data of the tf_module, or let the root run in place",
		ErrPathLeavesTree, strings.Join(slices.Compact(lines), "\n"))
	if d.t.InPlace != nil {
		d.t.Say("Warning: %v.", err)
		return nil
	}
	return fmt.Errorf("%w. With in_place = False this is a warning", err)
}

// generatedFile returns a file of the launcher that an expression would read.
func (d staged) generatedFile(p fileref.Path) string {
	for _, name := range fsutil.Names(d.Path()) {
		if isGenerated(name) && Reads(d, p, filepath.Join(d.Path(), name)) {
			return name + ", which only the staged tree has"
		}
	}
	return ""
}

// missingFile returns a file that a path stands for in the checkout and not in the tree.
func (d staged) missingFile(p fileref.Path) (missing string) {
	if slices.Contains(strings.Split(p.Name, "/"), stage.DataFolder) {
		return "" // a remote module, into which the plain tool may have written
	}
	if p.IsPrefix {
		return ""
	}
	pattern := p.Pattern
	if p.Glob != "" {
		p.Name, pattern = p.Matches()
	}
	name := path.Join(target.MainRepository, p.Name)
	original := filepath.Join(d.t.Checkout, p.Name)
	copied := d.t.Store.Staged(name)
	if !fsutil.Exists(copied) {
		namesExistingFile := pattern == "" && fsutil.Exists(original)
		if namesExistingFile || !fsutil.IsWithin(d.t.Store.Staged("."), copied) {
			return p.Name
		}
	}
	if info, err := os.Stat(original); err != nil || !info.IsDir() {
		return ""
	}
	// These two do not fail on a missing file, so a computed path outside the modules needs all that it may mean.
	isSilent := strings.HasPrefix(p.Expression, "fileset") || strings.HasPrefix(p.Expression, "fileexists")
	needsAll := isSilent && !d.t.Includes(name)
	if p.Partial && !needsAll {
		return ""
	}
	_ = WalkPath(original, pattern, func(below string) error {
		if fsutil.Exists(filepath.Join(copied, below)) || d.t.Omits(path.Join(name, below)) || filekind.IsFinderFile(path.Base(below)) {
			return nil
		}
		missing = path.Join(p.Name, below)
		return fs.SkipAll
	})
	return missing
}

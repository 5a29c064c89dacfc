package module

import (
	"os"
	"path"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
)

// layout says how unpacked files become those of a fact: the files of dir, below the directory top if that is not empty.
type layout struct{ dir, top string }

// findLayout returns how files with a module in subdir give the content and subdirectory of a fact, or nil if they do not.
// Servers differ in whether an archive has a top directory, and in its name.
func findLayout(files, subdir string, p fact.ModulePackage) *layout {
	subdirs := map[string]string{files: subdir} // by directory
	if top, rest := splitTop(files, subdir); top != "" {
		subdirs[filepath.Join(files, top)] = rest
	}
	tops := []string{""}
	if top, _, _ := strings.Cut(p.Subdir, "/"); filepath.IsLocal(top) {
		tops = append(tops, top)
	}
	for _, top := range tops {
		for dir, subdir := range subdirs {
			if path.Join(top, subdir) != p.Subdir {
				continue
			}
			if content, err := contentHashBelow(top, dir); err == nil && content == p.Content {
				return &layout{dir, top}
			}
		}
	}
	return nil
}

// splitTop returns the only directory of an archive's files and the rest of subdir, if subdir leads into it by name or pattern.
func splitTop(files, subdir string) (top, rest string) {
	first, rest, _ := strings.Cut(subdir, "/")
	entries, err := os.ReadDir(files)
	if err != nil || len(entries) != 1 || !entries[0].IsDir() {
		return "", subdir
	}
	if matches, _ := path.Match(first, entries[0].Name()); !matches {
		return "", subdir
	}
	return entries[0].Name(), rest
}

// expandTop replaces a pattern for the top directory with its name. That name is part of the content hash, so findLayout
// needs it to compare an archive without the directory.
func expandTop(files, subdir string) string {
	top, rest := splitTop(files, subdir)
	if strings.Contains(top, "*") { // it would be read as a pattern again
		return subdir
	}
	return path.Join(top, rest)
}

// arrange moves the files into a new directory of work, and returns that.
func (l layout) arrange(work string) (string, error) {
	if l.top == "" {
		return l.dir, nil
	}
	dir, err := os.MkdirTemp(work, "files-")
	if err != nil {
		return "", err
	}
	return dir, os.Rename(l.dir, filepath.Join(dir, l.top))
}

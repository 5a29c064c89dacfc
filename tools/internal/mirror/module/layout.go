package module

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
)

// layout says how unpacked files become those of a fact: the top directory strip is removed, and top is added. Either may be empty.
type layout struct{ strip, top string }

// findLayout returns how files with a module in subdir give the content and subdirectory of a fact, or nil if they do not.
// Servers differ in whether an archive has a top directory, and in its name.
func findLayout(now *fetched, subdir string, p fact.ModulePackage) *layout {
	subdirs := map[string]string{"": subdir} // by the directory to strip
	if top, rest := splitTop(now.dir, subdir); top != "" {
		subdirs[top] = rest
	}
	tops := []string{""}
	if top, _, _ := strings.Cut(p.Subdir, "/"); filepath.IsLocal(top) {
		tops = append(tops, top)
	}
	for _, top := range tops {
		for strip, subdir := range subdirs {
			if path.Join(top, subdir) != p.Subdir {
				continue
			}
			if content, err := now.files.move(strip, top).hash(); err == nil && content == p.Content {
				return &layout{strip, top}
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

// arrange returns the files and their modes under the names of the fact.
func (l layout) arrange(now *fetched) (tree, modes, error) {
	found, err := diskModes(filepath.Join(now.dir, l.strip))
	known := modes{}
	for name, mode := range found {
		known[path.Join(l.top, name)] = mode
	}
	if l.top != "" {
		known[l.top] = fs.ModeDir
	}
	return now.files.move(l.strip, l.top), known, err
}

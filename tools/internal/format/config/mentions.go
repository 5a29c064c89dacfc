package config

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"rules_tf_mirror/tools/internal/support/textfile"
)

// MentionedPaths returns every path in a root's text that leads out of a directory. Any string may reach a provider, a
// script or a remote module as a path, relative to the root or to its own module.
func (l *Loader) MentionedPaths(root string, dirs []string, arguments []Argument) (paths []string) {
	add := func(dir string, names []string) {
		if len(names) == 0 {
			return
		}
		real, _ := filepath.EvalSymlinks(dir)
		for _, name := range names {
			paths = append(paths, path.Join(root, name), path.Join(dir, name), path.Join(filepath.ToSlash(real), name))
		}
	}
	for _, argument := range arguments {
		add(root, upwardPaths(argument.Assignment+readText(argument.File)))
		if argument.File != "" {
			paths = append(paths, argument.File)
		}
	}
	for _, dir := range dirs {
		names, known := l.mentions[dir]
		if !known {
			entries, _ := os.ReadDir(dir)
			for _, entry := range entries {
				if IsConfiguration(entry.Name(), l.Options.Tool) || IsAutoLoaded(entry.Name()) {
					names = append(names, upwardPaths(readText(path.Join(dir, entry.Name())))...)
				}
			}
			l.mentions[dir] = names
		}
		add(dir, names)
	}
	return paths
}

// upwardPath matches a path that begins with "..", and the character that ends it.
var upwardPath = regexp.MustCompile(`["'\s=/:@](\.\.(?:/[^"'\s$%*?\[{\\;&|)]*)?)([^.\w]|$)`)

func upwardPaths(text string) (names []string) {
	for line := range strings.Lines(text) {
		if code := strings.TrimSpace(line); !strings.Contains(code, "..") || strings.HasPrefix(code, "#") || strings.HasPrefix(code, "//") {
			continue
		}
		// A match consumes the space after it, and the next one needs the space before it.
		for _, match := range upwardPath.FindAllStringSubmatch(" "+strings.ReplaceAll(line, " ", "  "), -1) {
			name := match[1]
			if strings.ContainsAny(match[2], "$%*?[{ ") && path.Base(name) != ".." { // the last element may go on
				name = path.Dir(name)
			}
			names = append(names, name)
		}
	}
	return names
}

func readText(file string) string {
	text, _ := os.ReadFile(file)
	return strings.TrimPrefix(string(text), textfile.BOM)
}

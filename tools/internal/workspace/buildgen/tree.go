package buildgen

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	gazelle "github.com/bazelbuild/bazel-gazelle/config"
	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// tree is the directories and files of a workspace.
type tree struct {
	top     string       // absolute, without symbolic links
	all     []*directory // sorted by path
	dirs    map[string]*directory
	tracked map[string]bool // by Git
	ignored map[string]bool // by Git, or because a module writes them

	boundaries *boundaries
}

// directory is a directory that is neither excluded nor ignored.
type directory struct {
	path      string
	config    *gazelle.Config
	file      *rule.File // nil if there is no valid BUILD file
	isPackage bool       // it has a BUILD file, or gets one
	writable  bool
	broken    string   // path of its BUILD file, if that cannot be parsed
	files     []string // names
	generated []string // outputs of its rules
	children  []*directory

	configuration []string // those of its files that the tool loads
	hasTestFiles  bool

	// Only for modules.
	name   string       // of the tf_module
	rules  []*rule.Rule // the existing tf_module rules that describe this directory
	custom bool         // the target's configuration may differ from the directory's, so it is left alone
	read   *config.Directory
	target *pin.Target
	data   []string
	globs  []glob // in data
	// proxy is set if the module has roots that sync cannot edit. Its own rule then remembers the providers they have used.
	proxy *root
	// hasHiddenRoots is set if a macro or a comprehension may declare roots of the module, whose states are unknown.
	hasHiddenRoots bool

	hasLostComments bool // its file was edited before the rules were merged

	roots        []*root
	removedRoots []*rule.Rule
	groups       map[string][]string // files that other packages read, by filegroup
	includes     map[string][]string // patterns, by tf_glob
	exports      []string            // variable and backend files that roots of other packages use
}

func (t *tree) abs(name string) string { return filepath.Join(t.top, filepath.FromSlash(name)) }

// real resolves symbolic links. It returns "" for a path that does not exist or leaves the workspace.
func (t *tree) real(name string) string {
	target, err := filepath.EvalSymlinks(t.abs(name))
	if err == nil {
		target, err = filepath.Rel(t.top, target)
	}
	if err != nil || !filepath.IsLocal(target) {
		return ""
	}
	return filepath.ToSlash(target)
}

func (t *tree) isLink(name string) bool {
	info, err := os.Lstat(t.abs(name))
	return err == nil && info.Mode()&os.ModeSymlink != 0
}

func (t *tree) isRegular(name string) bool {
	info, err := os.Stat(t.abs(name))
	return err == nil && info.Mode().IsRegular()
}

func (t *tree) hasFile(name string) bool {
	d := t.dirs[path.Dir(name)]
	return d != nil && slices.Contains(d.files, path.Base(name))
}

func (t *tree) list(dir string) (files, dirs []string) {
	d := t.dirs[dir]
	if d == nil {
		return nil, nil
	}
	for _, child := range d.children {
		dirs = append(dirs, path.Base(child.path))
	}
	return d.files, dirs
}

// owner returns the package that a file or directory belongs to.
func (t *tree) owner(name string) *directory {
	for t.dirs[name] == nil || !t.dirs[name].isPackage {
		name = path.Dir(name)
	}
	return t.dirs[name]
}

// lookUp returns the package and name of a label that is written in a package. The package is nil if it was not walked.
func (t *tree) lookUp(from *directory, text string) (*directory, string) {
	dir, name := from.splitLabel(text)
	return t.dirs[dir], name
}

// isUnreadable reports whether a BUILD file that cannot be parsed hides the rules for a path.
func (t *tree) isUnreadable(name string) bool {
	if d := t.dirs[name]; d != nil && d.name != "" {
		return false
	}
	for ; fs.ValidPath(name); name = path.Dir(name) {
		if d := t.dirs[name]; d != nil && d.broken != "" {
			return true
		}
		if name == "." {
			break
		}
	}
	return false
}

// pkg returns the name of the directory's package.
func (d *directory) pkg() string {
	if d.path == "." {
		return ""
	}
	return d.path
}

// isValid reports whether d is a module that was read without errors.
func (d *directory) isValid() bool { return d != nil && d.read != nil && len(d.read.Errors) == 0 }

// below returns name relative to dir. ok is false if it is neither dir nor inside it.
func below(dir, name string) (rel string, ok bool) {
	switch dir {
	case name:
		return ".", true
	case ".":
		return name, true
	}
	return strings.CutPrefix(name, dir+"/")
}

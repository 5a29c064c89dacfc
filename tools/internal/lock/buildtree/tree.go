package buildtree

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	gazelle "github.com/bazel-contrib/bazel-gazelle/v2/config"
	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/provider"
)

// Tree is the directories and files of a workspace.
type Tree struct {
	Top     string       // absolute, without symbolic links
	All     []*Directory // sorted by path
	Dirs    map[string]*Directory
	tracked trackedFiles
	Ignored map[string]bool // by Git, or because a module writes them
	Absent  map[string]bool // directories with a configuration that a sparse checkout leaves out

	SkipsOverride func(path string) bool // as in config.Options; set it before ReadModules
	Staged        hclfile.Staged         // of Options

	Tool       provider.Tool
	MirrorJSON string // of Options

	Modules      []*Directory // parents come before their children
	Configured   []*Directory // what a pattern stands for: the modules, and those that only cannot get a target
	Environments []*Environments
	Built        BuiltProviders

	TerragruntFiles map[string]TerragruntFile // by path

	boundaries   *boundaries
	excluded     []string // patterns of tf:exclude and of vendor directories
	submodules   Patterns // of Git
	isUnabridged bool     // of Options

	ignoredByGit map[string]bool     // Ignored without what modules write
	syntaxErrors map[string][]string // the elements of Findings.Problems for each BUILD file that cannot be parsed

	// With Options.OnlyFor; see survey.go.
	related  map[string]bool // the directories that are walked, as the disk spells them; nil for all
	unlisted map[string]bool // the topmost directories that the survey has not listed
	hasRules bool
	whole    func() *Tree
}

// Directory is a directory that is neither excluded nor ignored.
type Directory struct {
	Path       string
	Config     *gazelle.Config
	File       *rule.File // nil if there is no valid BUILD file
	IsPackage  bool       // it has a BUILD file, or gets one
	IsWritable bool
	BrokenFile string   // path of its BUILD file, if that cannot be parsed
	Files      []string // names
	generated  []string // outputs of its rules
	Children   []*Directory
	skipped    []string // names of the unrelated subdirectories

	IsBehindSubmodule bool // the patterns stop at a Git submodule at or above it

	Configuration []string // those of its files that the tool loads
	HasTestFiles  bool

	// Only for modules.
	ModuleName  string            // of the tf_module
	ModuleRules []*rule.Rule      // the existing tf_module rules that describe this directory
	IsCustom    bool              // the target's configuration may differ from the directory's, so it is left alone
	Read        *config.Directory // set by ReadModules
}

// Abs returns the path of a file on the disk.
func (t *Tree) Abs(name string) string { return filepath.Join(t.Top, filepath.FromSlash(name)) }

// Real resolves symbolic links. It returns "" for a path that does not exist or leaves the workspace.
func (t *Tree) Real(name string) string {
	target, err := filepath.EvalSymlinks(t.Abs(name))
	if err == nil {
		target, err = filepath.Rel(t.Top, target)
	}
	if err != nil || !filepath.IsLocal(target) {
		return ""
	}
	return filepath.ToSlash(target)
}

// IsLink reports whether a path is a symbolic link.
func (t *Tree) IsLink(name string) bool {
	info, err := os.Lstat(t.Abs(name))
	return err == nil && info.Mode()&os.ModeSymlink != 0
}

// IsRegular reports whether a path leads to a regular file, even an excluded one.
func (t *Tree) IsRegular(name string) bool {
	info, err := os.Stat(t.Abs(name))
	return err == nil && info.Mode().IsRegular()
}

// Dir is Dirs for a path that may have nothing to do with Terraform, and that the walk may therefore have skipped.
func (t *Tree) Dir(name string) *Directory {
	for dir := name; t.Dirs[dir] == nil && dir != path.Dir(dir); dir = path.Dir(dir) {
		if parent := t.Dirs[path.Dir(dir)]; parent != nil && slices.Contains(parent.skipped, path.Base(dir)) {
			return t.whole().Dirs[name]
		}
	}
	return t.Dirs[name]
}

// HasFile reports whether the walk has found a file.
func (t *Tree) HasFile(name string) bool {
	d := t.Dir(path.Dir(name))
	return d != nil && slices.Contains(d.Files, path.Base(name))
}

// List returns the names that the walk has found in a directory.
func (t *Tree) List(dir string) (files, dirs []string) {
	d := t.Dir(dir)
	if d == nil {
		return nil, nil
	}
	dirs = slices.Clone(d.skipped)
	for _, child := range d.Children {
		dirs = append(dirs, path.Base(child.Path))
	}
	slices.Sort(dirs)
	return d.Files, dirs
}

// Owner returns the package that a file or directory belongs to.
func (t *Tree) Owner(name string) *Directory {
	for t.Dir(name) == nil || !t.Dir(name).IsPackage {
		name = path.Dir(name)
	}
	return t.Dir(name)
}

// LookUp returns the package and name of a label that is written in a package. The package is nil if it was not walked.
func (t *Tree) LookUp(from *Directory, text string) (*Directory, string) {
	dir, name := from.SplitLabel(text)
	return t.Dir(dir), name
}

// IsUnreadable reports whether a sparse checkout, or a BUILD file that cannot be parsed, hides the rules for a path.
func (t *Tree) IsUnreadable(name string) bool {
	if d := t.Dirs[name]; d != nil && d.ModuleName != "" {
		return false
	}
	if t.Absent[name] || t.tracked.has(name) && t.Absent[path.Dir(name)] {
		return true
	}
	for ; fs.ValidPath(name); name = path.Dir(name) {
		if d := t.Dir(name); d != nil && d.BrokenFile != "" {
			return true
		}
		if name == "." {
			break
		}
	}
	return false
}

// Pkg returns the name of the directory's package.
func (d *Directory) Pkg() string {
	if d.Path == "." {
		return ""
	}
	return d.Path
}

// IsValid reports whether d is a module that was read without errors.
func (d *Directory) IsValid() bool { return d != nil && d.Read != nil && len(d.Read.Errors) == 0 }

// Below returns name relative to dir. ok is false if it is neither dir nor inside it.
func Below(dir, name string) (rel string, ok bool) {
	switch dir {
	case name:
		return ".", true
	case ".":
		return name, true
	}
	return strings.CutPrefix(name, dir+"/")
}

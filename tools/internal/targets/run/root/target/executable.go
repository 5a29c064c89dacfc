package target

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Executable is a target of tfvars_deps or before_apply, with its runfiles.
type Executable struct {
	Label string `json:"label"`
	Path  string `json:"path"`

	Runfiles map[string]string `json:"runfiles"`  // paths in the runfiles of the root, by the paths that the executable expects
	Empty    []string          `json:"empty"`     // files without a source, such as __init__.py
	IsShared bool              `json:"is_shared"` // the runfiles of the root have each file where the executable expects it

	// Those of `bazel run`.

	Args []string          `json:"args"`
	Env  map[string]string `json:"env"`
}

// repoMapping is the runfile with which libraries resolve the names of repositories. That of a root covers its executables.
const repoMapping = "_repo_mapping"

// SharesRunfiles reports whether all executables of tfvars_deps can use the runfiles of the root.
func (p *Params) SharesRunfiles() bool {
	return !slices.ContainsFunc(p.Executables, func(e Executable) bool { return !e.IsShared })
}

// LinkRunfiles creates the runfiles tree of an executable in a new directory.
func (t *Root) LinkRunfiles(e Executable, dir string) error {
	if err := os.MkdirAll(filepath.Join(dir, MainRepository), 0o755); err != nil {
		return err
	}
	for _, name := range e.Empty {
		if err := fsutil.Save(filepath.Join(dir, name), ""); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(e.Runfiles)) { // a directory comes before the files in it
		if err := t.Link(e.Runfiles[name], filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	if _, err := t.Launcher.Runfile(repoMapping); err != nil { // it is optional
		return nil
	}
	return t.Link(repoMapping, filepath.Join(dir, repoMapping))
}

// Link makes a runfile, which may be a directory, available under another path. It leaves an existing file alone.
func (t *Root) Link(name, link string) error {
	file, err := t.Launcher.Runfile(name)
	if err != nil || fsutil.Exists(link) {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(link), 0o755); err != nil {
		return err
	}
	if os.Symlink(file, link) == nil {
		return nil
	}
	return fsutil.Link(file, link)
}

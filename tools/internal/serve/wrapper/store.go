package wrapper

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/packages/store"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// WithStore returns the settings with the paths of all packages and programs pointing into the store from. Unless a bundle has exported
// that store, it lies in the user's cache. If neither the store nor the settings have Terraform, it comes from PATH, or the error is
// exec.ErrNotFound.
func (s Settings) WithStore(from store.Store) (_ Settings, err error) {
	if from.Exported == nil {
		if from.Dir, err = onpath.PublicDir("store"); err != nil {
			return s, fmt.Errorf("cannot create a directory for the unpacked packages: %w", err)
		}
	}
	from.Dir = fsutil.RealPath(from.Dir)
	s.Store = &from
	s.Mirror.Packages = slices.Clone(s.Mirror.Packages)
	for i, p := range s.Mirror.Packages {
		s.Mirror.Packages[i].Stamp = from.Stamp(p)
	}
	s.Programs = slices.Clone(s.Programs)
	for i, p := range s.Programs {
		s.Programs[i].Path = from.PathOf(p)
	}
	switch {
	case s.IsToolStored():
		s.Program = from.Program()
	case s.Program == "":
		s.Program, err = findOnPath(string(s.Tool))
	}
	return s, err
}

// IsToolStored reports whether Terraform itself comes from the store, so that Program may not exist until the wrapper unpacks it.
func (s Settings) IsToolStored() bool { return s.Store != nil && s.Store.ToolSHA256 != "" }

// findOnPath returns the absolute path of the first program on PATH with this name, or exec.ErrNotFound. It skips the wrappers of
// with_mirror and the short commands.
func findOnPath(name string) (string, error) {
	for _, dir := range filepath.SplitList(onpath.WithoutOurs(os.Getenv("PATH"))) {
		program, err := exec.LookPath(filepath.Clean(dir) + string(filepath.Separator) + name)
		if err == nil && !onpath.IsOurs(filepath.Dir(fsutil.RealPath(program))) && !shortcommand.Is(program) {
			return filepath.Abs(program)
		}
	}
	return "", fmt.Errorf("%s: %w", name, exec.ErrNotFound)
}

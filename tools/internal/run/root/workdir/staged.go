package workdir

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// staged is the module's directory in a copy of the target's files.
type staged struct {
	t      *target.Root
	reason string
}

func (d staged) Path() string { return d.t.Store.Staged(d.t.Module) }
func (d staged) Base() string { return d.t.Store.Staged(d.t.Repository()) }
func (staged) IsStaged() bool { return true }
func (d staged) Announce()    { d.t.Say("Staged in %s because %s.", d.t.Show(d.Path()), d.reason) }

func (staged) DepValues() map[string]cty.Value                 { return nil }
func (staged) CheckoutPaths([]config.Path) map[string][]string { return nil }
func (d staged) ReadLock() (*lockfile.DependencyLock, error)   { return d.t.Contents.DeclaredLock() }

// CheckCalls also gives init an empty module in place of one in a generated directory that the run leaves out.
func (d staged) CheckCalls(calls []config.Call) error {
	for _, call := range calls {
		if name := path.Join(d.t.Repository(), call.Dir); d.t.IsLeftOut(name) {
			if err := makeDirectory(d.t.Store.Staged(name)); err != nil {
				return err
			}
		}
	}
	return checkCalls(d.t, calls)
}

// Update copies the declared files, and the others in the module directories.
func (d staged) Update(lease *Lease) error {
	files := map[string]string{}
	for _, dir := range d.t.Directories {
		top := d.t.SourcePath(dir)
		err := walkSources(top, func(below string, info fs.FileInfo) error {
			switch name, file := path.Join(dir, below), filepath.Join(top, below); {
			case info.IsDir():
				return makeDirectory(d.t.Store.Staged(name))
			case d.t.Omits(name), config.IsTest(info.Name(), d.t.Tool), IsResult(file):
			default:
				files[name] = file
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return tree{d.t, lease}.update(files, slices.Collect(maps.Keys(d.t.Contents.Files)))
}

// makeDirectory creates a directory, which may have been a file.
func makeDirectory(dir string) error {
	if info, err := os.Lstat(dir); err == nil && !info.IsDir() {
		if err := os.Remove(dir); err != nil {
			return err
		}
	}
	return os.MkdirAll(dir, 0o755)
}

func (d staged) Generate(lease *Lease, kind string, files map[string]string) error {
	entries, err := os.ReadDir(d.Path())
	if err != nil {
		return err
	}
	present := map[string]string{}
	for _, entry := range entries {
		if name := entry.Name(); isGenerated(name) && strings.Contains(name, kind) {
			present[name] = fsutil.Load(filepath.Join(d.Path(), name))
		}
	}
	if maps.Equal(present, files) {
		return nil
	}
	if err := lease.Exclusive(); err != nil {
		return err
	}
	for name := range present {
		if err := os.Remove(filepath.Join(d.Path(), name)); err != nil {
			return err
		}
	}
	for name, text := range files {
		if err := fsutil.Save(filepath.Join(d.Path(), name), text); err != nil {
			return err
		}
	}
	return nil
}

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
	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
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

func (staged) DepValues() map[string]cty.Value               { return nil }
func (d staged) ReadLock() (*lockfile.DependencyLock, error) { return d.t.Contents.DeclaredLock() }

func (d staged) CheckoutPaths([]fileref.Path) map[string][]string {
	if len(d.t.Globs) == 0 {
		return nil
	}
	patterns := map[string][]string{}
	for _, g := range d.t.Globs {
		patterns[path.Clean(g.Package)] = append(patterns[path.Clean(g.Package)], g.Pattern)
	}
	return patterns
}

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

// Update copies the declared files, the others in the module directories, and the matches of globs.
func (d staged) Update(lease *Lease) error {
	files := map[string]string{}
	for _, dir := range d.t.Directories {
		top := d.t.SourcePath(dir)
		err := walkSources(top, func(below string, info fs.FileInfo) error {
			switch name, file := path.Join(dir, below), filepath.Join(top, below); {
			case info.IsDir():
				return makeDirectory(d.t.Store.Staged(name))
			case d.t.Omits(name), filekind.IsTest(info.Name(), d.t.Tool), IsResult(file):
			default:
				files[name] = file
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	for _, g := range d.t.Globs { // Bazel's glob would end silently at a package that is newer than the last sync
		top := filepath.Join(d.t.Checkout, g.Package)
		err := WalkPath(top, g.Pattern, func(below string) error {
			if name, file := path.Join(target.MainRepository, g.Package, below), filepath.Join(top, below); !d.t.Omits(name) && !IsResult(file) {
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

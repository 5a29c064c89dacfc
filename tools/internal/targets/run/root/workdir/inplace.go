package workdir

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// inPlace is the module's directory in the checkout.
type inPlace struct{ t *target.Root }

func (d inPlace) Path() string                  { return d.t.Source }
func (d inPlace) Base() string                  { return d.t.Checkout }
func (inPlace) IsStaged() bool                  { return false }
func (inPlace) Announce()                       {}
func (inPlace) CheckPaths([]fileref.Path) error { return nil }

// Update copies only tfvars_deps, so that their paths are the same on every machine.
func (d inPlace) Update(lease *Lease) error {
	return tree{d.t, lease}.update(map[string]string{}, d.t.DepFiles())
}

// Generate refuses any file: the plain tool and other targets would load it too.
func (d inPlace) Generate(_ *Lease, kind string, files map[string]string) error {
	if len(files) > 0 {
		return fmt.Errorf("%s %w, because it needs a generated %s file. Set in_place = False", d.t.Label, ErrNotInPlace, kind)
	}
	return nil
}

func (d inPlace) DepValues() map[string]cty.Value {
	return d.t.DepValues(func(name string) string { return fsutil.Relative(d.Path(), d.t.Store.Staged(name)) })
}

func (d inPlace) ReadLock() (*lockfile.DependencyLock, error) {
	return lockfile.ReadDependencyLock(filepath.Join(d.Path(), stage.LockFile), d.t.Tool)
}

func (d inPlace) CheckCalls(calls []config.Call) error {
	leavesWorkspace := func(call config.Call) bool { return !filepath.IsLocal(call.Dir) } // no label can name it
	return checkCalls(d.t, slices.DeleteFunc(slices.Clone(calls), leavesWorkspace))
}

func (d inPlace) CheckoutPaths(paths []fileref.Path) map[string][]string {
	patterns := map[string][]string{}
	for _, p := range paths {
		if p.Partial && fsutil.IsWithin(filepath.Join(d.Base(), p.Name), d.Path()) {
			continue // a computed path below a directory that encloses the root says too little
		}
		patterns[p.Name] = append(patterns[p.Name], p.Pattern)
	}
	return patterns
}

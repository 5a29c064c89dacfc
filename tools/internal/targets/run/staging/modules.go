package staging

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// Installer puts the package of a call into a directory. record has no Dir yet.
type Installer func(record config.ModuleEntry, pkg *stage.RemoteModule, dir string) error

// Unpack is the Installer for a directory that does not exist.
func Unpack(_ config.ModuleEntry, pkg *stage.RemoteModule, dir string) error {
	return module.Install(pkg.Archive, pkg.Package, dir)
}

// Locked returns the target's modules for a working directory.
func (m *Module) Locked(dir string) *modinstall.Locked {
	locked := modinstall.ForTarget(locate.Place{Dir: dir, Name: m.name()}, m.Label, m.Root, m.Mirror, m.Tool)
	locked.Records = m.records()
	return locked
}

// Load reads the configuration in a new directory of the target's own. It unpacks the remote modules that it calls, and those that they
// call, where `terraform init` would.
func (m *Module) Load(dir string, o config.Options, install Installer) (*config.Configuration, error) {
	var installed []config.ModuleEntry
	var problems []error
	locked := m.Locked(dir)
	o.Tool, o.Records = m.Tool, true
	o.Install = func(call config.Call) (config.ModuleEntry, bool) {
		record, err := m.installModule(locked, dir, call, installed, install)
		if err != nil {
			problems = append(problems, fmt.Errorf("%s:%d: %s: %w", call.File, call.Line, call.Address, err))
		}
		installed = append(installed, record)
		return record, err == nil
	}
	c, err := config.Read(dir, o)
	return c, errors.Join(append(problems, err)...)
}

// installModule installs the package of a call with all its files, below the call's key.
func (m *Module) installModule(
	locked *modinstall.Locked, dir string, call config.Call, installed []config.ModuleEntry, install Installer,
) (config.ModuleEntry, error) {
	record := config.ModuleEntry{Key: call.Key}
	source, err := stage.ParseCall(call, m.Tool, installed)
	if err != nil {
		return record, err
	}
	pkg, err := locked.Package(call, source)
	if pkg == nil {
		return record, cmp.Or(err, m.NoModule(source, call))
	}
	record.Source, record.Version = source.ForTool(), pkg.Version
	files := packageDir(dir, call.Key)
	if err := install(record, pkg, files); err != nil {
		return record, err
	}
	subdir, err := module.Folder(files, path.Join(pkg.Package.Subdir, source.Subdir))
	if err != nil {
		return record, err
	}
	subdir, err = filepath.Rel(dir, subdir)
	record.Dir = filepath.ToSlash(subdir)
	return record, err
}

func packageDir(root, key string) string {
	return filepath.Join(root, stage.DataFolder, "modules", key)
}

// NoModule says which line gives the target a package for a call.
func (m *Module) NoModule(source module.Source, call config.Call) error {
	line := stage.ModuleTag(source, call.Version, m.Tool)
	if m.Mirror.MirrorJSON != "" {
		return fmt.Errorf("this remote module is missing from the target's remote_modules, or from %s.\n%s\nSync cannot read generated "+
			"files. If only those call the module, add to MODULE.bazel:\n    %s", m.Mirror.MirrorJSON, m.gathering(), line)
	}
	return fmt.Errorf("this remote module is missing from the target's remote_modules, or MODULE.bazel lacks:\n    %s"+thenSync, line)
}

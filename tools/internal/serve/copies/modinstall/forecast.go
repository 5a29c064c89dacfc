package modinstall

import (
	"maps"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Forecast tells which packages a walk is going to unpack. The walk learns of a nested call only from the files of its caller, but the
// facts have those calls too. They decide only what is fetched early, and never what is installed.
type Forecast struct {
	Modules []stage.RemoteModule // grows while a configuration is read with Options

	dir       *directory
	facts     fact.Facts
	isUpgrade bool
}

// Forecast returns an empty forecast for a command. To fill it, read the configuration with its Options.
func (l *Locked) Forecast(c Command, facts fact.Facts) *Forecast {
	upgrade, _ := c.upgrade()
	return &Forecast{dir: openDirectory(l, c.DataDir), facts: facts, isUpgrade: upgrade != ""}
}

// Options returns o changed so that reading the configuration follows remote calls through the facts, instead of the installed modules.
// That reading adds the packages that have no copy yet to f.Modules. If o has a TestDir, that reading omits the tests. It treats a call
// with an absolute path in the checkout as a local one.
func (f *Forecast) Options(o config.Options) config.Options {
	o.Tests = o.Tests && o.TestDir == "" // a RemoteCall does not say that it is in such a test, which has its own versions
	o.Remote = f.visit
	o.Install = func(call config.Call) (config.ModuleEntry, bool) {
		record, target := f.dir.linkOf(call)
		record.Dir = fsutil.Relative(f.dir.root, call.Source)
		return record, target != ""
	}
	return o
}

// visit selects the package of a remote call, and adds it to f.Modules unless some copy already has it. It returns the calls inside that
// module, from the facts. It returns nil if the call has no package, or the facts lack its calls. In the last case, the package is added
// all the same. Two calls of one package add it twice. A call whose source or version is invalid or unknown has no package.
func (f *Forecast) visit(remote config.RemoteCall) *config.Remote {
	l := f.dir.locked
	call := config.Call{Site: remote.Site, Source: remote.Source, Version: remote.Version}
	if !remote.IsNested { // a nested call has the address of the block that leads to it
		call.Address = remote.Address
		call.Key = strings.ReplaceAll(strings.TrimPrefix(remote.Address, "module."), ".module.", ".")
	}
	source, err := module.ParseSource(call.Source, l.tool)
	if err != nil || remote.HasUnknownVersion {
		return nil
	}
	chosen, err := l.choose(call, source, f.dir.versionOf(call.Key, source), f.isUpgrade)
	if err != nil {
		return nil
	}
	if !f.dir.hasCopyOf(chosen.pkg.Package) {
		f.Modules = append(f.Modules, *chosen.pkg)
	}
	name := strings.TrimSuffix(chosen.pkg.Source+"/"+chosen.pkg.Version, "/")
	calls, isKnown, err := f.facts.ModuleCalls(name, source.Subdir, l.tool)
	if !isKnown || err != nil {
		return nil
	}
	return &config.Remote{Source: source.Short(l.tool), Version: chosen.pkg.Version, Package: name, ModuleCalls: calls}
}

// hasCopyOf reports whether the stamp of any call has the content hash of p. Such a module need not be fetched early, even if Bazel's
// repository is gone.
func (d *directory) hasCopyOf(p fact.ModulePackage) bool {
	return xslices.Any(maps.Values(d.stamps), func(s moduleStamp) bool { return s.Content == p.Content })
}

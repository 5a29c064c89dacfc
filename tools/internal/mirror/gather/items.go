package gather

import (
	"cmp"
	"path"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/former"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// optionsForItems reads each directory with the versions that a file with wanted_by gives it.
func (j Job) optionsForItems(file mirrorjson.File, isLocked bool) config.Options {
	o, tool, top := j.Options, j.Options.Tool, j.name(j.Options.Base)
	lock := former.Lock{Dir: top, Tool: tool, Commit: func(string) string { return "" }} // the plain package has the shared commit
	if isLocked {
		lock.Items = file.Items
	}
	for _, item := range lock.Items {
		if r := pin.ParseModule(item.Module, item.Version, tool); r.Source != "" {
			lock.Entries = append(lock.Entries, pin.Entry{Requirement: r, Version: r.Selected(j.Facts)})
		}
	}
	index := former.NewIndex(lock)
	version := func(dir string, n former.Need) string {
		return cmp.Or(index.Record(j.name(dir), n).All().Find(n.Source, n.Site, func(string) bool { return true }).Versions()...)
	}
	o.Pinned = func(dir string, a provider.Address) string {
		return version(dir, former.Need{Requirement: pin.OfProvider(a, provider.Any)})
	}
	if j.Facts == nil {
		return o
	}
	o.Remote = func(call config.RemoteCall) *config.Remote {
		if call.HasUnknownVersion {
			return constraintOf(call, file.Items, tool)
		}
		source, _ := module.ParseSource(call.Source, tool) // nothing is known of an invalid one
		r := pin.Requirement{Kind: pin.Module, Source: source.Package, Constraint: pin.ParseModule(call.Source, call.Version, tool).Constraint}
		locked := version(call.Root, former.Need{
			Requirement: r, Site: call.Site, Address: call.Address, Homes: []string{path.Join(top, path.Dir(call.File))},
		})
		if !source.IsRegistry() {
			return module.KnownVersion(j.Facts, tool, module.AtCommit(source.String(), locked), "")
		}
		return module.KnownVersion(j.Facts, tool, call.Source, cmp.Or(r.Newest([]string{locked}), r.Selected(j.Facts)))
	}
	return o
}

// constraintOf returns that of the entry which names a call whose version cannot be evaluated, or else the constraint for any version.
func constraintOf(call config.RemoteCall, items []mirrorjson.Item, tool provider.Tool) *config.Remote {
	for _, item := range items {
		for _, reason := range item.WantedBy {
			isNamed := reason.ByDirectory() == call.Caller.ByDirectory()
			if isNamed && pin.ParseModule(item.Module, "", tool) == pin.ParseModule(call.Source, "", tool) {
				return &config.Remote{Constraint: item.Version}
			}
		}
	}
	return &config.Remote{}
}

// name returns the path of a directory in the workspace.
func (j Job) name(dir string) string {
	dir, _ = filepath.Abs(dir) // the caller has found the working directory
	return fsutil.Relative(j.Workspace, dir)
}

package gather

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// packageCheck looks up requirements in a list of packages. If a directory's record is among the files, only its versions count.
type packageCheck struct {
	Job
	file    mirrorjson.File
	records tfversions.Book // by absolute directory
	missing map[string]bool // lines of the report
}

func (j Job) checkPackages(file mirrorjson.File) (*Outcome, error) {
	c := packageCheck{Job: j, file: file, records: tfversions.Book{}, missing: map[string]bool{}}
	o := j.Options
	o.Pinned = func(dir string, a provider.Address) string {
		return cmp.Or(c.records[dir].All().Of(a.String()).Versions()...)
	}
	if j.Facts != nil {
		o.Remote = c.module
	}
	roots, err := config.Jobs(j.Paths, o)
	if err != nil {
		return nil, err
	}
	checkout := tfversions.Checkout{Dir: j.Workspace, Top: j.name(o.Base), Tool: o.Tool}
	for _, root := range roots {
		if c.records[root.Dir], err = checkout.Record(j.name(root.Dir)); err != nil {
			return nil, err
		}
	}
	result, err := config.Gather(j.Paths, o)
	for _, name := range j.Paths { // the whole result does not say which root has an entry
		one, _ := config.Jobs([]string{name}, o)
		own, problem := config.Gather([]string{name}, o)
		if err = cmp.Or(err, problem); err != nil {
			return nil, err
		}
		for _, e := range own.Entries {
			c.provider(one[0].Dir, e)
		}
	}
	return &Outcome{Result: result, Diff: strings.Join(slices.Sorted(maps.Keys(c.missing)), "")}, err
}

func (c packageCheck) report(dir, requirement string) {
	c.missing[fmt.Sprintf("  %s requires %s, for which no version is locked\n", c.name(dir), strings.TrimSpace(requirement))] = true
}

func (c packageCheck) provider(dir string, e config.Entry) {
	r := pin.ParseProvider(e.Text, c.Options.Tool)
	blocks := c.records[dir].All().Of(r.Source).Versions()
	if !slices.ContainsFunc(c.file.Packages, func(p mirrorjson.Package) bool {
		isOwn := c.records[dir] == nil || slices.Contains(blocks, p.Version)
		return isOwn && pin.ParseProvider(p.Provider, c.Options.Tool).Source == r.Source && r.Allows(p.Version)
	}) {
		c.report(dir, e.Text)
	}
}

// module returns what is known about the package of a call. Without a record, that is the newest allowed one.
func (c packageCheck) module(call config.RemoteCall) *config.Remote {
	if call.HasUnknownVersion {
		return &config.Remote{}
	}
	tool, record := c.Options.Tool, c.records[call.Root]
	source, invalid := module.ParseSource(call.Source, tool)
	allows := func(version string) bool {
		return !source.IsRegistry() || pin.ParseModule(call.Source, call.Version, tool).Allows(version)
	}
	blocks := record.All().Find(source.Package, call.Site, allows).Where(tfversions.Block.IsCurrent)
	for _, p := range slices.Backward(mirrorjson.Distinct(c.file.Packages)) {
		listed, err := module.ParseSource(p.Module, tool)
		name, commit := module.CutCommit(listed.Package)
		if errors.Join(invalid, err) != nil || name != source.Package || !allows(p.Version) {
			continue
		}
		version := cmp.Or(p.Version, commit, c.file.Record[fact.ModulePackageKey(name)])
		isOwn := record == nil || len(blocks) == 1 && (blocks[0].Version == version || blocks[0].Version == "")
		if known := module.KnownVersion(c.Facts, tool, module.AtCommit(source.String(), commit), p.Version); isOwn && known != nil {
			return known
		}
	}
	c.report(call.Root, call.Source+" "+call.Version)
	return nil
}

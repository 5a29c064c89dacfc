package former

import (
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// Conversion converts the mirror_json of some files, whose facts have its record laid over them.
type Conversion struct {
	*Index
	files     pin.Files
	workspace string // absolute
}

// NewConversion returns nil unless the mirror_json is in the former format. manifest is as for pin.NewState.
func NewConversion(f pin.Files, manifest []pin.Entry, workspace string) *Conversion {
	if !f.MirrorJSON.IsFormer() {
		return nil
	}
	return &Conversion{files: f, workspace: workspace, Index: NewIndex(Lock{
		Items: f.MirrorJSON.Items, Dir: f.MirrorDir, Tool: f.Tool, Entries: pin.NewState(f, manifest).Entries(), Moves: f.Moves,
		Commit: func(branch string) string { return f.Facts.Decision(fact.ModulePackageKey(branch)) },
	})}
}

// RecordFor returns a record with only the block of one call, for pin.Recorded.
func (c *Conversion) RecordFor(dir string, call config.RemoteCall) *tfversions.Record {
	return &tfversions.Record{Blocks: c.blocksFor(dir, []Need{c.needOf(call)})}
}

func (c *Conversion) needOf(call config.RemoteCall) Need {
	source, _ := module.ParseSource(call.Source, c.Tool) // locking reports an invalid one
	n := Need{
		Kind: pin.Module, Source: source.Package, Constraint: strings.TrimSpace(call.Version),
		Site: call.Site, Address: call.Address, Homes: []string{call.Caller.Directory(c.Dir)},
		WithUnit: filekind.IsUnitFile(call.Caller.Place),
	}
	if call.HasUnknownVersion {
		n.Address = call.Caller.Detail[max(0, strings.Index(call.Caller.Detail, "module.")):]
		n.Site = lastStep(n.Address)
	}
	return n
}

// Convert returns the records of all directories. It is exact for the consumers, and has what the lock names for any other directory.
func (c *Conversion) Convert(consumers []*pin.Consumer) tfversions.Book {
	consumers = slices.DeleteFunc(slices.Clone(consumers), func(consumer *pin.Consumer) bool {
		return !consumer.IsValid() || !consumer.IsRecorded() || c.files.Lacks != nil && c.files.Lacks(consumer.Dir)
	})
	configs := c.readWithLockedModules(consumers)
	book, isUsed := tfversions.Book{}, map[place]bool{}
	for i, consumer := range consumers {
		needs := c.needsOf(consumer, configs[i])
		for _, n := range needs {
			for _, home := range n.Homes {
				isUsed[place{holder: home, source: n.Source}] = true
			}
		}
		if book[consumer.LockDir()] == nil {
			book[consumer.LockDir()] = &tfversions.Record{Targets: map[string]tfversions.Blocks{}}
		}
		add(book[consumer.LockDir()], consumer, c.blocksFor(consumer.LockDir(), needs))
	}
	for i, consumer := range consumers { // a local module may have lost a requirement since the lock, and its callers with it
		dir, r := consumer.LockDir(), book[consumer.LockDir()]
		r.Blocks = append(r.Blocks, c.others(dir, r.Blocks)...)
		for _, call := range configs[i].Local {
			home := consumer.CalledDir(call, c.Dir)
			for _, source := range c.sources[home] {
				at := place{holder: home, source: source.Source}
				if len(c.mentions[at]) > 0 && !isUsed[at] && len(r.Blocks.Of(at.source)) == 0 {
					r.Blocks = append(r.Blocks, c.named(dir, home, source)...)
				}
			}
		}
	}
	for dir, r := range book {
		if book[dir] = newRecord(dir, r.Blocks); book[dir] != nil {
			book[dir].Unit, book[dir].Targets = r.Unit.Normal(), r.Targets
			for name, blocks := range r.Targets {
				r.Targets[name] = blocks.Normal()
			}
		}
	}
	for dir := range c.sources {
		if _, isConsumer := book[dir]; !isConsumer && dir == pin.DirectoryOf(dir) {
			book[dir] = c.Record(dir)
		}
	}
	maps.DeleteFunc(book, func(_ string, r *tfversions.Record) bool { return r == nil })
	return book
}

// Stated is Convert without the versions that only the facts select. Once a lockfile has been migrated, those are the newest releases.
func (c *Conversion) Stated(consumers []*pin.Consumer) tfversions.Book {
	if len(c.files.MirrorJSON.Record) > 0 {
		return c.Convert(consumers)
	}
	l := c.Lock
	l.Entries, l.Items = nil, slices.DeleteFunc(slices.Clone(l.Items), func(item mirrorjson.Item) bool {
		return !slices.ContainsFunc(item.WantedBy, func(r wantedby.Reason) bool { return strings.HasPrefix(r.String(), "pin of ") })
	})
	return NewIndex(l).Book()
}

// readWithLockedModules returns the configuration of each consumer. It has been read with the modules of the working tree, and another
// commit may have other releases of those.
func (c *Conversion) readWithLockedModules(consumers []*pin.Consumer) (configs []*config.Directory) {
	remote := pin.Recorded(c.files, c.workspace, c.RecordFor)
	var jobs []config.Job
	var stale []int
	for i, consumer := range consumers {
		if configs = append(configs, consumer.Config); !consumer.Config.IsCurrent(remote) {
			jobs, stale = append(jobs, consumer.Config.Again(remote)), append(stale, i)
		}
	}
	for i, read := range config.ReadAll(jobs) {
		configs[stale[i]] = read
	}
	return configs
}

func (c *Conversion) needsOf(consumer *pin.Consumer, read *config.Directory) (needs []Need) {
	for a, constraint := range read.Constraints {
		n := Need{Requirement: pin.OfProvider(a, constraint), WithUnit: !consumer.IsRoot}
		for _, want := range read.Wants[a] {
			n.Homes = append(n.Homes, want.Reason().Directory(c.Dir))
		}
		needs = append(needs, n)
	}
	for _, call := range read.Calls {
		if n := c.needOf(call); n.Source != "" {
			needs = append(needs, n)
		}
	}
	for i, n := range needs {
		if consumer.IsRoot && consumer.Listed && fact.IsRegistryModule(n.Source) {
			needs[i].Root = consumer.Label
		}
	}
	return needs
}

// add puts the blocks of a consumer into the record of its directory. The module in that directory has been added before.
func add(r *tfversions.Record, c *pin.Consumer, blocks tfversions.Blocks) {
	for _, b := range blocks {
		switch own := r.Blocks.Of(b.Source); {
		case c.IsRoot && fact.IsRegistryModule(b.Source):
			if ofRoot := blocks.Of(b.Source).Normal(); !ofRoot.Equal(own.Normal()) {
				name := tfversions.TargetName(c.Dir, c.Label)
				r.Targets[name] = append(r.Targets[name], b)
			}
		case b.Kind != pin.Provider, len(own) == 0:
			r.Blocks = append(r.Blocks, b)
		case own[0].Version != b.Version:
			r.Unit = append(r.Unit, b)
		}
	}
}

// Complete adds the converted records to the Book of some files, for the directories that it lacks. A nil Conversion adds nothing.
func (c *Conversion) Complete(f *pin.Files, consumers []*pin.Consumer) {
	if c == nil {
		return
	}
	f.Converted = map[string]bool{}
	for dir, r := range c.Convert(consumers) {
		if f.Book[dir] == nil {
			f.Book[dir], f.Converted[dir] = r, true
		}
	}
}

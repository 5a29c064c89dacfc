package pin

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
)

// byLockDir returns the consumers that have a configuration, by the directory of their record. A module comes before its roots and its
// unit.
func byLockDir(consumers []*Consumer) map[string][]*Consumer {
	byDir := map[string][]*Consumer{}
	for _, c := range filter(consumers, (*Consumer).hasConfig) {
		byDir[c.LockDir()] = append(byDir[c.LockDir()], c)
	}
	return byDir
}

// SelectedDirectories returns the directories that --root selects, among those that have a record or may get one. The root modules of a
// directory share its record, so all of them must be selected.
func (p *Plan) SelectedDirectories() map[string]bool {
	consumers := byLockDir(p.Consumers)
	dirs := slices.Concat(slices.Collect(maps.Keys(consumers)), slices.Collect(maps.Keys(p.Now.Book)),
		slices.Collect(maps.Keys(p.UnknownSources)))
	isLeftOut := func(c *Consumer) bool { return !p.Upgrade.selectsWhole(c.Directory()) }
	selected := map[string]bool{}
	for _, dir := range dirs {
		if len(consumers[dir]) == 0 {
			selected[dir] = p.Upgrade.selectsByName(only(dir))
		} else {
			selected[dir] = !slices.ContainsFunc(consumers[dir], isLeftOut)
		}
	}
	return selected
}

// ErrPartlySelected refuses --prune for only some root modules of a directory.
var ErrPartlySelected = errors.New("--prune applies to whole directories, and --root selects only some root modules")

// CheckPrune fails with ErrPartlySelected if --root selects only some root modules of a directory, because --prune would skip that
// directory. The error lists the missing --root flags.
func (p *Plan) CheckPrune() error {
	var dirs, flags []string
	isWhole := p.SelectedDirectories()
	for dir, consumers := range byLockDir(p.Consumers) {
		isMeant := func(c *Consumer) bool { return p.Upgrade.Selects(c) && !p.Upgrade.subtractsRoots(c.Directory()) }
		if isWhole[dir] || !slices.ContainsFunc(consumers, isMeant) {
			continue
		}
		dirs = append(dirs, dir)
		for _, c := range consumers {
			for _, name := range p.Upgrade.omittedRoots(c.Directory()) {
				flags = append(flags, "--root="+name)
			}
		}
	}
	if len(flags) == 0 {
		return nil
	}
	slices.Sort(dirs)
	slices.Sort(flags)
	return fmt.Errorf("%w of %s. Once the others have applied the removal too, add: %s",
		ErrPartlySelected, printable.Few(dirs), shell.Words(slices.Compact(flags)...))
}

// nextBook returns the record that each directory is to have after the run, with its chosen versions and the providers in kept. Empty
// records are omitted.
func (p *Plan) nextBook(kept []StateProvider, o MirrorOptions) tfversions.Book {
	isUnread := func(c *Consumer) bool {
		return !c.IsValid() || c.Config.HasUnresolved() && p.Now.Book[c.LockDir()] == nil
	}
	mayBeMoved := slices.ContainsFunc(filter(p.Consumers, (*Consumer).IsRecorded), isUnread)
	writers := map[string]*recordWriter{}
	writerOf := func(dir string) *recordWriter {
		if writers[dir] == nil {
			writers[dir] = &recordWriter{Plan: p, dir: dir, old: cmp.Or(p.Now.Book[dir], &tfversions.Record{}), options: o}
			writers[dir].mayBeMoved = mayBeMoved
		}
		return writers[dir]
	}
	for _, c := range filter(p.Consumers, (*Consumer).IsRecorded) {
		writerOf(c.LockDir()).consumers = append(writerOf(c.LockDir()).consumers, c)
	}
	for _, k := range kept {
		b := tfversions.Block{Kind: Provider, Source: k.Source, Version: k.Version, State: tfversions.Kept}
		writerOf(k.Dir).kept = append(writerOf(k.Dir).kept, b)
	}
	for _, dir := range slices.AppendSeq(slices.Collect(maps.Keys(p.Now.Book)), maps.Keys(o.Unlocked)) {
		writerOf(dir)
	}
	book := tfversions.Book{}
	for dir, w := range writers {
		if r := w.record(); !r.IsEmpty() {
			book[dir] = r
		}
	}
	return book
}

// recordWriter makes the next record of one directory.
type recordWriter struct {
	*Plan
	options   MirrorOptions
	dir       string
	old       *tfversions.Record
	consumers []*Consumer
	kept      tfversions.Blocks

	// mayBeMoved says that some directory cannot be read. A vanished module call or directory may have moved there, so its blocks stay
	// current until a run can read all directories.
	mayBeMoved bool
}

// record returns the directory's next record: the chosen versions, the providers kept for its state, and the old blocks that stay.
//
// A directory that is not checked out, or may have moved to an unreadable directory, keeps its old record. The result is nil while the
// directory's installed modules cannot be locked; see Plan.awaitsInstalled.
func (w *recordWriter) record() *tfversions.Record {
	if len(w.consumers) == 0 && (w.Absent[w.dir] || w.Gone[w.dir] && w.mayBeMoved && !w.IsDeleted(w.dir)) {
		return w.old
	}
	if slices.ContainsFunc(w.consumers, w.awaitsInstalled) {
		return nil
	}
	r := &tfversions.Record{ID: w.old.ID, Role: w.old.Role, Targets: map[string]tfversions.Blocks{}}
	r.IsUnlocked = w.options.Unlocked[w.dir] || w.old.IsUnlocked && (w.isIncomplete() || w.hasIncompleteUnit())
	for _, c := range w.consumers {
		for _, b := range w.chosen(c) {
			switch {
			case c.IsRoot && hasVersions(b.Source):
				r.Targets[c.section()] = append(r.Targets[c.section()], b)
			case b.Kind == Provider:
				addProvider(r, b)
			default:
				r.Blocks = append(r.Blocks, b)
			}
		}
	}
	for _, b := range w.kept {
		addProvider(r, b)
	}
	r.Blocks = w.withLeftovers(r.Blocks, w.old.Blocks)
	if w.isIncomplete() {
		r.Unit = w.withLeftovers(r.Unit, w.old.Unit)
	}
	r.Unit = r.Unit.Normal()
	w.completeTargets(r)
	return r
}

// addProvider adds a provider's block to r.Blocks, unless r.Blocks has that provider already. A second, different version goes to r.Unit,
// because a unit may differ from the module in its directory.
func addProvider(r *tfversions.Record, b tfversions.Block) {
	switch own := r.Blocks.Of(b.Source); {
	case len(own) == 0:
		r.Blocks = append(r.Blocks, b)
	case own[0].Version != b.Version && len(r.Unit.Of(b.Source)) == 0:
		r.Unit = append(r.Unit, b)
	}
}

// completeTargets finishes r.Targets, the sections of the directory's roots. It carries over the old blocks that stay, adds sections for
// the roots that are gone, and leaves each section only the sources in which the root differs from its directory.
func (w *recordWriter) completeTargets(r *tfversions.Record) {
	for name, old := range w.old.Targets {
		switch isPresent := slices.ContainsFunc(w.consumers, func(c *Consumer) bool { return c.section() == name && !c.follows() }); {
		case isPresent, w.isIncomplete():
			r.Targets[name] = w.withLeftovers(r.Targets[name], old)
		case w.HasUnread, len(w.Absent) > 0: // the root's rule may be in a BUILD file that is unreadable or not checked out
			r.Targets[name] = old
		}
	}
	for _, name := range w.goneRoots() {
		if r.Targets[name] == nil {
			r.Targets[name] = w.ofGoneRoot(name, r.Blocks)
		}
	}
	for name, blocks := range r.Targets {
		blocks = blocks.Normal()
		r.Targets[name] = blocks.Where(func(b tfversions.Block) bool { return !blocks.Of(b.Source).Equal(r.Blocks.Of(b.Source)) })
		if len(r.Targets[name]) == 0 {
			delete(r.Targets, name)
		}
	}
}

// goneRoots returns the section names of the directory's roots that have no rule, but that sync may generate again or --moved may name. If
// the directory has no rule at all and is not pruned, every stored section counts. A section that a present root continues is left out.
func (w *recordWriter) goneRoots() (names []string) {
	if len(w.consumers) == 0 {
		return nil
	}
	if names = w.consumers[0].GoneRoots; !w.consumers[0].HasRule() && !w.options.Pruned[w.dir] {
		names = slices.Collect(maps.Keys(w.old.Targets))
	}
	return except(names, func(name string) bool {
		return slices.ContainsFunc(w.consumers, func(c *Consumer) bool { return c.Listed && w.Now.continuedBy(c).section() == name })
	})
}

// ofGoneRoot returns the blocks for the section of a root that is gone, all marked as removed: the blocks of its old section, and the
// versions that it shared with its directory and that the directory's next blocks replace.
func (w *recordWriter) ofGoneRoot(name string, next tfversions.Blocks) tfversions.Blocks {
	own := w.old.Targets[name]
	blocks := slices.Concat(own, w.old.Blocks.Where(func(b tfversions.Block) bool {
		now := next.Of(b.Source).Versions()
		isInherited := b.IsCurrent() && hasVersions(b.Source) && len(own.Of(b.Source)) == 0
		isReplaced := len(now) > 0 && !slices.Contains(now, b.Version)
		return isInherited && isReplaced
	}))
	for i := range blocks {
		blocks[i].State, blocks[i].Rival = tfversions.Removed, ""
	}
	return blocks
}

// isIncomplete reports whether any consumer of the directory may need more than was chosen for it, as after an error in its configuration.
func (w *recordWriter) isIncomplete() bool {
	return slices.ContainsFunc(w.consumers, w.Versions.IsIncomplete)
}

// hasIncompleteUnit reports whether a stack file in the directory generates a unit that this run could not lock in full.
func (w *recordWriter) hasIncompleteUnit() bool {
	return slices.ContainsFunc(w.Consumers, func(c *Consumer) bool {
		return c.hasConfig() && c.Unit != nil && c.Unit.Stack != "" && path.Dir(c.Unit.Stack) == w.dir && w.Versions.IsIncomplete(c)
	})
}

// chosen returns a block for each version chosen for a consumer, and for each of its resolved calls outside registries. It returns nil for
// an invalid consumer, and for a root that uses the versions of its directory.
func (w *recordWriter) chosen(c *Consumer) (blocks tfversions.Blocks) {
	if !c.IsValid() || c.follows() {
		return nil
	}
	for _, use := range w.Versions[c] {
		if use.Version != "" {
			blocks = append(blocks, tfversions.Block{Kind: use.Kind, Source: use.Source, Version: use.Version, Calls: only(use.Call.Site)})
		}
	}
	for _, call := range c.resolvedCalls() {
		if name := call.Found.Package; call.Found.Version == "" {
			b := tfversions.Block{Kind: Module, Source: module.WithoutCommit(name), Version: w.commits[name], Calls: only(call.Site)}
			blocks = append(blocks, w.withLocalCalls(b))
		}
	}
	return blocks
}

// withLocalCalls adds the sites of the directory's local module calls to the block of a Git ref that may move. With those sites,
// State.losesLocalCopy later notices a call that switches from a local copy to the ref. A shared module gets no sites, because it has
// applied nothing.
func (w *recordWriter) withLocalCalls(b tfversions.Block) tfversions.Block {
	if b.Version != "" && !hasVersions(b.Source) && len(w.consumers) > 0 && !slices.ContainsFunc(w.consumers, (*Consumer).FollowsCallers) {
		b.LocalCalls = w.consumers[0].localSites()
	}
	return b
}

// withLeftovers returns the chosen blocks, and the old blocks that stay because no chosen block replaces them. While a part of the
// directory is unknown, those old blocks stay unchanged. Otherwise a version that may return (see mayReturn) stays marked as removed, and
// the rest are dropped.
func (w *recordWriter) withLeftovers(chosen, old tfversions.Blocks) tfversions.Blocks {
	all := slices.Clone(chosen)
	for _, b := range old {
		now := chosen.Of(b.Source)
		b.Calls = except(b.Calls, func(site string) bool {
			return slices.ContainsFunc(now, func(other tfversions.Block) bool { return other.Names(site) })
		})
		switch hasOwnCall := slices.ContainsFunc(b.Calls, isBlockSite); {
		case len(now) > 0 && (len(b.Calls) == 0 || !hasVersions(b.Source)), slices.Contains(now.Versions(), b.Version) && !w.isIncomplete():
		case w.isIncomplete() && (b.State != tfversions.Kept || len(now) == 0):
			all = append(all, b)
		case w.mayBeMoved && w.mayReturn(b) && len(now) == 0:
			all = append(all, b)
		case !hasVersions(b.Source): // dropped: before it calls the branch again, the directory may apply newer code from a tag or a copy
		case w.mayReturn(b) && (len(now) == 0 || hasOwnCall):
			b.State, b.Rival = tfversions.Removed, ""
			all = append(all, b)
		}
	}
	return all.Normal()
}

// isBlockSite reports whether a site names a module block, and is not the constraint of a nested call.
func isBlockSite(site string) bool { return strings.HasPrefix(path.Base(site), "module.") }

// mayReturn reports whether a block that nothing requires stays in the record, marked as removed, so that a restored call gets its version
// back. Such a block lasts until --prune or the directory's next upgrade.
//
// A provider's block stays in this way only for a unit that its stack file has stopped generating. Other directories keep their providers
// for the state instead.
func (w *recordWriter) mayReturn(b tfversions.Block) bool {
	isUpgraded := func(c *Consumer) bool {
		return w.Upgrade.names(b.Source) && w.Upgrade.Selects(c) || len(w.Versions[c].upgraded()) > 0
	}
	switch {
	case b.Version == "", b.State == tfversions.Kept, w.options.Pruned[w.dir]:
		return false
	case len(w.consumers) > 0:
		return b.Kind == Module && !slices.ContainsFunc(w.consumers, (*Consumer).FollowsCallers) && !slices.ContainsFunc(w.consumers, isUpgraded)
	case w.Gone[w.dir]:
		return w.old.Role == tfversions.GeneratedUnit && !w.IsDeleted(w.dir) && !isUpgraded(&Consumer{Dir: w.dir})
	}
	// A unit that requires nothing has no consumer. If other units include its file, it is missing from w.Units too.
	return b.Kind == Module && (w.Units[w.dir] || !b.IsCurrent()) && !isUpgraded(&Consumer{Dir: w.dir})
}

// OutdatedRecords returns the directories for which the check fails: a requirement does not find its version, or a block is neither
// required nor kept. Other differences from the next Book pass, such as a removed block or the name of a deleted call.
func (p *Plan) OutdatedRecords(next tfversions.Book) []string {
	var dirs []string
	for dir, r := range next {
		old := cmp.Or(p.Now.Book[dir], &tfversions.Record{})
		isOutdated := r.IsUnlocked && !old.IsUnlocked || differ(old.Blocks, r.Blocks) || differ(old.Unit, r.Unit)
		for name := range old.Targets { // Terraform would get the versions of a stale section, even if no root explains it
			isOutdated = isOutdated || differ(old.Targets[name], r.Targets[name])
		}
		for name := range r.Targets {
			isOutdated = isOutdated || differ(old.Targets[name], r.Targets[name])
		}
		if isOutdated {
			dirs = append(dirs, dir)
		}
	}
	for dir, old := range p.Now.Book {
		isLeftOver := old.Role != tfversions.GeneratedUnit && p.Gone[dir] // the directory or its only caller may not be committed
		if next[dir] == nil && !isLeftOver && differ(old.Parts(), nil) {
			dirs = append(dirs, dir)
		}
	}
	for _, c := range filter(except(p.Consumers, (*Consumer).follows), (*Consumer).IsRecorded) {
		if slices.ContainsFunc(p.Versions[c], func(use Use) bool { return !p.Now.finds(c, use) }) {
			dirs = append(dirs, c.LockDir())
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(dirs)))
}

// finds reports whether a plain lookup in the stored record, as with_mirror makes it, gives a use exactly its chosen version. It is true
// for a use without a version.
func (s *State) finds(c *Consumer, use Use) bool {
	found := s.blocksOf(c, use).Find(use.Source, use.Call.Site, use.joint.Allows)
	return use.Version == "" || len(found) == 1 && found[0].IsCurrent() && found[0].Version == use.Version
}

// differ reports whether next requires or keeps a version that has no current block in stored, or stored requires a version that next does
// not require. Removed blocks are ignored.
func differ(stored, next tfversions.Blocks) bool {
	lacks := func(all tfversions.Blocks, limit tfversions.State) func(tfversions.Block) bool {
		return func(b tfversions.Block) bool {
			return b.State <= limit && !slices.ContainsFunc(all, func(other tfversions.Block) bool {
				return other.Source == b.Source && other.Version == b.Version && other.State <= limit
			})
		}
	}
	return slices.ContainsFunc(next, lacks(stored, tfversions.Kept)) || slices.ContainsFunc(stored, lacks(next, tfversions.Required))
}

// FitsFormerLock reports whether a mirror_json in the former format already gives every directory its chosen versions and commits. Such a
// file passes the check without being migrated.
func (p *Plan) FitsFormerLock() bool {
	mirrored := versionsOf(p.survey.entries)
	for _, c := range filter(p.Consumers, (*Consumer).IsValid) {
		isExempt := c.hasCallers || !c.Directory().Gathered || c.Listed // that format need not name such a directory
		for _, use := range filter(p.Versions[c], func(use Use) bool { return use.Version != "" }) {
			isKnown := use.Version == use.Old && (use.origin != LockFile || p.Now.has(c, use.Source)) || use.Old == "" && isExempt
			if !isKnown && !use.isOverridden || !mirrored.has(use.Source, use.Version) {
				return false
			}
		}
		for _, call := range c.Config.Calls {
			source := sourceOf(sourceQuestion{call.Source, p.Now.Tool}).Package
			if call.Found == nil || hasVersions(source) || !c.IsRecorded() {
				continue
			}
			if !p.Now.has(c, source) && !c.hasCallers || isChange(p.Now.commitOf(c, source), p.commits[call.Found.Package]) {
				return false
			}
		}
	}
	return !slices.ContainsFunc(p.Retention.OfUnitLocks(), func(k StateProvider) bool { return !mirrored.has(k.Source, k.Version) })
}

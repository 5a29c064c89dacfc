package pin

import (
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// A block stands for all calls that share its version. If prod has net 1.1.0, and then also 1.0.0, the blocks do not say whether a call is
// new or has been downgraded. What the call said before does: the baseline's commit has the former module block, and its facts have the
// calls inside the former version of a remote module. This file only serves reports, and selects nothing.

// callHistory finds what the calls of a consumer had in a baseline.
type callHistory struct {
	from, to *State
	consumer *Consumer
}

// mayHideEdit reports whether the blocks alone may not show an edit of a call: the directory's record has changed, and has several versions
// or refs of the call's module, before or after the run.
func (h callHistory) mayHideEdit(call config.RemoteCall) bool {
	dir := h.consumer.LockDir()
	return len(h.blocks(h.from, call))+len(h.blocks(h.to, call)) > 2 && !h.from.Book[dir].Parts().Equal(h.to.Book[dir].Parts())
}

// leftBlock returns the baseline's block that a call had before its source or constraint was edited. ok is false if the call is unedited,
// if its former block is unknown, or if the blocks cannot hide an edit anyway.
func (h callHistory) leftBlock(call config.RemoteCall) (b tfversions.Block, ok bool) {
	if !h.mayHideEdit(call) {
		return b, false
	}
	if former, ok := h.formerArguments(call); ok && !isSameCall(former, argumentsOf(call)) {
		return h.blockFor(call, former)
	}
	return b, false
}

// leftVersions returns the versions that the edited calls at the site of a module's use had in the baseline. uses are all uses of the
// consumer.
func (h callHistory) leftVersions(use Use, uses Uses) (versions []string) {
	if use.Kind != Module || !h.mayHideEdit(use.Call) { // searching the uses for each use would make every lock quadratic
		return nil
	}
	for _, other := range filter(uses.of(use.Source), func(other Use) bool { return siteOf(other.Call) == siteOf(use.Call) }) {
		if b, ok := h.leftBlock(other.Call); ok {
			versions = append(versions, b.Version)
		}
	}
	return versions
}

// blocks returns the current blocks that the consumer has in s for the module of a call, with all its versions or refs.
func (h callHistory) blocks(s *State, call config.RemoteCall) tfversions.Blocks {
	source := h.sourceOf(call.Source).Package
	all := s.Book[h.consumer.LockDir()].All()
	if hasVersions(source) {
		all = s.Book[h.consumer.LockDir()].OfTarget(h.consumer.section(), source)
	}
	return all.Where(func(b tfversions.Block) bool { return b.IsCurrent() && b.Repository() == withoutQuery(source) })
}

// blockFor returns the baseline's block that a call would get if it had the source and constraint of m. ok is false unless exactly one
// block fits.
func (h callHistory) blockFor(call config.RemoteCall, m fact.Module) (b tfversions.Block, ok bool) {
	source, site := h.sourceOf(m.Source).Package, call.Site
	if !isBlockSite(site) {
		site = config.UnitSite(m.Version)
	}
	allows := func(version string) bool {
		return !hasVersions(source) || ParseModule(m.Source, m.Version, h.from.Tool).Allows(version)
	}
	return soleBlock(h.blocks(h.from, call).Find(source, site, allows))
}

// formerArguments returns the source and constraint that a call had in the baseline: in the committed file, or for a nested call in the
// facts of its parent's former version. ok is false if they are unknown, or if the blocks show that no edit of the call is pending.
func (h callHistory) formerArguments(call config.RemoteCall) (m fact.Module, ok bool) {
	if call.IsNested {
		return h.formerNestedCall(call)
	}
	had, has := h.blocks(h.from, call), h.blocks(h.to, call)
	if len(had) == 0 { // no former block can match, so a first lock need not start Git for each directory
		return m, false
	}
	start := strings.LastIndex("."+call.Address, ".module.")
	if _, isNamed := h.namedBlock(call); isNamed || start < 0 || had.Equal(has) || h.from.ReadCommitted == nil {
		return m, false
	}
	file := path.Join(h.to.MirrorDir, call.File)
	text := h.from.ReadCommitted(path.Join(h.from.Moves.Former(path.Dir(file)), path.Base(file)))
	if m, ok = config.LiteralCall(text, file, strings.TrimPrefix(call.Address[start:], "module.")); !ok {
		return m, false
	}
	// The working tree may have locked the edit since the last commit. The directory then neither gains nor loses a version of this call.
	before, _ := h.blockFor(call, m)
	isPresent := func(b tfversions.Block) bool {
		return b.Source == h.sourceOf(call.Source).Package && (!hasVersions(b.Source) || b.Version == call.Found.Version)
	}
	isFormer := func(b tfversions.Block) bool { return b.Source == before.Source && b.Version == before.Version }
	return m, !slices.ContainsFunc(had, isPresent) || !slices.ContainsFunc(has, isFormer)
}

// formerNestedCall returns the source and constraint that a nested call had in the former version of its parent module. Facts do not name
// calls, so an edit is recognized only if the parent loses exactly one call of the module, and gains exactly one.
func (h callHistory) formerNestedCall(call config.RemoteCall) (m fact.Module, ok bool) {
	parent, ok := h.formerBlock(*call.Parent)
	if !ok {
		return m, false
	}
	name := parent.Source
	if hasVersions(name) {
		name += "/" + parent.Version
	} else if parent.Version != "" && parent.Version != revisionOf(h.from.Facts, name) {
		name = module.AtCommit(name, parent.Version)
	}
	former, _, _ := h.from.Facts.ModuleCalls(name, h.sourceOf(call.Parent.Source).Subdir, h.from.Tool) // locking reports a malformed fact
	isIn := func(all []fact.Module, m fact.Module) bool {
		return slices.ContainsFunc(all, func(other fact.Module) bool { return isSameCall(m, other) })
	}
	if isIn(former.Modules, argumentsOf(call)) {
		return argumentsOf(call), true
	}
	onlyIn := func(one, other []fact.Module) []fact.Module {
		return filter(one, func(m fact.Module) bool {
			a, b := h.sourceOf(m.Source), h.sourceOf(call.Source)
			return withoutQuery(a.Package) == withoutQuery(b.Package) && a.Subdir == b.Subdir && !isIn(other, m)
		})
	}
	lost, gained := onlyIn(former.Modules, call.Parent.Found.Modules), onlyIn(call.Parent.Found.Modules, former.Modules)
	if len(lost) != 1 || len(gained) != 1 {
		return m, false
	}
	return lost[0], true
}

// formerBlock returns the baseline's block of a call, whether or not the call was edited. It returns false unless exactly one block fits.
func (h callHistory) formerBlock(call config.RemoteCall) (tfversions.Block, bool) {
	if had := h.blocks(h.from, call); len(had) == 1 && len(h.blocks(h.to, call)) == 1 {
		return soleBlock(had)
	}
	if b, ok := h.namedBlock(call); ok {
		return b, true
	}
	if former, ok := h.formerArguments(call); ok {
		return h.blockFor(call, former)
	}
	return h.blockFor(call, argumentsOf(call))
}

// namedBlock returns the baseline's block of a registry module whose Calls has the site of a call, such as module.net. It returns false
// unless there is exactly one.
func (h callHistory) namedBlock(call config.RemoteCall) (tfversions.Block, bool) {
	isNamed := func(b tfversions.Block) bool {
		return hasVersions(b.Source) && isBlockSite(call.Site) && b.Names(call.Site)
	}
	return soleBlock(h.blocks(h.from, call).Where(isNamed))
}

func (h callHistory) sourceOf(text string) module.Source {
	return sourceOf(sourceQuestion{text, h.from.Tool})
}

// soleBlock returns the only block of a list. ok is false for any other length, and if a merge conflict leaves the block's version open.
func soleBlock(all tfversions.Blocks) (b tfversions.Block, ok bool) {
	if len(all) != 1 || all[0].Rival != "" {
		return b, false
	}
	return all[0], true
}

func argumentsOf(call config.RemoteCall) fact.Module {
	return fact.Module{Source: call.Source, Version: call.Version}
}

func isSameCall(a, b fact.Module) bool { return a.Source == b.Source && a.Version == b.Version }

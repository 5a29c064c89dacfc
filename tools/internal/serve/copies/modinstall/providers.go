package modinstall

import (
	"cmp"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/former"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/checkout/selection"
)

// ProviderNeed is a provider for which a directory needs a version.
type ProviderNeed struct {
	pin.Requirement
	IsRequired bool     // by the configuration; otherwise the state may need it
	TestDir    string   // the -test-directory, which locking takes for a directory of its own
	Modules    []string // the directories of the local modules, relative to the working directory
}

// Provider returns the factors that the locked versions contribute to selecting a provider's version: Locked, Matching, Listed, HasBlock
// and LacksBlock. The caller adds the mirrored and the present versions. If the directory has no locked version, that of its
// -test-directory is used. An invalid locked.tfversions gives no version and no error; see Check. Only allowed versions are included. A
// hand-written entry counts as locked only for a provider that the configuration requires, in a directory of the checkout.
func (l *Locked) Provider(n ProviderNeed) selection.Factors {
	r := n.Requirement
	factors := selection.Factors{Required: r}
	var entries, listed []pin.Entry
	for _, e := range l.mirror.Selected {
		if e.Source != r.Source || !r.Allows(e.Version) {
			continue
		}
		entry := e.Entry()
		entries = append(entries, entry)
		if e.IsListed {
			listed = append(listed, entry)
			factors.Listed = append(factors.Listed, e.Version)
		}
		if e.Constraint == r.Constraint {
			factors.Matching = e.Version
		}
	}
	var byHand string
	if n.IsRequired && l.place.Name != "" {
		byHand = l.byHand(r, entries, listed)
	}
	factors.Locked, factors.HasBlock = l.ofRoots(n, l.dir, byHand)
	if len(factors.Locked) == 0 && n.TestDir != "" && l.dir != "" {
		factors.Locked, factors.HasBlock = l.ofRoots(n, path.Join(l.dir, n.TestDir), "")
	}
	factors.LacksBlock = n.IsRequired && len(factors.Locked) == 0 && len(entries) > 0 && len(listed) == 0 && l.mirror.MirrorJSON != ""
	return factors
}

// ExpectProvider returns the factors of a provider without a block, with Matching set to the version that the lock target would give it;
// see expect.
func (l *Locked) ExpectProvider(f selection.Factors) (selection.Factors, error) {
	return l.expect(f, l.dir, func(record *tfversions.Record) tfversions.Blocks { return l.providerIn(record, "", f.Required) })
}

// IsJoiningWith reports whether the directory has never been locked, and the lock target would keep this version of a provider from its
// .terraform.lock.hcl.
func (l *Locked) IsJoiningWith(source, version string) bool {
	return l.isJoining() && l.Records.WouldKeep(l.dir, source, version)
}

// isJoining reports whether the directory has no record, in a workspace that has a mirror_json and so locks directories.
func (l *Locked) isJoining() bool { return l.mirror.MirrorJSON != "" && l.record() == nil }

// HasProviders reports whether the directory's record has a block for any provider. That of a new or excluded directory has none.
func (l *Locked) HasProviders() bool {
	return slices.ContainsFunc(l.record().Parts(), func(b tfversions.Block) bool { return b.Kind == fact.OfProvider })
}

// StateProviders returns the sources of the providers that the directory's record keeps only for its state.
func (l *Locked) StateProviders() (sources []string) {
	for _, b := range l.record().Parts() {
		if b.State == tfversions.Kept {
			sources = append(sources, b.Source)
		}
	}
	return sources
}

// byHand returns the version that a hand-written entry gives the requirement r, or "". Such entries are meant for the directories that the
// lock target cannot read. entries are all entries that r allows, and listed the hand-written ones among them. Without a mirror_json, all
// are hand-written. With one, a single listed entry is used even if pin.Choose selects none.
func (l *Locked) byHand(r pin.Requirement, entries, listed []pin.Entry) string {
	if l.mirror.MirrorJSON == "" {
		listed = entries
	}
	version, _ := pin.Choose(r, pin.Candidates{Entries: listed})
	if len(listed) == 1 && l.mirror.MirrorJSON != "" {
		return cmp.Or(version, listed[0].Version)
	}
	return version
}

// ofRoots returns the distinct, allowed versions of a provider that the directory's root targets use, or that the directory itself uses if
// it has no such target. For each, the block in the record of dir comes first, then the target's own list, and then byHand. With a
// providers.json of the former format, the list comes first. hasBlock says that some version is from locked.tfversions. The versions are
// sorted as text. An invalid record counts as one without blocks.
func (l *Locked) ofRoots(n ProviderNeed, dir, byHand string) (versions []string, hasBlock bool) {
	need := former.Need{Requirement: n.Requirement, WithUnit: true}
	for _, module := range n.Modules {
		need.Homes = append(need.Homes, path.Join(dir, module))
	}
	record, _ := l.Records.Of(dir, need)
	for label, lists := range l.rootsOrSelf() {
		listed, _ := lists.Versions(n.Requirement, l.tool)
		ofBlock := n.Newest(l.providerIn(record, label, n.Requirement).Versions())
		isRecorded := ofBlock != "" && !l.Records.IsFormer()
		if isRecorded || n.Newest(listed) == "" {
			listed = []string{cmp.Or(ofBlock, byHand)}
		}
		hasBlock = hasBlock || isRecorded
		versions = append(versions, listed...)
	}
	versions = slices.DeleteFunc(versions, func(version string) bool { return !n.Allows(version) })
	return slices.Compact(slices.Sorted(slices.Values(versions))), hasBlock
}

// providerIn returns the block of record that has an allowed version of a provider for the root target label, or for the directory if label
// is "". In a unit's copy, it returns the unit's block instead. It also falls back on that block, because a unit without a source may run
// in its own directory, like the module there. The result is empty if there is no such block.
func (l *Locked) providerIn(record *tfversions.Record, label string, r pin.Requirement) tfversions.Blocks {
	own := record.OfTarget(tfversions.TargetName(l.dir, label), r.Source).Find(r.Source, "", r.Allows)
	if len(own) > 0 && l.place.Unit == "" {
		return own
	}
	return record.OfUnit(r.Source, r.Allows).Find(r.Source, "", r.Allows)
}

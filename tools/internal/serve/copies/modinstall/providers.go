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

// ProviderNeed is a provider that a directory asks about.
type ProviderNeed struct {
	pin.Requirement
	IsRequired bool     // by the configuration; otherwise the state may need it
	TestDir    string   // the -test-directory, which locking takes for a directory of its own
	Modules    []string // the directories of the local modules, relative to the working directory
}

// Provider returns what the lock says about a provider of the directory. An invalid file says nothing; see Check.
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

// ExpectProvider returns the factors of a provider without a block, with the version that the next lock would give it.
func (l *Locked) ExpectProvider(f selection.Factors) (selection.Factors, error) {
	return l.expect(f, l.dir, func(record *tfversions.Record) tfversions.Blocks { return l.providerIn(record, "", f.Required) })
}

// IsJoiningWith reports whether the directory has never been locked, and its first lock would keep a version from its .terraform.lock.hcl.
func (l *Locked) IsJoiningWith(source, version string) bool {
	return l.isJoining() && l.Records.WouldKeep(l.dir, source, version)
}

// isJoining reports whether the directory has never been locked, in a workspace that locks directories.
func (l *Locked) isJoining() bool { return l.mirror.MirrorJSON != "" && l.record() == nil }

// HasProviders reports whether the directory has locked any provider. A new or an excluded directory has not.
func (l *Locked) HasProviders() bool {
	return slices.ContainsFunc(l.record().Parts(), func(b tfversions.Block) bool { return b.Kind == fact.OfProvider })
}

// StateProviders returns the sources that the lock keeps for the state of the directory.
func (l *Locked) StateProviders() (sources []string) {
	for _, b := range l.record().Parts() {
		if b.State == tfversions.Kept {
			sources = append(sources, b.Source)
		}
	}
	return sources
}

// byHand returns the version that the user has listed for the directories that locking cannot read. Without mirror_json that is all of
// them.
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

// ofRoots returns the distinct versions that the roots of the directory use, or else its own. hasBlock says that locked.tfversions has one.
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

// providerIn returns the allowed block of a provider. A unit without a source may run in its own directory, like the module there.
func (l *Locked) providerIn(record *tfversions.Record, label string, r pin.Requirement) tfversions.Blocks {
	own := record.OfTarget(tfversions.TargetName(l.dir, label), r.Source).Find(r.Source, "", r.Allows)
	if len(own) > 0 && l.place.Unit == "" {
		return own
	}
	return record.OfUnit(r.Source, r.Allows).Find(r.Source, "", r.Allows)
}

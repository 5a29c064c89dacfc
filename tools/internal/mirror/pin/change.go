package pin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Cause says why a version has changed.
type Cause string

// The values of Cause.
const (
	ByUpgrade    Cause = "upgrade"    // requested; since a base revision, any rise that nothing forced
	ByConstraint Cause = "constraint" // it excludes the old version
	ByMerge      Cause = "merge"
	ByLockFile   Cause = "lock_file" // .terraform.lock.hcl has the new version
	ByMirror     Cause = "mirror"    // it has no entry for the old version any more
	ByDowngrade  Cause = "downgrade" // since a base revision, and nothing forced it
)

// Change is a version of a target, or of a hand-written entry, that differs from the one before.
type Change struct {
	Root   string `json:"root"` // a label, a directory, or MODULE.bazel for an entry
	Kind   Kind   `json:"kind"`
	Source string `json:"source"`
	Old    string `json:"old"`
	New    string `json:"new"`
	Cause  Cause  `json:"cause"`

	entry string // the constraint of a hand-written entry
}

// EntryRoot is the Root of a hand-written entry.
const EntryRoot = "MODULE.bazel"

// Line describes the change for people.
func (c Change) Line(tool provider.Tool) string {
	cause := strings.ReplaceAll(string(c.Cause), "_", " ")
	name := strings.TrimSuffix(Short(c.Source, tool)+":"+c.entry, ":")
	return printable.Line(fmt.Sprintf("%s: %s: %s → %s (%s)", c.Root, name, c.Old, c.New, cause))
}

type changes []Change

func (all *changes) add(root string, r Requirement, old, now string, cause Cause) {
	if !isChange(old, now) {
		return
	}
	change := Change{Root: root, Kind: r.Kind, Source: r.Source, Old: old, New: now, Cause: cause}
	if root == EntryRoot && r.exact() == "" {
		change.entry = r.Constraint
	}
	*all = append(*all, change)
}

func (all changes) sorted() []Change {
	slices.SortFunc(all, func(a, b Change) int {
		return cmp.Or(cmp.Compare(a.Root, b.Root), cmp.Compare(a.Source, b.Source), cmp.Compare(a.Old, b.Old), cmp.Compare(a.New, b.New))
	})
	return slices.Compact(all)
}

// Changes returns what the run changes. Hand-written entries are compared between head, the last commit, and the facts that the run has
// recorded. Both may be nil.
func (p *Plan) Changes(head *State, recorded fact.Facts) []Change {
	all := changes{}
	for _, t := range filter(p.Targets, (*Target).IsReported) {
		if t.Kept {
			continue
		}
		for _, use := range p.Versions[t].effective() {
			all.add(t.Name(), use.Requirement, use.Old, use.Version, use.Cause)
			if p.Merge.isInProgress() { // a list has the versions of both sides
				continue
			}
			for _, old := range p.Now.unassigned(t, use, p.Versions[t].of(use.Source)) {
				all.add(t.Name(), use.Requirement, old, use.Version, ByMirror)
			}
		}
	}
	facts := maps.Clone(p.answers.Facts)
	maps.Copy(facts, recorded)
	entries := EntriesOf(p.Manifest, facts)
	for _, e := range p.handWritten(entries) {
		old, cause := p.entryChange(e, entries, head)
		all.add(EntryRoot, e.Requirement, old, e.Version, cause)
	}
	return all.sorted()
}

// entryChange returns the version that a hand-written entry had, and the cause if it has another now. The extension selects
// for an entry that the lockfile lacks before the run starts, so only the last commit tells what that entry had.
func (p *Plan) entryChange(e Entry, entries []Entry, head *State) (old string, cause Cause) {
	if old = e.Selected(p.Now.Facts); old != e.Version {
		if p.Upgrade.names(e.Source) {
			return old, ByUpgrade
		}
		return old, ByMerge
	}
	if head == nil || head.locked.has(e.Source, e.Selected(head.Facts)) {
		return old, ""
	}
	old = highest(head.selected(e.Requirement, entries))
	if p.Merge.isInProgress() {
		return old, ByMerge
	}
	return old, ByConstraint
}

// ChangesSince compares the chosen versions with those of a revision.
func (p *Plan) ChangesSince(base *State) []Change {
	all := changes{}
	for _, t := range filter(p.Targets, (*Target).IsReported) {
		for _, use := range p.Versions[t].effective() {
			old := base.versionOf(t, use, p.Now)
			cause := judge(use.Requirement, old, use.Version)
			if cause == ByDowngrade && p.mirrorForces(t, use, old) {
				cause = ByMirror
			} else if cause == ByDowngrade && t.isPlainUnit() && use.origin == LockFile {
				cause = ByLockFile
			}
			all.add(t.Name(), use.Requirement, old, use.Version, cause)
		}
	}
	entries := EntriesOf(p.Manifest, p.Now.Facts)
	for _, e := range p.handWritten(entries) {
		old := highest(base.selected(e.Requirement, entries))
		all.add(EntryRoot, e.Requirement, old, e.Version, judge(e.Requirement, old, e.Version))
	}
	return all.sorted()
}

// versionOf returns the version that a use had in a revision.
func (s *State) versionOf(t *Target, use Use, now *State) string {
	had := s.pinned(t, use)
	if len(had) == 0 && t.Module != nil {
		had = s.ofGoneRoots(use, now)
	}
	locked := s.lockFile(t, use)
	return cmp.Or(use.Newest(locked), s.formerVersion(t, use, had), highest(locked))
}

// ofGoneRoots returns the lowest version that a root which is gone had, and no new root has. Any new root may continue that one, and a
// rename must not hide a downgrade.
func (s *State) ofGoneRoots(use Use, now *State) []string {
	onlyIn := func(one, other *State) (versions []string) {
		for label, lists := range one.Lists {
			if _, isInBoth := other.Lists[label]; !isInBoth && lists.IsRoot {
				listed, _ := lists.Versions(use.Requirement, s.Tool)
				versions = append(versions, listed...)
			}
		}
		return versions
	}
	lost := without(onlyIn(s, now), onlyIn(now, s))
	slices.SortFunc(lost, compareVersions)
	return lost[:min(1, len(lost))]
}

// mirrorForces reports whether a target has no say in losing a version.
func (p *Plan) mirrorForces(t *Target, use Use, old string) bool {
	if use.isLikeCallers { // a library has no state, and a downgrade of its callers is reported for them
		return true
	}
	if !p.HandWritten {
		return t.isCovered()
	}
	return !slices.ContainsFunc(entriesFor(use.Source, p.entries), func(e Entry) bool { return e.Allows(old) })
}

func judge(r Requirement, old, now string) Cause {
	switch {
	case !r.Allows(old):
		return ByConstraint
	case compareVersions(now, old) < 0:
		return ByDowngrade
	}
	return ByUpgrade
}

// HasStaleLists reports whether the lists of any target have another version than it uses.
func (p *Plan) HasStaleLists() bool {
	return slices.ContainsFunc(p.Targets, func(t *Target) bool {
		return t.Listed && slices.ContainsFunc(p.Versions[t], func(use Use) bool {
			listed := p.Now.listed(t, use)
			return len(listed) > 0 && len(without(only(use.Version), listed)) > 0
		})
	})
}

// Missing returns the provider entries that the targets need and the mirror lacks.
func (p *Plan) Missing(retained []string) (missing []string) {
	for _, t := range filter(p.Targets, func(t *Target) bool { return t.IsGenerated }) {
		for _, use := range p.Versions[t] {
			if use.Kind == Provider && !p.canMirror(use.Source, use.Version) {
				missing = append(missing, strings.TrimSuffix(Short(use.Source, p.Now.Tool)+":"+cmp.Or(use.Version, use.Constraint), ":"))
			}
		}
	}
	for _, entry := range retained {
		if r := ParseProvider(entry, p.Now.Tool); !p.canMirror(r.Source, r.Constraint) {
			missing = append(missing, entry)
		}
	}
	slices.Sort(missing)
	return slices.Compact(missing)
}

func (p *Plan) canMirror(source, version string) bool {
	if p.HandWritten {
		return p.locked.has(source, version)
	}
	return version != ""
}

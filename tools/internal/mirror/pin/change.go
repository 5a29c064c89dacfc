package pin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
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

// oldVersion returns the version that a change is reported from.
func (p *Planner) oldVersion(t *Target, use Use, c Candidates) string {
	had := p.Now.pinned(t, use)
	if listed, _ := p.Now.Lists[t.Label].Versions(use.Requirement, p.Now.Tool); len(listed) == 0 && len(c.LockFile) > 0 {
		had = p.Now.lockFile(t, use)
	}
	if len(had) > 1 && p.Merge != nil {
		had = p.Merge.Ours.pinned(t, use)
	}
	return p.Now.formerVersion(t, use, had)
}

// formerVersion picks one of the versions that a target had. A call that is new beside another had none.
func (s *State) formerVersion(t *Target, use Use, had []string) string {
	if allowed := use.Newest(had); allowed != "" {
		return allowed
	}
	isNew := len(s.named(t, use)) == 0
	belongsToOtherCall := slices.ContainsFunc(t.Config.Calls, func(other config.RemoteCall) bool {
		return other.Source == use.Call.Source && other.Found != nil && slices.Contains(had, other.Found.Version)
	})
	if isNew && belongsToOtherCall {
		return ""
	}
	return highest(had)
}

func (p *Planner) cause(t *Target, use Use, origin Origin) Cause {
	followsUpgradedEntry := p.HandWritten && p.upgrades(t, use) && use.Version != use.Old
	switch {
	case origin == Requested, followsUpgradedEntry:
		return ByUpgrade
	case origin == LockFile && !slices.Contains(p.Now.lockFile(t, use), use.Version):
		return ByMerge
	case use.Old == "" || use.Old == use.Version:
		return ""
	case !use.Allows(use.Old):
		return ByConstraint
	case origin == LockFile:
		return ByLockFile
	case origin == Pinned && p.Merge != nil:
		return ByMerge
	}
	return ByMirror
}

type changes []Change

func (all *changes) add(root string, r Requirement, old, now string, cause Cause) {
	if old == "" || now == "" || old == now {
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

// Changes returns what the run changes. Entries must be those after locking.
func (p *Planner) Changes() []Change {
	all := changes{}
	for _, t := range p.Targets {
		if !t.IsReported() || t.Kept {
			continue
		}
		for _, use := range t.Uses {
			all.add(t.Name(), use.Requirement, use.Old, use.Version, use.Cause)
			for _, old := range p.unassigned(t, use) {
				all.add(t.Name(), use.Requirement, old, use.Version, ByMirror)
			}
		}
	}
	for _, e := range p.Entries {
		if p.isHandWritten(e) {
			old, cause := p.entryChange(e)
			all.add(EntryRoot, e.Requirement, old, e.Version, cause)
		}
	}
	return all.sorted()
}

// unassigned returns the listed versions of a module that a root loses because nothing told which of its calls had them.
func (p *Planner) unassigned(t *Target, use Use) []string {
	isUnknownCall := use.Kind == Module && len(p.Now.named(t, use)) == 0
	if !isUnknownCall || p.Merge.isInProgress() {
		return nil
	}
	listed, _ := p.Now.Lists[t.Label].Versions(use.Requirement, p.Now.Tool)
	calls := slices.DeleteFunc(slices.Clone(t.Uses), func(other Use) bool { return other.Source != use.Source })
	if len(calls) < len(listed) {
		return nil // a call was deleted
	}
	return slices.DeleteFunc(listed, func(version string) bool {
		isKnown := slices.ContainsFunc(calls, func(call Use) bool { return call.Version == version || call.Old == version })
		return isKnown || !use.Allows(version)
	})
}

// entryChange returns the version that a hand-written entry had, and the cause if it has another now. The extension selects
// for an entry that the lockfile lacks before the run starts, so only the last commit tells what that entry had.
func (p *Planner) entryChange(e Entry) (old string, cause Cause) {
	old = e.Selected(p.Now.Facts)
	switch {
	case old != e.Version && p.Upgrade.names(e.Source):
		return old, ByUpgrade
	case old != e.Version:
		return old, ByMerge
	case p.Head == nil || slices.Contains(p.Head.locked[e.Source], e.Selected(p.Head.Facts)):
		return old, ""
	case p.Merge.isInProgress():
		return highest(p.Head.selected(e.Requirement, p.Entries)), ByMerge
	}
	return highest(p.Head.selected(e.Requirement, p.Entries)), ByConstraint
}

// ChangesSince compares the chosen versions with those of a revision.
func (p *Planner) ChangesSince(base *State) []Change {
	all := changes{}
	for _, t := range p.Targets {
		for _, use := range t.Uses {
			had := base.pinned(t, use)
			if len(had) == 0 && t.Module != nil { // a renamed root must not hide a downgrade
				had = base.renamed(t, use, p.Now)
			}
			old := cmp.Or(use.Newest(base.lockFile(t, use)), base.formerVersion(t, use, had), highest(base.lockFile(t, use)))
			cause := judge(use.Requirement, old, use.Version)
			if cause == ByDowngrade && p.mirrorForces(t, use.Source, old) {
				cause = ByMirror
			}
			if t.IsReported() {
				all.add(t.Name(), use.Requirement, old, use.Version, cause)
			}
		}
	}
	for _, e := range p.Entries {
		if old := highest(base.selected(e.Requirement, p.Entries)); p.isHandWritten(e) {
			all.add(EntryRoot, e.Requirement, old, e.Version, judge(e.Requirement, old, e.Version))
		}
	}
	return all.sorted()
}

// renamed returns the lowest version among the rules of a root's package that are gone now.
func (s *State) renamed(t *Target, use Use, now *State) (versions []string) {
	for label, lists := range s.Lists {
		if _, exists := now.Lists[label]; !exists && packageOf(label) == packageOf(t.Label) {
			listed, _ := lists.Versions(use.Requirement, s.Tool)
			versions = append(versions, listed...)
		}
	}
	slices.SortFunc(versions, compareVersions)
	return versions[:min(1, len(versions))]
}

// mirrorForces reports whether a target has no say in losing a version.
func (p *Planner) mirrorForces(t *Target, source, old string) bool {
	if !p.HandWritten {
		return t.isCovered()
	}
	return !slices.ContainsFunc(p.Entries, func(e Entry) bool { return e.Source == source && e.Allows(old) })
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

// IsStale reports whether the lists of a target have another version than it uses.
func (p *Planner) IsStale(t *Target) bool {
	return t.Listed && slices.ContainsFunc(t.Uses, func(use Use) bool {
		listed, _ := p.Now.Lists[t.Label].Versions(use.Requirement, p.Now.Tool)
		return use.Version != "" && len(listed) > 0 && !slices.Contains(listed, use.Version)
	})
}

// Missing returns the provider entries that the targets need and the mirror lacks.
func (p *Planner) Missing(retained []string) (missing []string) {
	isMirrored := func(source, version string) bool {
		return version != "" && (!p.HandWritten || slices.Contains(p.workspace[source], version))
	}
	for _, t := range p.Targets {
		for _, use := range t.Uses {
			if t.IsGenerated && use.Kind == Provider && !isMirrored(use.Source, use.Version) {
				missing = append(missing, strings.TrimSuffix(Short(use.Source, p.Now.Tool)+":"+cmp.Or(use.Version, use.Constraint), ":"))
			}
		}
	}
	for _, entry := range retained {
		if r := ParseProvider(entry, p.Now.Tool); !isMirrored(r.Source, r.Constraint) {
			missing = append(missing, entry)
		}
	}
	slices.Sort(missing)
	return slices.Compact(missing)
}

package pin

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
)

// chooser gathers the situation of each use, and has it decided.
type chooser struct {
	Input
	catalog    *Catalog
	entries    []Entry           // of the manifest, after selectEntries
	selections map[string]string // that move hand-written entries
	locked     versionSets       // in the workspace
}

// choose completes a use. mirrored are the versions that other targets have.
func (c chooser) choose(t *Target, use Use, mirrored []string) Use {
	if t.follows() {
		return c.choose(t.Module, use, nil)
	}
	s := c.gather(t, use, mirrored)
	d := s.decide()
	use.Old = s.old
	use.Version = d.version
	use.Cause = d.cause
	use.origin = d.origin
	use.isOpen = d.isOpen
	if err := c.catalog.Failed[use.Source]; err != nil {
		use.IsNotFound = fact.KindOf(err) == fact.NotFound
	}
	return use
}

// gather describes the situation of a use. The directory of a root must have its Uses already.
func (c chooser) gather(t *Target, use Use, mirrored []string) situation {
	s := c.past(t, use)
	s.named = c.Upgrade.Sources[use.Source]
	s.workspace = c.locked[use.Source]
	s.published, s.isQueried = c.catalog.newest(use.Requirement)
	if c.catalog.Failed[use.Source] == nil {
		s.isUpgraded = c.upgrades(t, use)
	}
	switch {
	case use.Kind == Provider:
		s.shared = t.sharedDecision(use.Source)
		if t.isCovered() {
			s.ofCallers = mirrored
		}
		if c.HandWritten {
			s.handWritten = &handWrittenMirror{entries: c.entries, ignoresPins: t.servesUnlisted(), writesLock: t.Directory().Lock.IsWritten}
		}
	case c.HandWritten: // a call has the version of its entry, and no other
		s.pinned = only(c.selected(use.Requirement))
		s.inherited = nil
		s.workspace = nil
	}
	return s
}

// selected returns the version of the entry for a call of a module.
func (c chooser) selected(r Requirement) string {
	if i := slices.IndexFunc(c.entries, func(e Entry) bool { return e.Requirement == r }); i >= 0 {
		return c.entries[i].Version
	}
	return r.Selected(c.catalog.Facts)
}

// upgrades reports whether --upgrade asks for a use, and it can move.
func (in Input) upgrades(t *Target, use Use) bool {
	if !in.Upgrade.moves(t, use) {
		return false
	}
	followsEntry := in.HandWritten && use.Kind == Module
	return followsEntry || !t.keeps(use.Requirement, in.Now.Tool)
}

// past returns a situation with the versions that a target has had.
func (in Input) past(t *Target, use Use) situation {
	s := situation{Requirement: use.Requirement, pinned: in.pinned(t, use), isInMerge: in.Merge != nil}
	if len(s.pinned) == 0 {
		s.inherited = in.inherited(t, use)
	}
	if t.Directory().isBound() {
		s.inFile = in.Now.Locks[t.Dir][use.Source]
		s.lockFile = in.Merge.recover(t, use, only(s.inFile), (*State).lockFile)
	} else {
		s.untracked = in.Now.lockFile(t, use)
	}
	s.old = in.oldVersion(t, use, len(s.lockFile) > 0)
	s.isInDoubt = in.Now.recollect(t, use).isInDoubt()
	return s
}

func (in Input) pinned(t *Target, use Use) []string {
	return in.Merge.recover(t, use, in.Now.pinned(t, use), (*State).pinned)
}

// inherited returns the pins of the roots of a target's module, or else the module's own. A root without a rule passes nothing on:
// mirror_json has a pin only for one that differs from the others.
func (in Input) inherited(t *Target, use Use) (versions []string) {
	for _, root := range filter(t.Directory().Roots, in.Now.hasRule) {
		versions = append(versions, in.pinned(root, use)...)
	}
	if len(versions) > 0 {
		return versions
	}
	return in.pinned(t.Directory(), use)
}

// oldVersion returns the version that a change is reported from.
func (in Input) oldVersion(t *Target, use Use, isLocked bool) string {
	if lost := in.Now.recollect(t, use).old(); lost != "" {
		return lost
	}
	had := in.Now.pinned(t, use)
	if isLocked && len(in.Now.listed(t, use)) == 0 {
		had = in.Now.lockFile(t, use)
	}
	if isConflict := len(had) > 1; isConflict && in.Merge != nil {
		had = in.Merge.Ours.pinned(t, use)
	}
	return in.Now.formerVersion(t, use, had)
}

// sharedDecision returns the choice of a root's directory for a provider, if a lock file binds the root to it.
func (t *Target) sharedDecision(source string) decision {
	if t.Module == nil || !t.Module.sharesLock() {
		return decision{}
	}
	use := t.Module.Find(source, "")
	return decision{version: use.Version, cause: use.Cause}
}

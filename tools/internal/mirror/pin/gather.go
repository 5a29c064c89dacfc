package pin

import "rules_tf_mirror/tools/internal/format/fact"

// choose completes a use. mirrored are the versions that other targets have. isOpen says that the choice depends on a version list
// that has not been requested yet.
func (p *Planner) choose(t *Target, use Use, mirrored []string) (chosen Use, isOpen bool) {
	if t.follows() {
		return p.choose(t.Module, use, nil)
	}
	s := p.gather(t, use, mirrored)
	d := s.decide()
	use.Old = s.old
	use.Version = d.version
	use.Cause = d.cause
	use.origin = d.origin
	if err := p.failed[use.Source]; err != nil {
		use.IsNotFound = fact.KindOf(err) == fact.NotFound
	}
	return use, d.isOpen
}

// gather describes the situation of a use. The directory of a root must have its Uses already.
func (p *Planner) gather(t *Target, use Use, mirrored []string) situation {
	s := situation{
		Requirement: use.Requirement, pinned: p.pinned(t, use), isInMerge: p.Merge != nil,
		isUpgraded: p.upgrades(t, use), named: p.Upgrade.Sources[use.Source], workspace: p.workspace[use.Source],
	}
	if len(s.pinned) == 0 {
		s.inherited = p.inherited(t, use)
	}
	if t.directory().isBound() {
		s.inFile = p.Now.Locks[t.Dir][use.Source]
		s.lockFile = p.Merge.recover(t, use, only(s.inFile), (*State).lockFile)
	} else {
		s.untracked = p.Now.lockFile(t, use)
	}
	s.old = p.oldVersion(t, use, len(s.lockFile) > 0)
	if use.Kind == Provider {
		s.shared = t.sharedDecision(use.Source)
		if t.isCovered() {
			s.ofCallers = mirrored
		}
	}
	s.isQueried = true
	if p.failed[use.Source] == nil {
		s.published, s.isQueried = p.published[use.Requirement]
	}
	if p.HandWritten {
		s.handWritten = &handWrittenMirror{
			entries: p.Entries, selected: use.Selected(p.Facts), ignoresPins: t.servesUnlisted(), writesLock: t.directory().Lock.IsWritten,
		}
	}
	return s
}

// upgrades reports whether --upgrade asks for a use, and it can move.
func (p *Planner) upgrades(t *Target, use Use) bool {
	canMove := p.failed[use.Source] == nil && !t.keeps(use.Requirement, p.Now.Tool)
	return canMove && p.Upgrade.moves(t, use)
}

func (p *Planner) pinned(t *Target, use Use) []string {
	return p.Merge.recover(t, use, p.Now.pinned(t, use), (*State).pinned)
}

// inherited returns the pins of the roots of a target's module, or else the module's own. A root without a rule passes nothing on:
// mirror_json has a pin only for one that differs from the others.
func (p *Planner) inherited(t *Target, use Use) (versions []string) {
	for _, root := range t.directory().Roots {
		if p.Now.hasRule(root) {
			versions = append(versions, p.pinned(root, use)...)
		}
	}
	if len(versions) > 0 {
		return versions
	}
	return p.pinned(t.directory(), use)
}

// sharedDecision returns the choice of a root's directory for a provider, if a lock file binds the root to it.
func (t *Target) sharedDecision(source string) decision {
	if t.Module == nil || !t.Module.sharesLock() {
		return decision{}
	}
	use := t.Module.Find(source, "")
	return decision{version: use.Version, cause: use.Cause}
}

// oldVersion returns the version that a change is reported from.
func (p *Planner) oldVersion(t *Target, use Use, isLocked bool) string {
	if lost := p.Now.lostVersion(t, use); lost != "" {
		return lost
	}
	had := p.Now.pinned(t, use)
	if isLocked && len(p.Now.listed(t, use)) == 0 {
		had = p.Now.lockFile(t, use)
	}
	if isConflict := len(had) > 1; isConflict && p.Merge != nil {
		had = p.Merge.Ours.pinned(t, use)
	}
	return p.Now.formerVersion(t, use, had)
}

package pin

import (
	"cmp"

	"rules_tf_mirror/tools/internal/format/fact"
)

// aim is what a target is after for one source. It decides which candidates the target has.
type aim int

const (
	toStay          aim = iota // on the version that it has, while its constraints allow that
	toEntries                  // of a hand-written mirror
	toCallers                  // a library takes a version that is mirrored anyway
	toNamedVersion             // --upgrade=SOURCE:VERSION
	toNewestVersion            // --upgrade
)

func (p *Planner) aimOf(t *Target, use Use, mirrored []string) aim {
	isServedByCallers := t.isCovered() && use.Kind == Provider && use.Newest(mirrored) != ""
	switch {
	case p.HandWritten:
		return toEntries
	case isServedByCallers:
		return toCallers
	case !p.upgrades(t, use):
		return toStay
	case p.Upgrade.Sources[use.Source] != "":
		return toNamedVersion
	}
	return toNewestVersion
}

// upgrades reports whether --upgrade asks for a use, and it can move.
func (p *Planner) upgrades(t *Target, use Use) bool {
	return p.Upgrade.moves(t, use.Source) && p.failed[use.Source] == nil && !t.keeps(use.Requirement, p.Now.Tool)
}

// choose completes a use. isOpen says that the choice depends on a version list that has not been requested yet.
func (p *Planner) choose(t *Target, use Use, mirrored []string) (chosen Use, isOpen bool) {
	if t.follows() {
		return p.choose(t.Module, use, nil)
	}
	remembered := p.remembered(t, use)
	use.Old = p.oldVersion(t, use, remembered)
	if shared := t.sharedVersion(use); use.Allows(shared.Version) {
		use.Version = shared.Version
		use.Cause = cmp.Or(shared.Cause, ByLockFile)
		return use, false
	}
	aim := p.aimOf(t, use, mirrored)
	version, origin := Choose(use.Requirement, p.candidates(t, use, aim, remembered, mirrored))
	use.Version = version
	use.Cause = p.cause(t, use, origin)
	if err := p.failed[use.Source]; err != nil {
		use.IsNotFound = fact.KindOf(err) == fact.NotFound
	}

	_, isListed := p.published[use.Requirement]
	isAsked := isListed || p.failed[use.Source] != nil
	needsList := aim == toNewestVersion || origin == Nowhere
	return use, needsList && !isAsked
}

// candidates completes the remembered ones.
func (p *Planner) candidates(t *Target, use Use, aim aim, c Candidates, mirrored []string) Candidates {
	c.Workspace = p.workspace[use.Source]
	if p.failed[use.Source] == nil {
		c.Published = only(p.published[use.Requirement])
	}
	switch aim {
	case toStay:
		c.Published = append(c.Published, only(use.exact())...)
	case toEntries:
		return p.withinEntries(t, use, c)
	case toCallers:
		return Candidates{LockFile: c.LockFile, Pinned: common(c.Pinned, mirrored), Workspace: mirrored}
	case toNamedVersion:
		c.Requested = only(p.Upgrade.Sources[use.Source])
	case toNewestVersion:
		c.Requested = c.Published
	}
	return c
}

// sharedVersion returns the choice of a root's directory, if a lock file binds the root to it.
func (t *Target) sharedVersion(use Use) Use {
	if t.Module == nil || use.Kind != Provider || !t.Module.sharesLock(use.Source) {
		return Use{}
	}
	return t.Module.Find(use.Source, "")
}

// remembered returns the candidates that come from the past of a target and its relatives.
func (p *Planner) remembered(t *Target, use Use) (c Candidates) {
	c.Pinned = p.pinned(t, use)
	if len(c.Pinned) == 0 {
		c.Inherited = p.inherited(t, use)
	}
	listed, _ := p.Now.Lists[t.directory().Label].Versions(use.Requirement, p.Now.Tool)
	isOverruled := t.directory().IgnoresLock && len(listed) > 0
	if hasLockFile := len(p.Now.Locks[t.Dir]) > 0; hasLockFile && !isOverruled {
		c.LockFile = p.Merge.recover(t, use, p.Now.lockFile(t, use), (*State).lockFile)
	}
	return c
}

// inherited returns the pins of the roots of a target's module, or else the module's own.
func (p *Planner) inherited(t *Target, use Use) (versions []string) {
	for _, root := range t.directory().Roots {
		versions = append(versions, p.pinned(root, use)...)
	}
	if len(versions) == 0 && t.Module != nil {
		return p.pinned(t.Module, use)
	}
	return versions
}

func (p *Planner) pinned(t *Target, use Use) []string {
	return p.Merge.recover(t, use, p.Now.pinned(t, use), (*State).pinned)
}

// withinEntries limits the candidates to a hand-written mirror, where the entries move and the targets follow.
func (p *Planner) withinEntries(t *Target, use Use, c Candidates) Candidates {
	if use.Kind == Module {
		return Candidates{Pinned: only(use.Selected(p.Facts)), Published: c.Published}
	}
	limited := Candidates{Entries: p.Entries, Workspace: c.Workspace}
	if len(c.LockFile) > 0 {
		limited.LockFile = only(t.directory().Config.Locked[use.Source]) // as locking has left it
	}
	if !p.upgrades(t, use) && !t.servesUnlisted() {
		limited.Pinned = common(c.Pinned, c.Workspace)
		limited.Inherited = common(c.Inherited, c.Workspace)
	}
	return limited
}

package pin

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
)

// Lock says whose a directory's .terraform.lock.hcl is. The zero value is the user's file, if there is one. A file that a run has
// generated has no versions, and so is like none.
type Lock struct {
	IsWritten   bool // by the lock target, which has lock_files
	IsUntracked bool // other checkouts do not have it
	IsIgnored   bool // by Git, so they never will
	IsCompared  bool // a tf_requirements_test derives the directory's entries from it
	IsEmpty     bool // it is the user's, and has no providers yet
	IsLinked    bool // another directory has the same file, through a symbolic link
	HasLostMark bool // it is a generated one that plain init has rewritten, so its versions do not count

	// Set by NewPlan and FindSurplus.

	yields     bool // to the directory's pins
	hasSurplus bool // a provider that neither the configuration nor a state needs
}

// hasPins reports whether a directory or one of its roots records a provider version, or is going to.
func (s *State) hasPins(dir *Target) bool {
	if slices.ContainsFunc(append([]*Target{dir}, dir.Roots...), func(t *Target) bool { return t.Listed }) {
		return true
	}
	return slices.ContainsFunc(dir.required(s.Tool), func(use Use) bool { return s.records[place{dir.Dir, use.Source, ""}] != "" })
}

// ContradictedPins returns the entries in the lists of a directory and its roots for which its lock file has another version.
func (t *Target) ContradictedPins(lists map[string]Lists, tool provider.Tool) (entries []string) {
	for _, holder := range append([]*Target{t}, t.Roots...) {
		for source, version := range t.Config.Locked {
			listed, _ := lists[holder.Label].Versions(Requirement{Kind: Provider, Source: source}, tool)
			if len(listed) > 0 && !slices.Contains(listed, version) {
				entries = append(entries, source+":"+highest(listed))
			}
		}
	}
	return entries
}

// hasLock reports whether a directory has a lock file that no run has generated.
func (t *Target) hasLock() bool { return len(t.Config.Locked) > 0 || t.Lock.IsEmpty }

// isBound reports whether a directory has a lock file that comes before its pins.
func (t *Target) isBound() bool { return t.hasLock() && !t.Lock.yields }

// sharesLock reports whether one lock file decides on the providers of all roots of a directory.
func (t *Target) sharesLock() bool { return t.Lock.IsWritten || t.isBound() }

// unlocked returns the providers of a directory that have another version than in its lock file, or are missing there.
func (t *Target) unlocked() []Use {
	return filter(t.providers(), func(use Use) bool { return t.Config.Locked[use.Source] != use.Version })
}

// movesLock reports whether a directory's lock file has to be rewritten. The user's file is kept current. An untracked one follows only
// an upgrade, which it would otherwise prevent, or undo once it is added to Git.
func (t *Target) movesLock() bool {
	switch {
	case !t.hasLock():
		return false
	case !t.Lock.IsUntracked:
		return len(t.unlocked()) > 0
	case !slices.ContainsFunc(t.unlocked(), func(use Use) bool { return use.Cause == ByUpgrade }):
		return false
	case !t.Lock.yields:
		return true
	case t.Lock.IsIgnored, t.Lock.IsLinked:
		return false
	}
	fitsNoFile := func(root *Target) bool { return !maps.Equal(root.LockVersions(), t.LockVersions()) }
	return !slices.ContainsFunc(t.Roots, fitsNoFile)
}

// HasStaleLock reports whether a check fails for the target's lock file.
func (t *Target) HasStaleLock() bool {
	if t.IsRoot || !t.IsValid() {
		return false
	}
	if t.Lock.hasSurplus {
		return true
	}
	if isShared := t.Lock.IsWritten && !t.Lock.IsIgnored; isShared {
		return t.hasLock() && len(t.unlocked()) > 0
	}
	return t.movesLock()
}

// FindSurplus marks the tracked lock files that have a provider which nothing needs, because `init -lockfile=readonly` rejects them.
// retained has the labels of the roots whose states may need an entry. Call it after NewPlan.
func FindSurplus(targets []*Target, retained map[string][]string, tool provider.Tool) {
	inStates := map[string][]string{} // sources, by label
	for entry, labels := range retained {
		for _, label := range labels {
			inStates[label] = append(inStates[label], ParseProvider(entry, tool).Source)
		}
	}
	for _, dir := range filter(targets, (*Target).knowsAllOfLock) {
		surplus := slices.Collect(maps.Keys(dir.Config.Locked))
		for _, t := range append([]*Target{dir}, dir.Roots...) {
			surplus = without(surplus, inStates[t.Label])
			surplus = filter(surplus, func(source string) bool { return len(t.usesOf(source)) == 0 })
		}
		dir.Lock.hasSurplus = len(surplus) > 0
	}
}

// knowsAllOfLock reports whether t is a directory with a tracked lock file, and all that may need a provider in that file is known.
func (t *Target) knowsAllOfLock() bool {
	switch {
	case t.IsRoot, !t.IsValid():
		return false
	case t.Lock.IsUntracked, t.Lock.IsLinked:
		return false
	case len(t.Config.Unknown) > 0, len(t.Config.Warnings) > 0, t.Config.HasUnresolved():
		return false
	}
	keepsOwnList := func(t *Target) bool { return !t.Listed || t.Kept } // so nothing tells what its state has
	return !slices.ContainsFunc(append([]*Target{t}, t.Roots...), keepsOwnList)
}

// WritesLock reports whether locking has to bring the target's lock file up to date.
func (t *Target) WritesLock() bool { return t.Lock.IsWritten || t.HasStaleLock() }

// LockVersions returns the provider versions for a directory's lock file, by source.
func (t *Target) LockVersions() map[string]string {
	versions := map[string]string{}
	for _, use := range t.providers() {
		versions[use.Source] = use.Version
	}
	return versions
}

// Overruled returns the uses of a target for which its directory's untracked lock file has another version, and stays as it is.
func (t *Target) Overruled() []Use {
	if dir := t.Directory(); !dir.Lock.yields || dir.WritesLock() {
		return nil
	}
	return filter(t.providers(), func(use Use) bool { return isChange(t.Config.Locked[use.Source], use.Version) })
}

// entryRule says when mirror_json has a directory's provider under the version of its lock file, instead of its constraint.
type entryRule int

const (
	always           entryRule = iota
	ifLocked                   // the lock file has the version, or is about to
	ifStillExact               // as ifLocked, if mirror_json has it under the version alone
	unlessConstraint           // as ifLocked, unless mirror_json has it under the constraint alone
)

// entryRule decides so that generated files are the same in every checkout. Where the rules have the pins, neither an untracked file nor
// committing it changes an entry.
func (l Lock) entryRule(isListed bool) entryRule {
	switch {
	case l.IsWritten:
		return always
	case l.IsIgnored:
		return ifStillExact
	case l.IsCompared, !isListed:
		return ifLocked
	case l.IsUntracked:
		return ifStillExact
	}
	return unlessConstraint
}

// entryForm is what decides whether mirror_json has a directory's provider under its version, or under its constraint.
type entryForm struct {
	Lock
	isLocked      bool // the lock file has the version, or is about to
	isListed      bool // so does the directory's rule
	wasExact      bool
	wasConstraint bool
}

// isExact applies the entryRule.
func (f entryForm) isExact() bool {
	wasOnlyExact := f.wasExact && !f.wasConstraint
	wasOnlyConstraint := f.wasConstraint && !f.wasExact
	switch f.entryRule(f.isListed) {
	case ifLocked:
		return f.isLocked
	case ifStillExact:
		return f.isLocked && wasOnlyExact
	case unlessConstraint:
		return f.isLocked && !wasOnlyConstraint
	case always:
	}
	return true
}

// hasExactEntry reports whether a directory's entry is the version of its lock file instead of its constraint.
func (s *State) hasExactEntry(t *Target, use Use) bool {
	if use.Kind != Provider || use.Version == "" {
		return false
	}
	f := entryForm{Lock: t.Lock, isLocked: t.Config.Locked[use.Source] == use.Version || t.movesLock(), isListed: t.Listed}
	if f.isLocked {
		f.wasExact = s.hadEntry(t, use, use.Version)
		f.wasConstraint = use.Constraint != use.Version && s.hadEntry(t, use, use.Constraint)
	}
	return f.isExact()
}

// hadEntry reports whether mirror_json has gathered all that a directory says about a provider under a constraint.
func (s *State) hadEntry(t *Target, use Use, constraint string) bool {
	return slices.ContainsFunc(s.items[Requirement{Provider, use.Source, constraint}], func(item mirrorjson.Item) bool {
		return !slices.ContainsFunc(t.wants(use, s.Tool), func(w config.Want) bool { return !slices.Contains(item.WantedBy, w.Reason()) })
	})
}

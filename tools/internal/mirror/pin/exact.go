package pin

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
)

// entryForm is what decides whether mirror_json has a directory's provider under its version, or under its constraint.
type entryForm struct {
	Lock
	isLocked      bool // the lock file has the version, or is about to
	isListed      bool // so does the directory's rule, or under a pattern mirror_json
	wasExact      bool
	wasConstraint bool
}

// isExact decides so that generated files are the same in every checkout. Where the rules have the pins, neither an untracked file nor
// committing it changes an entry.
func (f entryForm) isExact() bool {
	wasOnlyExact := f.wasExact && !f.wasConstraint
	wasOnlyConstraint := f.wasConstraint && !f.wasExact
	switch {
	case f.IsWritten:
		return true
	case !f.isLocked, f.isCache:
		return false
	case f.IsIgnored:
		return wasOnlyExact
	case f.IsCompared, !f.isListed:
		return true
	case f.IsUntracked:
		return wasOnlyExact
	}
	return !wasOnlyConstraint
}

// hasExactEntry reports whether a directory's entry is the version of its lock file instead of its constraint.
func (b mirrorBuilder) hasExactEntry(t *Target, use Use) bool {
	if use.Kind != Provider || use.Version == "" || use.isOverridden {
		return false
	}
	willLock := b.versions.movesLock(t) || t.peer != nil && b.versions.movesLock(t.peer)
	f := entryForm{Lock: t.Lock, isLocked: t.Config.Locked[use.Source] == use.Version || willLock, isListed: t.Listed || t.IsMatched}
	if f.isLocked {
		f.wasExact = b.now.hadEntry(t, use, use.Version)
		f.wasConstraint = use.Constraint != use.Version && b.now.hadEntry(t, use, use.Constraint)
	}
	return f.isExact()
}

// hadEntry reports whether mirror_json has gathered all that a directory says about a provider under a constraint.
func (s *State) hadEntry(t *Target, use Use, constraint string) bool {
	entry := Requirement{Provider, use.Source, constraint}
	isMissing := func(w config.Want) bool { return !s.reasons[entryReason{entry, w.Reason().ByDirectory()}] }
	return len(s.items[entry]) > 0 && !slices.ContainsFunc(t.wants(use, s.Tool), isMissing)
}

package pin

import (
	"cmp"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfversions"
)

// A report compares the version of each present consumer and hand-written entry with the version that it had in a base revision. In this
// file, s is the State of that revision, and now is the State of the working tree.
//
// A root or an entry that the revision does not have under its present name may continue one that is gone. It is compared with that one, so
// that renaming a root or editing a constraint does not hide a downgrade.
//
// For example, the base revision has //app:dev at widget 1.0.0 and //app:prod at 1.2.0. A change replaces //app:prod with //app:live, which
// lists 1.0.0. No new root has the 1.2.0 of the root that is gone, so the report says that //app:live is downgraded from 1.2.0 to 1.0.0.

// versionOf returns the version that a use had in a revision, or "" if it had none.
//
// The version in the revision's .terraform.lock.hcl comes first, if the present constraint allows it. Otherwise the other records count,
// and the lock file's version is the last resort.
func (s *State) versionOf(c *Consumer, use Use, now *State) string {
	had := s.pinned(c, use)
	if len(had) == 0 && c.Module != nil {
		had = s.ofGoneRoots(use, now)
	}
	if len(had) == 0 && s.ranAsDirectory(c, now) {
		had = s.pinned(c.Module, use)
	}
	inLockFile := s.lockFile(c, use)
	return cmp.Or(use.Newest(inLockFile), s.replacedVersion(c, use, had), highest(inLockFile))
}

// replacedVersion returns the version from which a change of a use is reported, normally the result of formerVersion. If a call's edited
// constraint excludes the block that names the call, it returns that block's version, even if the call takes a version that the directory
// already has for another call.
func (s *State) replacedVersion(c *Consumer, use Use, had []string) string {
	named := s.blocksOf(c, use).Where(func(b tfversions.Block) bool { return b.IsCurrent() && b.Names(use.Call.Site) }).Versions()
	if len(had) > 0 && len(named) > 0 && use.Newest(named) == "" {
		return highest(named)
	}
	return s.formerVersion(c, use, had)
}

// ranAsDirectory reports whether a root stands for a directory that was deployed without a root in a revision. Such a root is not new: it
// had the versions of the directory.
func (s *State) ranAsDirectory(c *Consumer, now *State) bool {
	switch {
	case c.Module == nil: // c is not the root of a directory that sync manages
		return false
	case s.lacks(c.Dir): // the directory itself is new
		return false
	case !s.knowsRule(c.Module): // the revision is from before the directory's first sync
		return true
	}
	hasWrittenRoot := slices.ContainsFunc(c.Module.Roots, now.knowsRule)
	return !hasWrittenRoot // c is only the root that sync would write
}

// ofGoneRoots returns at most one version with which a new root is compared: the lowest version of a use's source that a root which is gone
// has listed, and that no new root lists. Nothing says which root a new root continues, so every root that is gone is a candidate.
func (s *State) ofGoneRoots(use Use, now *State) []string {
	ofRootsOnlyIn := func(one, other *State) (versions []string) {
		for label, lists := range one.Lists {
			if _, isInBoth := other.Lists[label]; !isInBoth && lists.IsRoot {
				listed, _ := lists.Versions(use.Requirement, s.Tool)
				versions = append(versions, listed...)
			}
		}
		return versions
	}
	ofGone, ofNew := ofRootsOnlyIn(s, now), ofRootsOnlyIn(now, s)
	lost := without(ofGone, ofNew)
	slices.SortFunc(lost, compareVersions)
	return lost[:min(1, len(lost))]
}

// selected returns the version that a hand-written entry had in a revision, or in a side of a merge. current has all present entries.
//
// That is the locked version which the revision selects for the entry's constraint. If there is none, the constraint may have been edited
// since. The entry then had the locked version of the source that no present entry selects, provided that there is exactly one.
func (s *State) selected(r Requirement, current []Entry) []string {
	if version := r.Selected(s.Facts); s.locked.has(r.Source, version) {
		return only(version)
	}
	unclaimed := s.locked[r.Source]
	for _, e := range entriesFor(r.Source, current) {
		unclaimed = without(unclaimed, only(e.Selected(s.Facts)))
	}
	if len(unclaimed) != 1 {
		return nil
	}
	return unclaimed
}

package pin

import "slices"

// A tracked .terraform.lock.hcl comes before a directory's pins. An untracked file comes after them, because other checkouts do not have
// it. This file answers the two questions about such a file that depend on the records: whether the directory has pins to which the file
// yields, and whether other consumers may take the file's versions.
//
// So a directory with pins has the same versions in every checkout, whatever untracked file it has there.
//
// For example, a pattern matches dev and prod, and both are locked at widget 1.0.0. A plain "terraform init -upgrade" leaves an untracked
// .terraform.lock.hcl with 1.2.0 in dev. dev keeps 1.0.0, and prod is not offered 1.2.0 either.

// hasPins reports whether a directory or one of its roots has its provider versions in a record or a rule's list, or is going to. An
// untracked .terraform.lock.hcl yields to those versions.
func (s *State) hasPins(dir *Consumer) bool {
	isListed := func(c *Consumer) bool { return c.Listed }
	switch {
	case dir.isPlainUnit(): // its record only repeats its lock file
		return false
	case dir.Directory().IsMatched:
		return true
	case slices.ContainsFunc(dir.withRoots(), isListed):
		return true
	}
	return s.Book[dir.LockDir()] != nil
}

// sharesLockedVersions reports whether the versions in a directory's lock file count as locked in the workspace, so that other consumers
// may take them. That needs a directory whose rule lists its versions, and a file that is tracked or is about to be adopted.
func (s *State) sharesLockedVersions(c *Consumer) bool {
	switch {
	case c.IsRoot: // the lock file belongs to the root's directory
		return false
	case !c.Listed, c.DependencyLock.IsIgnored:
		return false
	case c.DependencyLock.IsUntracked: // a directory that has no list yet is new, and its first list adopts the versions of the file
		return s.Lists[c.Label].IsAbsent()
	}
	return true
}

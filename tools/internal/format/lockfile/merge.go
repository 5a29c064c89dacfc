package lockfile

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
)

// MergeDependencyLocks returns the text of a .terraform.lock.hcl with the changes that two sides have made to a base. Git merges lines, and
// so can give one side's version the checksums of the other's. Here each provider is merged as a whole:
//
//   - The side that has changed its version wins. If both have, the newer version wins.
//   - If both sides have one version, it gets the checksums that either has added, and loses those that either has removed.
//   - A provider that one side has removed is dropped, unless the other side has changed its version.
//
// If the result equals a side, that side keeps its text, with any comments.
func MergeDependencyLocks(base, ours, theirs *DependencyLock, tool provider.Tool) []byte {
	var merged []Locked
	for _, our := range ours.Entries {
		former, wasLocked := base.Find(our.Provider)
		if their, isInBoth := theirs.Find(our.Provider); isInBoth {
			merged = append(merged, mergeEntry(former, our, their))
		} else if !wasLocked || our.Version != former.Version {
			merged = append(merged, our)
		}
	}
	for _, their := range theirs.Entries {
		former, wasLocked := base.Find(their.Provider)
		if _, isInBoth := ours.Find(their.Provider); !isInBoth && (!wasLocked || their.Version != former.Version) {
			merged = append(merged, their)
		}
	}
	for _, side := range []*DependencyLock{ours, theirs} {
		if !side.Differs(merged, tool) {
			return side.text
		}
	}
	return Format(merged, tool)
}

// mergeEntry takes the zero value as former if the base lacks the provider.
func mergeEntry(former, our, their Locked) Locked {
	wasLocked := former.Provider == our.Provider
	switch {
	case our.Version == their.Version:
		return mergeSameVersion(former, our, their)
	case wasLocked && our.Version == former.Version:
		return their
	case wasLocked && their.Version == former.Version:
		return our
	case our.Version.Compare(their.Version) < 0:
		return their
	}
	return our
}

func mergeSameVersion(former, our, their Locked) Locked {
	merged := our
	if our.Constraints == former.Constraints {
		merged.Constraints = their.Constraints
	}
	merged.Hashes = sortedHashes(slices.Concat(our.Hashes, their.Hashes))
	if former.Version != our.Version {
		return merged
	}
	isRemoved := func(h provider.Hash) bool {
		isInBoth := slices.Contains(our.Hashes, h) && slices.Contains(their.Hashes, h)
		return slices.Contains(former.Hashes, h) && !isInBoth
	}
	if kept := slices.DeleteFunc(slices.Clone(merged.Hashes), isRemoved); len(kept) > 0 { // an entry without any would accept every package
		merged.Hashes = kept
	}
	return merged
}

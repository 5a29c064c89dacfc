package trust

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// StillHolds reports whether in.Recorded needs no new decision: the policy accepts it, no exception announces other content, and
// provider_locks has no entry that would raise its tier or contradicts it.
func StillHolds(in Input) bool {
	d := &decision{Input: in}
	hasNewLock := !in.Recorded.Tier.Signed() && in.Recorded.Tier != fact.LockFile && d.isLocked()
	return !hasNewLock && !contradictsLocks(in) && !in.Policy.NamesChange(in.Source, in.Version) && CheckRecorded(in) == nil
}

// contradictsLocks reports whether provider_locks has a checksum that the recorded signed list lacks.
func contradictsLocks(in Input) bool {
	listed := slices.AppendSeq(slices.Clone(in.Recorded.Other), maps.Values(in.Recorded.ZH))
	isUnknown := func(h provider.Hash) bool { return h.Scheme == provider.SchemeZip && !slices.Contains(listed, h.Value) }
	for _, lock := range in.Locks {
		if in.Recorded.Tier.Signed() && slices.ContainsFunc(lock.Hashes, isUnknown) {
			return true
		}
	}
	return false
}

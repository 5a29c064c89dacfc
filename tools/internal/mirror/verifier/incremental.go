package verifier

import "rules_tf_mirror/tools/internal/format/fact"

// Rule: the mode Write trusts a version if all its facts equal those of HEAD. Builds trust those facts already. A source
// that --upgrade names is still asked about its versions in use, and --refresh turns the rule off.
//
// For example, HEAD has widget 1.0.0, and you add gadget. The run asks only about gadget, so it succeeds while widget's registry is down.

// isIncremental reports whether the run trusts HEAD. A check never does, because HEAD is the change under review.
func (o Options) isIncremental() bool {
	return o.Mode == Write && !o.Refresh
}

// versionOf returns what the keys about one version, or about one package outside registries, have in common.
func versionOf(key string) fact.Key {
	about := fact.ParseKey(key)
	return fact.Key{Subject: about.Subject, Source: about.Source, Version: about.Version}
}

// unchangedVersions returns the versions that an incremental run trusts, by versionOf. The facts of a version are trusted together or not
// at all. Otherwise an edit of a module's calls would pass as verified, because a trusted package is not read again.
func (known factSets) unchangedVersions(job Job) map[fact.Key]bool {
	if !job.isIncremental() {
		return nil
	}
	unchanged := map[fact.Key]bool{}
	for key := range known.committed {
		v := versionOf(key)
		unchanged[v] = unchanged[v] || !job.Decisions.IsNamed(sourceOf(key)) || job.IsUnused != nil && job.IsUnused(v.Source, v.Version)
	}
	for _, key := range keysOfBoth(known.binding, known.committed) {
		isPruned := known.binding[key] == nil && fact.ParseKey(key).Topic == fact.CallsTopic // no directory calls that subdirectory now
		isInDoubt := job.MergeEvidence[key] != nil || job.FetchedModules[key] != nil
		if !isPruned && (isInDoubt || !fact.Same(known.binding[key], known.committed[key])) {
			delete(unchanged, versionOf(key))
		}
	}
	return unchanged
}

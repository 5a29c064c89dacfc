package verifier

import (
	"context"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/trust"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Rule: the checksums in a .terraform.lock.hcl are binding. If they contradict a verified release, the entry stays as it is, and the run
// reports a refusal. Only the exception "changed" lets the run replace them.
//
// For example, a team has used widget 1.0.0 with plain Terraform, and the publisher has since replaced its packages and signed them again.
// The lock file has no fact about widget yet, so only the committed .terraform.lock.hcl can reveal the replacement.
//
// dependency_contradiction.go decides what a contradiction is. This file decides what follows from it.

// admit compares a release with the checksums of the files that use it. It returns the files whose entries are to be rewritten, and the h1:
// hashes that the comparison has computed.
//
// A contradiction fails only the directories of its file. So admit returns it as the release's error only if no other directory uses the
// release. Otherwise it adds the refusal to found.contradictions.
func (h hasher) admit(
	ctx context.Context, found findings, release *resolve.Release, users []*dependencyLock,
) (rewritten []*dependencyLock, hashed map[provider.Platform]provider.Hash, err error) {
	hashed = map[provider.Platform]provider.Hash{}
	var causes []string
	for _, d := range users {
		cause, err := h.contradiction(ctx, release, d, hashed, found.NamesChange(release))
		switch {
		case err != nil:
			return nil, nil, err
		case cause == "" && h.onlyCompares(d, release):
		case cause == "" && h.keepsHashes(d, release):
			d.set(release, slices.Concat(ofScheme(d.find(release), provider.SchemeDir), ofScheme(d.find(release), provider.SchemeZip)))
		case cause == "":
			rewritten = append(rewritten, d)
		case found.AcceptsChange(release):
			h.report.warn("%s: %s. The exception \"changed\" allows those checksums to be replaced", release, cause)
			d.superseded = append(d.superseded, release)
			rewritten = append(rewritten, d)
		default:
			d.contradicted = append(d.contradicted, release)
			causes = append(causes, cause)
		}
	}
	if len(causes) == 0 {
		return rewritten, hashed, nil
	}
	refusal := fact.Errorf(fact.ContentChanged, "%s: verification failed: %s.\n"+
		"The release was replaced, the entry came from another source, or its version was edited without its checksums.\n"+
		"Check the history of that file, and ask the publisher. If the packages are correct, add this line to tf.download, "+
		"run `%s`, and remove the line again. It discards the file's checksums of that version:\n    %s",
		release, printable.Few(causes), hub.LockCommand(),
		trust.ChangedLine(release.Source.Short(h.job.Request.Tool)+":"+release.Version.String()))
	if len(causes) == len(users) && !h.job.UsedWithoutEntry[release.String()] {
		return nil, nil, refusal
	}
	found.contradictions[release] = refusal
	return rewritten, hashed, nil
}

// onlyCompares reports whether a file's entry for a release is compared, but not rewritten. That is so for a whole file that the run has no
// reason to rewrite. It is also so if the release is unsigned, and the entry has further zh: hashes. A mirror lists fewer checksums than
// the registry from which the file came, so those hashes are no sign of a replaced release, and a rewrite would lose them.
func (h hasher) onlyCompares(d *dependencyLock, release *resolve.Release) bool {
	verified := release.Verdict.Verified
	if d.isOnlyCompared || verified.Tier.Signed() {
		return d.isOnlyCompared
	}
	return slices.ContainsFunc(ofScheme(d.find(release), provider.SchemeZip), func(hash provider.Hash) bool {
		return !isListed(verified, hash.Value) && !h.wasRecorded(release, hash.Value)
	})
}

// keepsHashes reports whether an entry needs no further hashes: its file only follows the locked versions, and it has the zh: hash of each
// package. Adding h1: hashes would download all packages, perhaps from a registry for which this user has no token.
func (h hasher) keepsHashes(d *dependencyLock, release *resolve.Release) bool {
	lacks := func(sum string) bool { return !slices.Contains(d.find(release).Hashes, provider.ZipHash(sum)) }
	sums := slices.Collect(maps.Values(release.SHA256()))
	onlyFollowsPins := h.job.OnlyFollowsPins && h.job.TrackedLocks[d.path] != nil
	return onlyFollowsPins && len(sums) > 0 && !slices.ContainsFunc(sums, lacks)
}

// leaveContradicted undoes the changes to a file whose checksums contradict a package. The exception is a file in which another provider
// gets a new version. That file has to follow the locked version, so only its contradicted entry stays.
//
// A file that only its h1: hashes contradict must stay outdated, so a newly required provider is no such exception there. Only a rewrite
// compares h1: hashes, and without a reason to rewrite the file, the next run would pass. contradictedByH1 keeps the paths of those files
// from one choice to the next, because the next choice may lack the contradicted release.
func (d *dependencyLock) leaveContradicted(contradictedByH1 map[string]bool) {
	takesNoProvider := contradictedByH1[d.path]
	for _, release := range d.contradicted {
		isUnlisted := func(hash provider.Hash) bool { return !isListed(release.Verdict.Verified, hash.Value) }
		if old := d.find(release); !slices.ContainsFunc(ofScheme(old, provider.SchemeZip), isUnlisted) {
			takesNoProvider = true
			// An entry for a state causes only a warning once a choice omits its release, so the next choice need not know of it.
			contradictedByH1[d.path] = contradictedByH1[d.path] || !d.isForState(old)
		}
	}
	movesPin := func(entry lockfile.Locked) bool {
		old, found := d.file.Find(entry.Provider)
		return old.Version != entry.Version && (found || !takesNoProvider)
	}
	if (len(d.contradicted) > 0 || takesNoProvider) && !slices.ContainsFunc(d.entries, movesPin) {
		d.entries = d.file.Entries
	}
}

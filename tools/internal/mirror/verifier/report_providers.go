package verifier

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Rule: each version of a provider gets one row, and so does each entry that has no version. A signer that is trusted on first use also
// gets a warning, because only the user can confirm that key.

// describeProviders adds the providers in the order of the manifest.
func (r *Report) describeProviders(known factSets, found findings) {
	done := map[*resolve.Release]bool{}
	for _, e := range found.Entries {
		if e.Release == nil || !done[e.Release] {
			r.Rows = append(r.Rows, providerRow(e, known.workingTree, found))
		}
		done[e.Release] = true
	}
	var signers []string
	for _, release := range found.Releases {
		if len(release.Answers) > 0 {
			r.Asked++
		}
		if hasFirstSigner(release, known, found.Facts) && !found.ListsSigner(release) {
			state := "new, and"
			if known.committed[fact.SignerKey(release.Source)] != nil {
				state = "now"
			}
			signers = append(signers, fmt.Sprintf("%s is %s signed by %s", release.Source, state, release.Verdict.Verified.Signer))
		}
	}
	r.NewSigners = signerWarnings(signers)
	r.Warnings = append(r.Warnings, r.NewSigners...)
}

// signerWarnings joins the sentences about new signers into one warning. A message that is too long is cut when it is printed, so a list
// of dozens of signers continues in a further warning.
func signerWarnings(sentences []string) (warnings []string) {
	sentences = slices.Compact(slices.Sorted(slices.Values(sentences)))
	if len(sentences) == 1 {
		return []string{sentences[0] + ". The key is trusted on first use; compare it with the publisher's fingerprint"}
	}
	const heading = "these keys are trusted on first use; compare each with its publisher's fingerprint:"
	for _, sentence := range sentences {
		line := "\n    " + sentence
		if len(warnings) == 0 || !printable.IsWhole(warnings[len(warnings)-1]+line) {
			warnings = append(warnings, heading)
		}
		warnings[len(warnings)-1] += line
	}
	return warnings
}

func providerRow(e *resolve.Entry, recorded fact.Facts, found findings) Row {
	row := Row{Source: e.Entry.Source, ZH: []string{}, WantedBy: e.WantedBy}
	if e.Address != (provider.Address{}) {
		row.Source = e.Address.String()
	}
	if e.Release != nil {
		row.Version = e.Release.Version.String()
	}
	if err := cmp.Or(found.failure(e), found.contradictions[e.Release]); err != nil {
		row.Error, row.Status = fact.Report(err), statusOf(err)
		row.Constraint = e.Constraint.Canonical()
		return row
	}
	v := e.Release.Verdict.Verified
	row.Signer, row.Tier, row.Status = v.Signer, v.Tier, Recorded
	row.ZH = slices.Compact(slices.Sorted(maps.Values(v.ZH)))
	if key := fact.VerifiedKey(e.Address, e.Release.Version); fact.Same(recorded[key], found.Facts[key]) {
		row.Status = Verified
	}
	return row
}

// hasFirstSigner reports whether a release is signed, and no signer of its source was known.
func hasFirstSigner(release *resolve.Release, known factSets, verified fact.Facts) bool {
	if release.Err != nil || verified[fact.SignerKey(release.Source)] == nil {
		return false // signers of official providers are built in, and have no fact
	}
	lacksSigner := func(facts fact.Facts) bool {
		signers, err := facts.Signer(release.Source)
		return err == nil && (signers == nil || len(signers.Fingerprints) == 0)
	}
	isNew := lacksSigner(known.committed) && (known.isJustRecorded || lacksSigner(known.binding))
	return isNew && release.Verdict.Verified.Signer != ""
}

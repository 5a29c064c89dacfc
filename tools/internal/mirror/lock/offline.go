package lock

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// checkRecorded reports whether the recorded facts answer all provider entries and agree with each other, so that the
// pipeline makes no request. What is wrong goes into the report. Facts about tools and modules are set aside.
func (r *run) checkRecorded() bool {
	maps.DeleteFunc(r.recorded, func(key string, _ json.RawMessage) bool {
		subject := fact.ParseKey(key).Subject
		return subject == fact.OfTool || subject == fact.OfModule
	})
	for _, entry := range r.Request.Providers {
		switch missing, err := r.missingFact(entry); {
		case err != nil:
			r.report.Rows = append(r.report.Rows, Row{Source: entry.Source, ZH: []string{}, Error: fact.Report(err), Status: statusOf(err)})
		case missing != "":
			r.report.differ(r.Lockfile, missing, "not recorded")
		}
	}
	return len(r.report.Rows)+len(r.report.Differences) == 0
}

// missingFact returns the key of the first fact that an entry lacks, or an error if its facts contradict each other.
func (r *run) missingFact(entry fact.Entry) (key string, err error) {
	a, err := provider.ParseAddress(entry.Source, r.Request.Tool)
	var c provider.Constraint
	if err == nil && entry.Version != nil {
		c, err = provider.ParseConstraint(*entry.Version)
	}
	if err != nil {
		return "", nil // the pipeline reports it
	}
	v, ok := c.Exact()
	if !ok {
		if v, ok, err = r.recorded.Selected(a, c); !ok {
			return fact.ResolveKey(a, c), err
		}
	}
	verified, errVerified := r.recorded.Verified(a, v)
	signers, errSigners := r.recorded.Signer(a)
	if err := errors.Join(errVerified, errSigners); err != nil || verified == nil {
		return fact.VerifiedKey(a, v), err
	}
	const restore = ". Restore MODULE.bazel.lock from version control"
	if verified.Signer != "" && !slices.Contains(signers.Fingerprints, verified.Signer) {
		return "", fact.Errorf(fact.WrongSigner, "%s %s: %s is not a recorded signer of the provider"+restore, a, v, verified.Signer)
	}
	for _, platform := range r.Request.Platforms {
		p, ok, err := r.recorded.Package(a, v, platform)
		if !ok {
			return fact.PackageKey(a, v, platform), err
		}
		if !p.Unavailable && p.SHA256 != verified.ZH[platform] {
			return "", fact.Errorf(fact.WrongChecksum, "%s %s for %s: checksum mismatch: recorded %q, verified %q"+restore,
				a, v, platform, p.SHA256, verified.ZH[platform])
		}
	}
	return "", nil
}

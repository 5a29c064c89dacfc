package verifier

import (
	"errors"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/tool"
	"rules_tf_mirror/tools/internal/mirror/trust"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Rule: a failure belongs to one version or one call, and not to its whole source. A provider's version has failed if any configured
// platform has, even if the packages of the other platforms are verified.
//
// For example, if only the Linux package of widget 1.2.0 has a wrong checksum, widget 1.2.0 fails, and widget 1.0.0 does not.

// findings are what the resolvers have found out about the manifest.
type findings struct {
	*resolve.Result // the providers; its Facts also have those of the tools and modules

	tools     []*tool.Answer
	modules   []*module.Answer
	platforms []provider.Platform // the configured platforms

	// contradictions has the releases that some .terraform.lock.hcl contradicts, and that other directories can still use. Their errors
	// are reported, but are not among the failures.
	contradictions map[*resolve.Release]error
}

// failure returns why an entry has no verified version, or lacks the package of a platform. It returns nil if nothing has failed.
func (found findings) failure(e *resolve.Entry) error {
	if e.Err != nil {
		return e.Err
	}
	first := e.Release.Err
	for _, platform := range found.platforms {
		err := e.Release.Failed[platform]
		if !outranks(err, first) {
			continue
		}
		first = err
		if !namesPackage(err) {
			first = fact.Errorf(fact.KindOf(err), "%s for %s: %w", e.Release, platform, err)
		}
	}
	return first
}

// outranks reports whether an error is reported in place of an earlier one. The first error wins, except that a refusal replaces any other
// kind, so that an outage cannot hide it. Either error may be nil.
func outranks(err, earlier error) bool {
	if err == nil || earlier == nil {
		return err != nil
	}
	return fact.KindOf(err).Refused() && !fact.KindOf(earlier).Refused()
}

// namesPackage reports whether the text of an error names its package already.
func namesPackage(err error) bool {
	var refusal *trust.Refusal
	return errors.As(err, &refusal) || fact.KindOf(err) == fact.NoPackage
}

// isVerified reports whether a release exists, and has no failure on any platform.
func (found findings) isVerified(release *resolve.Release) bool {
	return release != nil && found.failure(&resolve.Entry{Release: release}) == nil
}

// isInDoubt reports whether a key names a verified/ fact that the current policy has had verified again. Such a fact must not pass a check
// just because the base has it. For example, a version was locked through a mirror, and the policy now requires a signature. The registry
// has that signature, but builds read the fact, and refuse the version.
func (found findings) isInDoubt(key string) bool {
	return slices.ContainsFunc(found.Releases, func(r *resolve.Release) bool {
		return r.IsInDoubt && key == fact.VerifiedKey(r.Source, r.Version)
	})
}

// failures returns the failures of the providers, tools and module calls.
func (found findings) failures() (failures []pin.Failure) {
	for _, e := range found.Entries {
		f := pin.Failure{Kind: pin.Provider, Source: e.Address.String(), Constraint: e.Constraint.String()}
		if e.Release != nil {
			f.Version = e.Release.Version.String()
		}
		if f.Err = found.failure(e); f.Err != nil {
			failures = append(failures, f)
		}
	}
	for _, a := range found.tools {
		if a.Err != nil {
			r := pin.Requirement{Kind: pin.Tool, Source: a.Name, Constraint: strings.TrimSpace(a.Version)}
			failures = append(failures, pin.Failure{Requirement: r, Version: a.Selected.String(), Err: a.Err})
		}
	}
	for _, a := range found.modules {
		if a.Err != nil {
			failures = append(failures, pin.FailureOf(a, a.Err))
		}
	}
	return failures
}

// failedSources returns the sources and tools with any failure.
func (found findings) failedSources() map[string]bool {
	return xslices.Set(xslices.Map(found.failures(), func(f pin.Failure) string { return f.Source }))
}

// failedCallers returns a failure for each hand-written module that calls a failed module, directly or not. Package pin does not read the
// modules of hand-written entries, so it would otherwise upgrade them without their nested calls.
func (found findings) failedCallers() (failures []pin.Failure) {
	seen := map[*module.Answer]bool{}
	for _, a := range found.modules {
		if a.Err == nil {
			continue
		}
		for queue := slices.Clone(a.Callers); len(queue) > 0; queue = queue[1:] {
			if caller := queue[0]; !seen[caller] && !caller.Gathered {
				seen[caller] = true
				failures = append(failures, pin.FailureOf(caller, a.Err))
				queue = append(queue, caller.Callers...)
			}
		}
	}
	return failures
}

// requires reports whether the manifest has an entry for a provider.
func (found findings) requires(source string) bool {
	return slices.ContainsFunc(found.Entries, func(e *resolve.Entry) bool { return e.Address.String() == source })
}

// selections returns each provider entry that has a version, with that version.
func (found findings) selections() (entries []pin.Entry) {
	for _, e := range found.Entries {
		if e.Release != nil {
			entries = append(entries, pin.Entry{Requirement: pin.OfProvider(e.Address, e.Constraint), Version: e.Release.Version.String()})
		}
	}
	return entries
}

// release returns a version of a provider, or nil if no entry selects it.
func (found findings) release(a provider.Address, version string) *resolve.Release {
	v, _ := provider.ParseVersion(version)
	return xslices.Find(found.Releases, func(release *resolve.Release) bool { return release.Source == a && release.Version == v })
}

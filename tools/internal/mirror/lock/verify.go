package lock

import (
	"context"
	"errors"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/tool"
	"rules_tf_mirror/tools/internal/mirror/trust"
)

// answers are what verifying the manifest has found. Facts has those about tools and modules too.
type answers struct {
	*resolve.Result
	tools     []*tool.Answer
	modules   []*module.Answer
	platforms []provider.Platform // of the manifest
}

// verify resolves the providers, tools and remote modules of the manifest.
func verify(ctx context.Context, o Options, known memory, report *Report) (answers, error) {
	request := *o.Request
	request.Facts = known.trusted
	options := resolve.Options{
		Request: &request, Source: o.Source, Reuse: known.reuse(o), Recheck: o.Offline, Signers: known.committed, Step: o.Step,
	}
	if o.Check != Write {
		options.Checked = known.recorded
	}
	providers, err := resolve.Run(ctx, options)
	if err != nil {
		return answers{}, err
	}
	found := answers{Result: providers, platforms: request.Platforms}
	if !known.hasFacts || o.Offline {
		return found, context.Cause(ctx)
	}
	if len(request.Tools) > 0 {
		tools, facts := verifyTools(ctx, o, known)
		found.tools = tools
		maps.Copy(found.Facts, facts)
	}
	if len(request.Modules) > 0 {
		modules, facts, err := verifyModules(ctx, o, known, report)
		if err != nil {
			return answers{}, err
		}
		found.modules = modules
		maps.Copy(found.Facts, facts)
	}
	return found, context.Cause(ctx)
}

// failure returns why an entry has no answer, or lacks the package of a platform. A refusal comes first.
func (found answers) failure(e *resolve.Entry) error {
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

// outranks reports whether an error is to be reported in place of an earlier one. Each may be nil.
func outranks(err, earlier error) bool {
	if err == nil || earlier == nil {
		return err != nil
	}
	return fact.KindOf(err).Refused() && !fact.KindOf(earlier).Refused()
}

// namesPackage reports whether an error is about one package, and so names it.
func namesPackage(err error) bool {
	var refusal *trust.Refusal
	return errors.As(err, &refusal) || fact.KindOf(err) == fact.NoPackage
}

// failures returns the sources and tools with a failure.
func (found answers) failures() map[string]bool {
	failed := map[string]bool{}
	for _, e := range found.Entries {
		if found.failure(e) != nil {
			failed[e.Address.String()] = true
		}
	}
	for _, a := range found.tools {
		if a.Err != nil {
			failed[a.Name] = true
		}
	}
	for _, a := range found.modules {
		if a.Err != nil {
			failed[a.Package()] = true
		}
	}
	return failed
}

// requires reports whether the manifest has an entry of a source.
func (found answers) requires(source string) bool {
	return slices.ContainsFunc(found.Entries, func(e *resolve.Entry) bool { return e.Address.String() == source })
}

// entries returns the resolved entries of providers.
func (found answers) entries() (entries []pin.Entry) {
	for _, e := range found.Entries {
		if e.Release != nil {
			entries = append(entries, pin.Entry{Requirement: pin.OfProvider(e.Address, e.Constraint), Version: e.Release.Version.String()})
		}
	}
	return entries
}

// release returns a version of a provider, nil if nothing selects it.
func (found answers) release(a provider.Address, version string) *resolve.Release {
	v, _ := provider.ParseVersion(version)
	for _, release := range found.Releases {
		if release.Source == a && release.Version == v {
			return release
		}
	}
	return nil
}

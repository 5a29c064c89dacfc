package pinedit

import (
	"context"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// wish is what a request wants of a requirement. The zero value wants no change.
type wish struct {
	text    string      // the new ref or constraint
	version string      // that it is to select; of a Git module, the ref or the tag of a commit
	model   requirement // the counterpart's, if a promotion copies its ref
	passed  []passedOver

	obstacle string // why there is no text
	failure  error  // of a server, in place of an obstacle
}

// passedOver is a later release that the request leaves out on purpose.
type passedOver struct {
	version, reason string
	flag            string // the --upgrade that takes it, if the reason ends in that flag and lacks a --root
}

// wisher makes the wishes of a request. It asks each question of a server once.
type wisher struct {
	Request
	requirements func(*pin.Consumer) []requirement
	listing      func(pin.Requirement) (*source.Listing, error)
	upstream     func(gitPackage string) module.Upstream
	isAncestor   func(ancestry) (bool, error)
}

type ancestry struct{ repository, ancestor, commit string }

func newWisher(ctx context.Context, request Request) wisher {
	p := request.Plan
	o := module.Options{Tool: p.Now.Tool, Direct: p.DirectCalls(), Facts: p.Now.Facts, Source: request.Source}
	w := wisher{Request: request}
	w.requirements = once.Memoize(func(c *pin.Consumer) []requirement { return requirementsOf(p, c) })
	w.listing = once.Each(func(r pin.Requirement) (*source.Listing, error) { return pin.List(ctx, request.Source, p.Now.Tool, r) })
	w.upstream = once.Memoize(func(gitPackage string) module.Upstream {
		o := o
		o.Calls = []fact.Module{{Source: gitPackage}}
		found, err := module.Survey(ctx, o)
		if err != nil {
			return module.Upstream{Err: err}
		}
		return found[0]
	})
	w.isAncestor = once.Each(func(a ancestry) (bool, error) {
		s, _ := module.ParseSource(a.repository, p.Now.Tool) // it is in normal form
		return module.IsAncestor(ctx, o, s, a.ancestor, a.commit)
	})
	return w
}

// names returns the names by which --upgrade can mean a requirement, the narrowest first.
func (r requirement) names() []Name {
	if r.git.IsGit() {
		return []Name{{r.git.Package, r.subdir}, {r.Source, r.subdir}, {r.git.Package, ""}, {r.Source, ""}}
	}
	return []Name{{r.Source, r.subdir}, {r.Source, ""}}
}

// nameInAdvice returns the one of its names that advice uses for a requirement. The modules of a repository may have separate releases.
func (r requirement) nameInAdvice() Name {
	if r.git.IsGit() {
		return Name{r.Source, r.subdir}
	}
	return Name{Source: r.Source}
}

// named returns the version or tag that --upgrade gives for a requirement, if it names its source.
func (r Request) named(required requirement) (version string, isNamed bool) {
	for _, name := range required.names() {
		if version, isNamed = r.Named[name]; isNamed {
			break
		}
	}
	return version, isNamed
}

func (w wisher) wishFor(ctx context.Context, r requirement) wish {
	version, isNamed := w.named(r)
	isPromotion := len(w.Plan.Upgrade.Like) > 0 && version == ""
	switch {
	case !isNamed && !w.All:
		return wish{}
	case r.isRemote && !isNamed && (!isPromotion || r.Kind == pin.Module): // it changes with the module that has it
		return wish{}
	case isPromotion && r.consumer.FollowsCallers():
		return wish{}
	case isPromotion && r.git.IsGit():
		return w.promotedRef(r)
	case isPromotion:
		return w.promotedConstraint(r)
	case r.git.IsGit() && version != "":
		return w.namedTag(r, version)
	case r.git.IsGit():
		return w.upgradedTag(r)
	case version != "":
		return wishForVersion(r, version)
	case r.exact() != "":
		return w.upgradedVersion(ctx, r)
	}
	return wish{}
}

// wishForVersion returns the wish that lets a constraint select a version.
func wishForVersion(r requirement, version string) wish {
	if r.exact() == version || r.exact() == "" && (r.Constraint == "" || r.Allows(version)) {
		return wish{}
	}
	text, err := moved(r.Requirement, version)
	if err != nil {
		return wish{version: version, obstacle: err.Error()}
	}
	return wish{text: text, version: version}
}

// isCompatible reports whether two versions or tags have the same major version, and below 1.0 the same minor version. It is false unless
// both are versions of one series.
func isCompatible(version, other string) bool {
	a, isVersion := module.ParseTag(version)
	b, isOtherVersion := module.ParseTag(other)
	switch {
	case !isVersion, !isOtherVersion, a.Prefix != b.Prefix, a.Numbers[0] != b.Numbers[0]:
		return false
	case a.Numbers[0] > 0, len(a.Numbers) == 1, len(b.Numbers) == 1:
		return true
	}
	return a.Numbers[1] == b.Numbers[1]
}

func isNewer(version, other string) bool {
	return version != "" && provider.CompareVersions(version, other) > 0
}

// flagFor returns the --upgrade that names a version or a tag for a requirement. A valid source holds no secret.
func (w wisher) flagFor(r requirement, version string) string {
	name := pin.Short(r.Source, w.Plan.Now.Tool)
	if subdir := r.nameInAdvice().Subdir; subdir != "" {
		name += "//" + subdir
	}
	return shell.Word("--upgrade=" + name + ":" + version)
}

// passOver leaves a release out, and says how to get it.
func (w wisher) passOver(r requirement, version, why string) passedOver {
	flag := w.flagFor(r, version)
	return passedOver{version, why + ". To take it, name it: " + flag, flag}
}

const mayBeIncompatible = "this release may be incompatible"

// failureOf puts the source before the error of its server.
func failureOf(source string, err error) error {
	return fact.Errorf(fact.KindOf(err), "%s: %w", module.Shown(source), err)
}

// upgradedVersion wants the newest compatible release in place of an exact version.
func (w wisher) upgradedVersion(ctx context.Context, r requirement) (wanted wish) {
	anyVersion := pin.Requirement{Kind: r.Kind, Source: r.Source}
	listing, err := w.listing(anyVersion)
	if err != nil {
		return wish{failure: failureOf(r.Source, err)}
	}
	successors := xslices.Filter(w.Plan.Excluded.Others(r.Source, listing.Versions), func(version string) bool {
		return isNewer(anyVersion.Newest([]string{version}), r.exact())
	})
	compatible, numbers := anyVersion, strings.Split(r.exact(), ".")
	if compatible.Constraint = "~> " + numbers[0] + ".0"; numbers[0] == "0" {
		compatible.Constraint = "~> 0." + numbers[1] + ".0"
	}
	version, _, err := w.Source.Select(ctx, compatible.Releases(successors, r.exact()))
	if err != nil && fact.KindOf(err) != fact.TooYoung {
		wanted.failure = failureOf(r.Source, err)
	} else if isNewer(version, r.exact()) {
		wanted = wishForVersion(r, version)
	}
	if newest := anyVersion.Newest(successors); newest != "" && !compatible.Allows(newest) {
		wanted.passed = append(wanted.passed, w.passOver(r, newest, mayBeIncompatible))
	}
	return wanted
}

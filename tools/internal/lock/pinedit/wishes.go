package pinedit

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// wish is what a request wants of a requirement. The zero value wants no change.
type wish struct {
	text    string // the new ref or constraint
	version string // that it is to select; of a Git module, the ref
	beyond  string // a later release that an upgrade leaves out

	obstacle string // why there is no text
	failure  error  // of a server, in place of an obstacle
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

// named returns the version or tag that --upgrade gives for the source of a requirement, if it names that source.
func (r Request) named(required requirement) (version string, isNamed bool) {
	if !required.git.IsGit() {
		version, isNamed = r.Sources[required.Source]
	} else if version, isNamed = r.Tags[required.git.Package]; !isNamed {
		version, isNamed = r.Tags[required.Source]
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
	case r.git.IsReleaseTag():
		return w.upgradedTag(r, version)
	case r.exact() == "", r.exact() == version:
		return wish{}
	case version != "":
		return wish{text: r.withExact(version), version: version}
	}
	return w.upgradedVersion(ctx, r)
}

// compatibleWith allows a version and its successors in the same major version, or below 1.0 in the same minor version.
func compatibleWith(r requirement, version string) pin.Requirement {
	v, _ := provider.ParseVersion(version) // zero for a tag that is no valid version, which then has no successor
	major, minor, _ := strings.Cut(v.String(), ".")
	limit := "~> " + major + ".0"
	if minor, _, _ = strings.Cut(minor, "."); major == "0" {
		limit = "~> 0." + minor + ".0"
	}
	return pin.Requirement{Kind: r.Kind, Source: r.Source, Constraint: limit}
}

func isNewer(version, other string) bool {
	return version != "" && provider.CompareVersions(version, other) > 0
}

func (w wisher) upgradedVersion(ctx context.Context, r requirement) (wanted wish) {
	anyVersion := pin.Requirement{Kind: r.Kind, Source: r.Source}
	listing, err := w.listing(anyVersion)
	if err != nil {
		return wish{failure: fact.Errorf(fact.KindOf(err), "%s: %w", r.Source, err)}
	}
	allowed := compatibleWith(r, r.exact())
	successors := xslices.Filter(w.Plan.Excluded.Others(r.Source, listing.Versions), func(version string) bool {
		return isNewer(anyVersion.Newest([]string{version}), r.exact())
	})
	if newest := anyVersion.Newest(successors); !allowed.Allows(newest) {
		wanted.beyond = newest
	}
	version, _, err := w.Source.Select(ctx, allowed.Releases(successors, r.exact()))
	if err != nil && fact.KindOf(err) != fact.TooYoung {
		wanted.failure = fact.Errorf(fact.KindOf(err), "%s: %w", r.Source, err)
	} else if isNewer(version, r.exact()) {
		wanted.text, wanted.version = r.withExact(version), version
	}
	return wanted
}

// inQuery escapes what would end or change the value of an argument in a URL.
var inQuery = strings.NewReplacer("%", "%25", "+", "%2B", "&", "%26", "#", "%23", ";", "%3B")

// upgradedTag stays in the series of a tag, such as net/ in net/v1.2.0.
func (w wisher) upgradedTag(r requirement, named string) (wanted wish) {
	series, current := module.TagVersion(r.git.Ref())
	if named != "" {
		if ofNamed, _ := module.TagVersion(named); ofNamed == series {
			wanted.version = named
		}
	} else {
		found := w.upstream(r.git.Package)
		if found.Err != nil && len(found.NewerTags) == 0 { // a deleted tag may have a successor
			return wish{failure: fact.Errorf(fact.KindOf(found.Err), "%s: %w", module.Shown(r.git.Package), found.Err)}
		}
		for _, tag := range found.NewerTags {
			if _, version := module.TagVersion(tag); compatibleWith(r, current).Allows(version) {
				wanted.version = tag
			} else if (pin.Requirement{Kind: pin.Module}).Allows(version) { // which a prerelease is not
				wanted.beyond = tag
			}
		}
		if _, version := module.TagVersion(wanted.version); version != "" && strings.HasPrefix(current, version+"-") {
			wanted.obstacle, wanted.failure = w.whyNotReleased(r, wanted.version)
		}
	}
	if wanted.version == "" || wanted.obstacle != "" || wanted.failure != nil {
		return wanted
	}
	if strings.HasPrefix(r.git.Ref(), "refs/tags/") {
		wanted.version = "refs/tags/" + strings.TrimPrefix(wanted.version, "refs/tags/")
	}
	if wanted.version == r.git.Ref() {
		return wish{}
	}
	wanted.text = inQuery.Replace(wanted.version)
	return wanted
}

// whyNotReleased says why a tag must not replace one with the same numbers and a suffix, or returns "". v1.2.0-rc1 precedes v1.2.0, but
// v1.2.0-hotfix follows it.
func (w wisher) whyNotReleased(r requirement, tag string) (string, error) {
	release := withRef(r.git.Package, inQuery.Replace(tag))
	found := w.upstream(release)
	if found.Err != nil {
		return "", fact.Errorf(fact.KindOf(found.Err), "%s: %w", module.Shown(release), found.Err)
	}
	if isAncestor, err := w.isAncestor(ancestry{release, r.commit(w.Plan), found.Revision}); isAncestor || err != nil {
		return "", err
	}
	return "the history of " + tag + " lacks the directory's locked commit", nil
}

// counterpartsOf returns what the counterparts of a consumer write in place of a requirement, preferably in a module of the same name.
func (w wisher) counterpartsOf(r requirement) (all []requirement) {
	for _, c := range w.Plan.CounterpartsOf(r.consumer) {
		all = append(all, xslices.Filter(w.requirements(c), func(other requirement) bool {
			return other.Source == r.Source && other.git.Subdir == r.git.Subdir && !other.isRemote
		})...)
	}
	all = xslices.Prefer(all, func(other requirement) bool { return path.Base(other.call.Site) == path.Base(r.call.Site) })
	all = xslices.Prefer(all, func(other requirement) bool { return other.address == r.address })
	return xslices.Prefer(all, func(other requirement) bool {
		return path.Base(other.file) == path.Base(r.file) && r.Kind == pin.Provider
	})
}

func textsOf(all []requirement) []string {
	return slices.Compact(slices.Sorted(slices.Values(xslices.Map(all, func(r requirement) string { return r.Constraint }))))
}

func disagreement(values []string) string {
	return `the counterparts in --like disagree: "` + strings.Join(values, `" or "`) + `". Narrow --like`
}

func (w wisher) promotedConstraint(r requirement) wish {
	tested := w.Plan.Tested(r.consumer, pin.Use{Requirement: r.Requirement, Call: r.call})
	if len(tested) == 0 {
		return wish{}
	}
	wanted, old := wish{version: tested[len(tested)-1]}, r.use(w.Plan).Old
	isEdited := r.exact() == "" && old != "" && !r.Allows(old) // by the user, since the last lock
	if slices.ContainsFunc(tested, r.Allows) || isNewer(old, wanted.version) || isNewer(r.exact(), wanted.version) || isEdited {
		return wish{} // the promotion says why it leaves a version
	}
	var exclusions []string
	for term := range strings.SplitSeq(r.Constraint, ",") {
		if term = strings.TrimSpace(term); strings.HasPrefix(term, "!=") {
			exclusions = append(exclusions, term)
		}
	}
	texts := textsOf(xslices.Filter(w.counterpartsOf(r), func(other requirement) bool { return other.Allows(wanted.version) }))
	switch {
	case len(tested) > 1:
		wanted.obstacle = disagreement(tested)
	case r.exact() != "":
		wanted.text = r.withExact(wanted.version)
	case !(pin.Requirement{Kind: r.Kind, Constraint: strings.Join(append(exclusions, ">= 0"), ", ")}).Allows(wanted.version) &&
		len(exclusions) > 0:
		wanted.obstacle = "its constraint excludes this release with !=, which is never removed"
	case len(texts) > 1:
		wanted.obstacle = disagreement(texts)
	case cmp.Or(texts...) == "":
		wanted.obstacle = "the counterpart in --like has no constraint to copy"
	default:
		theirs := strings.Split(strings.Join(strings.Fields(texts[0]), ""), ",")
		isCopied := func(term string) bool { return slices.Contains(theirs, strings.Join(strings.Fields(term), "")) }
		wanted.text = strings.Join(append(texts, slices.DeleteFunc(exclusions, isCopied)...), ", ")
	}
	return wanted
}

func (w wisher) promotedRef(r requirement) wish {
	others := w.counterpartsOf(r)
	if len(others) == 0 || slices.ContainsFunc(others, func(other requirement) bool { return other.git.Ref() == r.git.Ref() }) {
		return wish{}
	}
	theirs := others[0]
	wanted := wish{version: theirs.git.Ref()}
	if texts := textsOf(others); len(texts) > 1 {
		wanted.obstacle = disagreement(texts)
	} else if wanted.obstacle, wanted.failure = w.whyNotCopied(r, theirs); wanted.obstacle == "" && wanted.failure == nil {
		wanted.text = theirs.Constraint
	}
	return wanted
}

// whyNotCopied says why a promotion must not replace a ref with that of the counterpart, or returns "".
func (w wisher) whyNotCopied(own, theirs requirement) (string, error) {
	ref, other := own.git.Ref(), theirs.git.Ref()
	mayBeHotfix := strings.HasPrefix(ref, other+"-") // v1.2.0-rc1 precedes v1.2.0, but v1.2.0-hotfix follows it
	if module.IsNewerRef(ref, other) {
		return "it is newer than the ref of the counterpart in --like: " + other, nil
	}
	ownIsBranch, errOwn := w.isBranch(own)
	theirsIsBranch, errTheirs := w.isBranch(theirs)
	switch err := cmp.Or(errOwn, errTheirs); {
	case err != nil:
		return "", err
	case other == "":
		return "the counterpart in --like names no ref of this module", nil
	case theirsIsBranch && !ownIsBranch:
		return fmt.Sprintf("the counterpart in --like follows the branch %s, which never replaces a tag or commit", other), nil
	case module.IsNewerRef(other, ref) && !mayBeHotfix, w.IsAdvice:
		return "", nil
	}
	isAncestor, err := w.isAncestor(ancestry{theirs.git.Package, own.commit(w.Plan), theirs.commit(w.Plan)})
	if isAncestor || err != nil {
		return "", err
	}
	return fmt.Sprintf("the counterpart in --like has %s, whose history lacks the directory's locked commit", other), nil
}

func (w wisher) isBranch(r requirement) (bool, error) {
	if !r.git.MayBeBranch() || w.IsAdvice {
		return r.git.LooksLikeBranch(), nil
	}
	found := w.upstream(r.git.Package)
	if found.Kind == "" && fact.KindOf(found.Err) != fact.NotFound {
		return false, fact.Errorf(fact.KindOf(found.Err), "%s: %w", module.Shown(r.git.Package), found.Err)
	}
	return found.Kind == module.Branch, nil
}

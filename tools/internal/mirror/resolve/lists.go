package resolve

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/mirror/trust"
	"rules_tf_mirror/tools/internal/support/parallel"
)

// response is the download response of a platform.
type response struct {
	platform provider.Platform
	*source.Package
}

// responses returns the responses that name a version's signed lists. A mirror knows neither keys nor lists, so its
// response counts only if no platform comes from a registry.
func (r *run) responses(release *Release) []response {
	var ofRegistry, ofMirror []response
	for _, platform := range r.Request.Platforms {
		switch answer := release.Answers[platform]; {
		case answer == nil:
		case answer.Mirror == "":
			ofRegistry = append(ofRegistry, response{platform, answer})
		default:
			ofMirror = []response{{platform, answer}}
		}
	}
	if len(ofRegistry) == 0 {
		return ofMirror
	}
	return ofRegistry
}

// signedLists returns the distinct lists of a version; most have one. If the registry signs one per platform, those of all
// its platforms are fetched. Then the verified hashes do not depend on which platforms are configured, and they cover a
// dependency lock that terraform wrote on any platform.
func (r *run) signedLists(ctx context.Context, release *Release, responses []response) ([]trust.List, error) {
	lists, err := r.fetchLists(ctx, responses)
	if err != nil || responses[0].Mirror != "" || !isPartial(release, responses[0], lists) {
		return lists, err
	}
	more, err := r.remainingResponses(ctx, release)
	if err != nil {
		return nil, err
	}
	return r.fetchLists(ctx, slices.Concat(responses, more))
}

// isPartial reports whether platforms that were not queried may have lists of their own.
func isPartial(release *Release, first response, lists []trust.List) bool {
	isDifferent := func(list trust.List) bool { return !bytes.Equal(list.Sums.Bytes, lists[0].Sums.Bytes) }
	if slices.ContainsFunc(lists, isDifferent) {
		return true
	}
	isUnlisted := func(platform provider.Platform) bool { return !lists[0].Mentions(release.Version, platform) }
	if isUnlisted(first.platform) {
		return false // the list is missing or wrong
	}
	return first.HasOwnList() || slices.ContainsFunc(release.unqueriedPlatforms(), isUnlisted)
}

// unqueriedPlatforms returns the platforms that are known to have a package, and have no response in this run.
func (r *Release) unqueriedPlatforms() []provider.Platform {
	known := r.SHA256()
	if r.recorded != nil {
		maps.Copy(known, r.recorded.ZH)
	}
	maps.DeleteFunc(known, func(platform provider.Platform, _ string) bool { return r.Answers[platform] != nil })
	return slices.Collect(maps.Keys(known))
}

// remainingResponses queries the registry for the platforms of a version that have no response yet. Platforms that it does
// not serve are left out, unless mayLeaveOut objects.
func (r *run) remainingResponses(ctx context.Context, release *Release) ([]response, error) {
	platforms := release.unqueriedPlatforms()
	listing, err := r.Source.Versions(ctx, release.Source)
	if isOutage(err) {
		return nil, err
	}
	if err == nil {
		platforms = append(platforms, listing.PlatformsOf(release.Version)...)
	}
	slices.SortFunc(platforms, func(a, b provider.Platform) int { return strings.Compare(a.String(), b.String()) })
	type query struct {
		response
		err error
	}
	var queries []*query
	for _, platform := range slices.Compact(platforms) {
		if release.Answers[platform] == nil {
			queries = append(queries, &query{platform: platform})
		}
	}
	parallel.Each(parallel.All, queries, func(q *query) {
		if q.Package, q.err = r.locate(ctx, release, q.platform); q.err == nil {
			_, _, q.err = r.Source.SignedList(ctx, q.Package)
		}
	})
	var responses []response
	for _, q := range queries {
		isRecorded := release.recorded != nil && release.recorded.ZH[q.platform] != ""
		if q.err != nil && !mayLeaveOut(fact.KindOf(q.err), isRecorded) {
			return nil, fmt.Errorf("for %s: %w", q.platform, q.err)
		}
		if q.err == nil && q.Mirror == "" {
			responses = append(responses, q.response)
		}
	}
	return responses, nil
}

// mayLeaveOut reports whether verification goes on without an unused platform that failed. The hashes must not depend on an
// outage. A recorded hash that is left out counts as removed by the publisher, which only "not found" is evidence of.
func mayLeaveOut(failure fact.Kind, isRecorded bool) bool {
	isGone := failure == fact.NotFound || failure == fact.NoPackage
	return isGone || !isRecorded && failure != fact.Unreachable
}

func isOutage(err error) bool { return err != nil && fact.KindOf(err) == fact.Unreachable }

// fetchLists fetches the lists that responses name, and returns each distinct one with its platforms.
func (r *run) fetchLists(ctx context.Context, responses []response) ([]trust.List, error) {
	type download struct {
		response
		list trust.List
		err  error
	}
	var downloads []*download
	for _, answer := range responses {
		downloads = append(downloads, &download{response: answer, list: trust.List{Keys: answer.Keys}})
	}
	parallel.Each(parallel.All, downloads, func(d *download) { d.list.Sums, d.list.Signature, d.err = r.Source.SignedList(ctx, d.Package) })
	var lists []trust.List
	var err error
	for _, d := range downloads {
		err = cmp.Or(err, d.err)
		i := slices.IndexFunc(lists, func(list trust.List) bool { return sameList(list, d.list) })
		if i < 0 {
			i = len(lists)
			lists = append(lists, d.list)
		}
		lists[i].Platforms = append(lists[i].Platforms, d.platform)
	}
	return lists, err
}

func sameList(a, b trust.List) bool {
	return bytes.Equal(a.Sums.Bytes, b.Sums.Bytes) && bytes.Equal(a.Signature.Bytes, b.Signature.Bytes) && slices.Equal(a.Keys, b.Keys)
}

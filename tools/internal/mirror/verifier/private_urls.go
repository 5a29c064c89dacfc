package verifier

import (
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Rule: a URL that came through a host or network_mirror block of the user's CLI configuration is private, because it may contain
// credentials. It is neither recorded nor printed. Earlier releases recorded such URLs, so the mode Write removes them, and every mode
// warns about them.

// hostBlocks returns the user's blocks through which a provider or module may be located.
func hostBlocks(job Job, about fact.Key) []*source.HostBlock {
	if about.Subject == fact.OfModule {
		host, _, _ := strings.Cut(about.Source, "/")
		if block := job.Source.ModuleBlock(host); block != nil && fact.IsRegistryModule(about.Source) {
			return []*source.HostBlock{block}
		}
		return nil
	}
	a, err := provider.ParseAddress(about.Source, job.Request.Tool)
	if err != nil {
		return nil
	}
	return job.Source.ProviderBlocks(a)
}

// privateURLs returns the keys of the facts with a URL that came through one of the user's blocks.
func privateURLs(job Job, facts fact.Facts) (keys []string) {
	for key := range facts {
		address := facts.URL(key)
		isSupplier := func(block *source.HostBlock) bool { return block.Supplied(address) }
		if address != "" && slices.ContainsFunc(hostBlocks(job, fact.ParseKey(key)), isSupplier) {
			keys = append(keys, key)
		}
	}
	return keys
}

// withoutPrivateURLs returns a copy of facts without the URLs that privateURLs finds.
func withoutPrivateURLs(job Job, facts fact.Facts) fact.Facts {
	facts = maps.Clone(facts)
	for _, key := range privateURLs(job, facts) {
		facts.RemoveURL(key)
	}
	return facts
}

// warnOfPrivateURLs tells the user to change the credentials that the lock file has disclosed.
func warnOfPrivateURLs(job Job, recorded fact.Facts, report *Report) {
	sources := xslices.Set(xslices.Map(privateURLs(job, recorded), sourceOf))
	if len(sources) == 0 {
		return
	}
	state := "has URLs that came through a host or network_mirror block of your CLI configuration; " +
		"run `" + hub.LockCommand() + "` to remove them"
	if job.Mode == Write {
		state = "had URLs that came through a host or network_mirror block of your CLI configuration; they were removed"
	}
	report.warn("MODULE.bazel.lock %s. If that block's URL contains credentials, change them: "+
		"version control keeps the old file. Affected: %s", state, strings.Join(slices.Sorted(maps.Keys(sources)), ", "))
}

// locatedThroughBlocks returns the keys of the packages that were located through one of the user's blocks in this run.
func locatedThroughBlocks(job Job, found findings) (keys []string) {
	for _, release := range found.Releases {
		for platform, answer := range release.Answers {
			if answer.Fact.LacksURL() {
				keys = append(keys, fact.PackageKey(release.Source, release.Version, platform))
			}
		}
	}
	for _, a := range found.modules {
		if key := fact.ModulePackageKey(a.Name); a.Asked && len(hostBlocks(job, fact.ParseKey(key))) > 0 {
			keys = append(keys, key)
		}
	}
	return keys
}

// warnOfUnconfirmedURLs names the hosts of the recorded URLs that a check cannot confirm, because the user's blocks have answered in place
// of the registry. The check does not request those URLs. An attacker who has edited one could serve the right bytes there, and would have
// chosen whom the check contacts.
func warnOfUnconfirmedURLs(job Job, known factSets, found findings, report *Report) {
	recorded, unconfirmed := withoutPrivateURLs(job, known.workingTree), map[string]bool{}
	for _, key := range locatedThroughBlocks(job, found) {
		address := recorded.URL(key)
		if isInBase := job.Base != "" && address == known.committed.URL(key); address != "" && !isInBase {
			unconfirmed[sourceOf(key)+" ("+shownURL(address)+")"] = true
		}
	}
	if len(unconfirmed) > 0 {
		report.warn("MODULE.bazel.lock has URLs that cannot be confirmed through the servers of your CLI configuration. "+
			"Downloads from them are still verified. Review the hosts, or run the check without that configuration: %s",
			strings.Join(slices.Sorted(maps.Keys(unconfirmed)), ", "))
	}
}

// shownURL returns what may be printed of a recorded URL.
func shownURL(text string) string {
	if u, err := url.Parse(text); err == nil && u.Host != "" {
		return "a URL on " + printable.Short(u.Hostname(), 253)
	}
	return "an invalid URL"
}

// shownFact returns a recorded fact as a difference may print it. Its URL may have come through anyone's host block, so only the host is
// shown.
func shownFact(key string, raw json.RawMessage) json.RawMessage {
	about := fact.ParseKey(key)
	var members map[string]any
	if about.Topic != fact.PackageTopic || about.Subject == fact.OfTool || json.Unmarshal(raw, &members) != nil {
		return raw
	}
	for _, name := range []string{"download_url", "repository"} {
		if text, ok := members[name].(string); ok {
			members[name] = shownURL(text)
		}
	}
	return fact.Encode(members)
}

package lock

import (
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/source"
)

// hostBlock returns the user's host block for the registry of a provider or module, or nil.
func (r *run) hostBlock(about fact.Key) *source.HostBlock {
	if about.Subject == fact.OfModule {
		if !fact.IsRegistryModule(about.Source) {
			return nil
		}
		host, _, _ := strings.Cut(about.Source, "/")
		return r.Source.ModuleBlock(host)
	}
	a, err := provider.ParseAddress(about.Source, r.Request.Tool)
	if err != nil {
		return nil
	}
	return r.Source.ProviderBlock(a)
}

// servedHosts returns the hosts where packages were located in this run, by the keys of their facts.
func (r *run) servedHosts() map[string]string {
	hosts := map[string]string{}
	for _, release := range r.result.Releases {
		for platform, answer := range release.Answers {
			hosts[fact.PackageKey(release.Source, release.Version, platform)] = answer.Host
		}
	}
	for _, a := range r.modules {
		hosts[fact.ModulePackageKey(a.Name)] = a.Host
	}
	return hosts
}

// privateURLs returns the keys of the facts with a URL that came through one of the user's host blocks. Earlier releases
// recorded those.
func (r *run) privateURLs(facts fact.Facts) (keys []string) {
	served := r.servedHosts()
	for key := range facts {
		if address := facts.URL(key); address != "" && r.hostBlock(fact.ParseKey(key)).Supplied(address, served[key]) {
			keys = append(keys, key)
		}
	}
	return keys
}

// withoutPrivateURLs returns a copy of facts without the URLs that privateURLs finds.
func (r *run) withoutPrivateURLs(facts fact.Facts) fact.Facts {
	facts = maps.Clone(facts)
	for _, key := range r.privateURLs(facts) {
		facts.RemoveURL(key)
	}
	return facts
}

// warnOfPrivateURLs tells the user to change credentials that the lockfile has disclosed.
func (r *run) warnOfPrivateURLs() {
	sources := map[string]bool{}
	for _, key := range r.privateURLs(r.recorded) {
		sources[sourceOf(key)] = true
	}
	if len(sources) == 0 {
		return
	}
	state := "has URLs that came through a host block of your CLI configuration; run the lock target to remove them"
	if r.Check == Write {
		state = "had URLs that came through a host block of your CLI configuration; they were removed"
	}
	r.report.warn("MODULE.bazel.lock %s. If that block's URL contains credentials, change the login: "+
		"version control keeps the old lockfile. Affected: %s", state, strings.Join(slices.Sorted(maps.Keys(sources)), ", "))
}

// keepsRecorded reports whether a recorded package stays, although it was found with or without a URL this time. Upgrading a
// module by name records the archive that this user gets.
func (r *run) keepsRecorded(key string, found json.RawMessage) bool {
	isNamed := slices.Contains(r.UpgradeModules, sourceOf(key))
	return !isNamed && fact.SameContent(key, r.recorded[key], found)
}

// shownFact returns a recorded fact for a difference. Its URL may have come through anyone's host block, so only the host is
// shown.
func shownFact(key string, raw json.RawMessage) json.RawMessage {
	about := fact.ParseKey(key)
	var members map[string]any
	if about.Topic != fact.PackageTopic || about.Subject == fact.OfTool || json.Unmarshal(raw, &members) != nil {
		return raw
	}
	for _, name := range []string{"download_url", "repository"} {
		if text, ok := members[name].(string); ok {
			members[name] = "an invalid URL"
			if u, err := url.Parse(text); err == nil && u.Host != "" {
				members[name] = "a URL on " + u.Hostname()
			}
		}
	}
	return fact.Encode(members)
}

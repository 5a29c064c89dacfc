// Package source finds out which versions a provider has and where their packages are, in registries and mirrors.
//
// Set decides which source serves which provider. By default that is the registry on the host of the provider's
// address. A request can name other sources, or say that the CLI configuration of terraform or tofu names them. Of
// the CLI configuration, tokens and host blocks count in any case. It is read at the first question, so a request
// that its recorded facts answer does not depend on it.
//
// Answers are text from outside. Nothing of them is trusted here: each is checked for what a fact may hold, and package
// trust decides about the content.
package source

import (
	"context"
	"fmt"
	"iter"
	"net/url"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/trust"
)

// source has packages of providers: registries, and all kinds of mirrors. Errors are *fact.Error, or the cause of ctx's
// end.
type source interface {
	// versions returns what the source lists. NotFound: it does not know the provider.
	versions(ctx context.Context, a provider.Address) (*Listing, error)
	// locate returns where a package is. NoPackage: the source has none (404).
	locate(ctx context.Context, q question) (*Package, error)
}

// Listing is the version list of a provider or a module.
type Listing struct {
	Versions []string // as listed: unsorted, perhaps repeated, perhaps no versions
	Warnings []string // for the user; they do not name the provider

	Deprecations map[string]string // the notices of a module, by listed version

	groups     []versionGroup
	protocols  map[string][]string // plugin protocols by listed version, where the source says them
	discovered discoveries
}

// Platforms yields the versions whose platforms the source lists. The slices are shared.
func (l *Listing) Platforms() iter.Seq2[string, []provider.Platform] {
	return func(yield func(string, []provider.Platform) bool) {
		for _, g := range l.groups {
			for _, version := range g.versions {
				if len(g.platforms) > 0 && !yield(version, g.platforms) {
					return
				}
			}
		}
	}
}

// PlatformsOf returns the platforms that the source lists for a version.
func (l *Listing) PlatformsOf(v provider.Version) (all []provider.Platform) {
	for text, platforms := range l.Platforms() {
		if listed, err := provider.ParseVersion(text); err == nil && listed == v {
			all = append(all, platforms...)
		}
	}
	return all
}

// versionGroup is a run of versions with the same platforms. Lists stay in memory, where a map by version is much larger.
type versionGroup struct {
	versions  []string
	platforms []provider.Platform
}

// Package is what a source answers about the package of one platform.
type Package struct {
	Fact     fact.Package // what may be recorded
	Keys     []trust.SigningKey
	Hashes   map[provider.Platform][]provider.Hash // what tofu's registry says about all platforms; may be nil
	Mirror   string                                // names the mirror that answered; empty: the provider's own registry
	Warnings []string

	question        question
	sums, signature string   // references to SHA256SUMS and its signature; empty if the answer names none
	base            *url.URL // where these references start
	public          bool     // the answer came from a public address
	fetch           fetcher  // nil if only a new answer tells where the package is
}

// NamesList reports whether the answer has the URL of a SHA256SUMS.
func (p *Package) NamesList() bool { return p.sums != "" }

// HasOwnList reports whether the URL of the package's SHA256SUMS names its platform, which suggests one list per platform.
func (p *Package) HasOwnList() bool {
	location, _, _ := strings.Cut(strings.ToLower(p.sums), "?")
	return strings.Contains(location, p.question.platform.OS) && strings.Contains(location, p.question.platform.Arch)
}

// question asks for the package of one platform.
type question struct {
	address  provider.Address
	version  provider.Version
	platform provider.Platform
}

// String names the package in messages.
func (q question) String() string {
	return fmt.Sprintf("%s %s for %s", q.address, q.version, q.platform)
}

// filename returns the usual name of the package's zip.
func (q question) filename() string {
	return fmt.Sprintf("terraform-provider-%s_%s_%s.zip", q.address.Type, q.version, q.platform)
}

// isFilename reports whether a name has the package's version and platform. Package trust checks the provider's name,
// in the signed list.
func (q question) isFilename(name string) bool {
	if platform, ok := provider.PlatformInFilename(name, q.version); ok {
		return platform == q.platform
	}
	_, text, platform, ok := provider.SplitFilename(name)
	v, err := provider.ParseVersion(text)
	return ok && err == nil && v == q.version && platform == q.platform
}

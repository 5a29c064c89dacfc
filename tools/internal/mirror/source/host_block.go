package source

import (
	"cmp"
	"encoding/base64"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
)

// HostBlock is a server that the user's CLI configuration declares, in a host or network_mirror block. Its URL may have
// credentials in its path, as for Nexus, or work only on this machine. The same goes for every URL that its responses lead
// to, so none of them is recorded or printed. A nil HostBlock hides nothing.
type HostBlock struct {
	host    string // that the server stands in for
	base    *url.URL
	secrets []string // what the path may hold of credentials, in each spelling, the longest first
}

// commonSegments are fixed parts of the paths of registries.
var commonSegments = []string{"artifactory", "modules", "packages", "providers", "registry", "repository", "terraform"}

// publicHosts serve the packages of the public registries. A URL on one of them works for everybody.
var publicHosts = []string{"bitbucket.org", "github.com", "gitlab.com", "releases.hashicorp.com"}

// newHostBlock returns the block of a host, and has the debug log hide what errors hide. Proxies often have that host's name in their
// path, where it is no secret.
func newHostBlock(host string, base *url.URL) *HostBlock {
	var spellings []string
	for escaped := range strings.SplitSeq(base.EscapedPath(), "/") {
		segment, _ := url.PathUnescape(escaped) // EscapedPath is valid
		spellings = append(spellings, escaped, segment, url.QueryEscape(segment), strings.TrimRight(segment, "="))
		if login, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(segment, "=")); err == nil {
			_, password, _ := strings.Cut(string(login), ":")
			spellings = append(spellings, password)
		}
	}
	secrets := slices.DeleteFunc(spellings, func(text string) bool {
		return len(text) < printable.MinSecret || text == host || slices.Contains(commonSegments, text)
	})
	slices.SortFunc(secrets, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	debuglog.Hide(secrets...)
	debuglog.HidePaths()
	return &HostBlock{host, base, secrets}
}

// tokenBlock returns a block whose only secret is the server's token, or nil. It is for URLs that repeat the token.
func (s *server) tokenBlock() *HostBlock {
	token := s.token.Reveal()
	if len(token) < printable.MinSecret {
		return nil
	}
	return &HostBlock{host: s.host, base: s.base, secrets: []string{url.QueryEscape(token), url.PathEscape(token), token}}
}

// IsDisclosedBy reports whether a URL has a secret of the block, however it is escaped.
func (b *HostBlock) IsDisclosedBy(address string) bool {
	unescaped, _ := url.PathUnescape(address)
	isThere := func(secret string) bool {
		return strings.Contains(address, secret) || strings.Contains(unescaped, secret)
	}
	return b != nil && slices.ContainsFunc(b.secrets, isThere)
}

// ProviderBlocks returns the blocks through which a provider may be located.
func (s *Set) ProviderBlocks(a provider.Address) (blocks []*HostBlock) {
	methods := s.methods
	if installation := s.config().Installation; s.followsConfig() && installation != nil {
		methods = installation.Methods
	}
	isDirect := len(methods) == 0
	for _, m := range methods {
		switch {
		case !m.Admits(a):
		case m.Kind == cliconfig.Direct:
			isDirect = true
		case m.Kind == cliconfig.NetworkMirror && s.followsConfig():
			blocks = append(blocks, newHostBlock(a.Host, m.URL))
		}
	}
	_, isOverridden := s.hosts[a.Host]
	if block := s.hostBlock(a.Host, providerRegistry); block != nil && isDirect && !isOverridden {
		blocks = append(blocks, block)
	}
	return blocks
}

// ModuleBlock returns the host block through which the module registry of a host is queried, or nil.
func (s *Set) ModuleBlock(name string) *HostBlock {
	host, err := provider.ParseHost(name)
	if err != nil {
		return nil
	}
	return s.hostBlock(host, moduleRegistry)
}

func (s *Set) hostBlock(host string, kind registryKind) *HostBlock {
	base, err := findService(discoveryURL(host), s.config().Hosts[host].Services, kind)
	if err != nil {
		return nil // a query reports an invalid block
	}
	return newHostBlock(host, base)
}

// Supplied reports whether a recorded URL came through the block. That is so for a URL on the block's host, on loopback, or
// with a secret of the block's path. A block that names the registry's own host without a secret only replaces discovery, so
// everybody gets the same URLs.
func (b *HostBlock) Supplied(recorded string) bool {
	u, err := url.Parse(recorded)
	if b == nil || err != nil || u.Host == "" {
		return false
	}
	host := strings.ToLower(u.Hostname())
	if strings.EqualFold(host, b.base.Hostname()) {
		onlyReplacesDiscovery := strings.EqualFold(b.base.Host, b.host) && len(b.secrets) == 0
		return !onlyReplacesDiscovery
	}
	isSecret := func(segment string) bool { return slices.Contains(b.secrets, segment) }
	hasSecret := slices.ContainsFunc(strings.Split(u.EscapedPath()+"/"+u.Path, "/"), isSecret)
	return isLoopback(host) || hasSecret && !slices.Contains(publicHosts, host)
}

func isLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && address.IsLoopback()
}

var (
	urlPattern  = lazyregexp.New(`(?i)(?:[a-z0-9]+::)?[a-z][a-z0-9+]*://(?:[^\s/]*@)?([^\s/?'"]*)(?:\S*[^\s.,:;)'"])?`)
	pathPattern = lazyregexp.New(`(?i)(^|[\s'"(=:\[])/\S+|\S*%2f\S*`)
)

// hideText reduces each URL in a text to its host, and removes the block's secrets.
func (b *HostBlock) hideText(text string) string {
	if b == nil {
		return text
	}
	text = urlPattern.ReplaceAllString(text, "a URL on $1")
	for _, secret := range b.secrets {
		text = strings.ReplaceAll(text, secret, "(hidden)")
	}
	return text
}

// hideEcho is hideText for a server's own words, which may repeat the path of a request in any encoding.
func (b *HostBlock) hideEcho(text string) string {
	if b == nil {
		return text
	}
	return pathPattern.ReplaceAllString(b.hideText(text), "$1(path)")
}

// Hide returns an error whose text has no URL. Its kind and causes stay.
func (b *HostBlock) Hide(err error) error {
	if b == nil || err == nil {
		return err
	}
	return hiddenError{b.hideText(err.Error()), err}
}

type hiddenError struct {
	text  string
	cause error
}

// Error returns the text without URLs.
func (e hiddenError) Error() string { return e.text }

// Unwrap returns the original error, which must not be printed.
func (e hiddenError) Unwrap() error { return e.cause }

package cliconfig

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Kind is an installation method.
type Kind string

// The methods.
const (
	Direct           Kind = "direct" // the registry on the provider's own host
	FilesystemMirror Kind = "filesystem_mirror"
	NetworkMirror    Kind = "network_mirror"
	OCIMirror        Kind = "oci_mirror" // tofu only
)

// Method is one place to take packages from.
type Method struct {
	Kind               Kind
	Path               string   // of a FilesystemMirror, as written; relative to the process's directory
	URL                *url.URL // base of a NetworkMirror
	RepositoryTemplate string   // of an OCIMirror, as written
	Include, Exclude   []Pattern
}

// NewMethod checks a method of the CLI configuration or of a request.
func NewMethod(s fact.Source, tool provider.Tool) (Method, error) {
	m := Method{Kind: Kind(s.Kind), Path: s.Path, RepositoryTemplate: s.RepositoryTemplate}
	var err error
	switch {
	case m.Kind == Direct:
	case m.Kind == FilesystemMirror:
		if s.Path == "" {
			err = errors.New("path is required")
		}
	case m.Kind == NetworkMirror:
		m.URL, err = parseMirrorURL(s.URL)
	case m.Kind == OCIMirror && tool == provider.OpenTofu:
		if s.RepositoryTemplate == "" {
			err = errors.New("repository_template is required")
		}
	default:
		return Method{}, fmt.Errorf("%s does not support the kind %q; use direct, network_mirror or filesystem_mirror",
			tool, s.Kind)
	}
	if err == nil {
		m.Include, err = parsePatterns(s.Include, tool)
	}
	if err == nil {
		m.Exclude, err = parsePatterns(s.Exclude, tool)
	}
	if err != nil {
		return Method{}, fmt.Errorf("%s: %w", s.Kind, err)
	}
	return m, nil
}

// Admits reports whether the method may serve a provider: exclude wins, and no include means all.
func (m Method) Admits(a provider.Address) bool {
	matches := func(p Pattern) bool { return p.Matches(a) }
	return !slices.ContainsFunc(m.Exclude, matches) && (len(m.Include) == 0 || slices.ContainsFunc(m.Include, matches))
}

// Implied returns the methods that count without a provider_installation block: the implied mirrors, then the
// registries for every provider that no mirror holds in any version. held are the providers that ImpliedMirrors hold.
func (c *Config) Implied(held []provider.Address) []Method {
	methods := xslices.Map(c.ImpliedMirrors, func(dir string) Method { return Method{Kind: FilesystemMirror, Path: dir} })
	direct := Method{Kind: Direct}
	for _, a := range held {
		direct.Exclude = append(direct.Exclude, Pattern(a))
	}
	return append(methods, direct)
}

// wildcard stands for a whole part of a pattern.
const wildcard = "*"

// Pattern is an entry of include or exclude: an address in which * may stand for the type, for namespace and type, or
// for all three parts. Pattern(a) matches the provider a alone.
type Pattern struct{ Host, Namespace, Type string }

func parsePatterns(texts []string, tool provider.Tool) ([]Pattern, error) {
	var patterns []Pattern
	for _, text := range texts {
		p, err := ParsePattern(text, tool)
		if err != nil {
			return nil, fmt.Errorf("pattern %q: %w", text, err)
		}
		patterns = append(patterns, p)
	}
	return patterns, nil
}

// ParsePattern reads a pattern of two or three parts. Two parts mean the tool's default host, so */* does not match the
// providers of other hosts.
func ParsePattern(text string, tool provider.Tool) (Pattern, error) {
	parts := strings.Split(text, "/")
	if len(parts) == 2 {
		parts = append([]string{tool.DefaultHost()}, parts...)
	}
	if len(parts) != 3 {
		return Pattern{}, errors.New("it must have two or three parts: namespace/type or host/namespace/type")
	}
	p := Pattern{parts[0], parts[1], parts[2]}
	if p.Host == wildcard && p.Namespace != wildcard || p.Namespace == wildcard && p.Type != wildcard {
		return Pattern{}, errors.New("every part after a * must also be *")
	}
	for i, part := range parts {
		if part == wildcard {
			parts[i] = "x" // so that package provider can read the others
		}
	}
	host, err := provider.ParseHost(parts[0])
	if err != nil {
		return Pattern{}, fmt.Errorf("the host is not valid: %w", err)
	}
	a, err := provider.ParseAddress("x/"+parts[1]+"/"+parts[2], tool)
	if err != nil {
		return Pattern{}, errors.New("namespace and type must each be * or a valid name")
	}
	valid := Pattern{host, a.Namespace, a.Type}
	if p.Host == wildcard {
		valid.Host = wildcard
	}
	if p.Namespace == wildcard {
		valid.Namespace = wildcard
	}
	if p.Type == wildcard {
		valid.Type = wildcard
	}
	return valid, nil
}

// Matches reports whether the pattern means a provider.
func (p Pattern) Matches(a provider.Address) bool {
	return (p.Host == wildcard || p.Host == a.Host) &&
		(p.Namespace == wildcard || p.Namespace == a.Namespace) &&
		(p.Type == wildcard || p.Type == a.Type)
}

// parseMirrorURL reads the base address of a network mirror. A blank or an invisible character in it, which the tools
// accept, is refused: the mirror would answer 404 to every request. Errors do not show the text, which may hold a
// password.
func parseMirrorURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	switch {
	case strings.ContainsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }):
		return nil, errors.New("the url contains whitespace or an invisible character; remove it")
	case err != nil, u.Scheme != "https", u.Hostname() == "":
		return nil, errors.New(`it needs an https address, such as "https://mirror.example.com/providers/"`)
	case u.User != nil:
		return nil, fmt.Errorf("the url has a user name or password; write a credentials block for %s instead", u.Host)
	case u.RawQuery != "", u.ForceQuery, u.Fragment != "":
		return nil, errors.New("the url has a query or a fragment, which would be ignored; remove it")
	}
	return u, nil
}

package client

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/textfile"
)

// Rewrites are the rules of a Bazel downloader configuration:
//
//	rewrite github.com/(.*) artifacts.example.com/github/$1
//	block *
//	allow example.com
//	all_blocked_message Ask the build team for access.
//
// A rewrite applies if its pattern matches the whole URL without scheme. Each one that applies gives a URL, in the
// order of the file. Then allow and block judge the hosts of these URLs, subdomains included, and allow wins. Redirects
// are followed wherever they lead.
type Rewrites struct {
	path         string
	rules        []rule
	allow, block []string
	message      string // if every URL is blocked
}

// target is a URL that is asked in place of the one that was wanted, or that one itself.
type target struct {
	url       *url.URL
	user      *url.Userinfo // a login that the configuration has for it
	rewritten bool
	elsewhere bool // on another host
}

// ParseRewrites reads the file that Bazel's --downloader_config names.
func ParseRewrites(path string, text []byte) (*Rewrites, error) {
	if err := textfile.CheckEncodingNoBOM(text); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	r := &Rewrites{path: path}
	for i, line := range splitLines(string(text)) {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if err := r.add(i+1, words); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, i+1, err)
		}
	}
	return r, nil
}

func (r *Rewrites) add(line int, words []string) error {
	switch directive := words[0]; {
	case directive == "allow" && len(words) == 2:
		r.allow = append(r.allow, words[1])
	case directive == "block" && len(words) == 2:
		r.block = append(r.block, words[1])
	case directive == "rewrite" && len(words) == 3:
		rule, err := newRule(line, words[1], words[2])
		if err != nil {
			return fmt.Errorf("invalid rewrite pattern: %w", err)
		}
		r.rules = append(r.rules, rule)
	case directive == "all_blocked_message" && len(words) > 1:
		r.message = strings.Join(words[1:], " ")
	default:
		return errors.New("invalid directive\n" +
			"Expected allow HOST, block HOST, rewrite PATTERN REPLACEMENT, or all_blocked_message TEXT")
	}
	return nil
}

// apply returns what to ask for a URL, in order. Without rules, that is the URL itself.
func (r *Rewrites) apply(u *url.URL) ([]target, error) {
	self := []target{{url: u}}
	if r == nil {
		return self, nil
	}
	var targets []target
	seen := map[string]bool{}
	text := strings.TrimPrefix(u.String(), u.Scheme+"://")
	for _, rule := range r.rules {
		rewritten, matched, err := rule.rewrite(text)
		if err != nil {
			return nil, final("%s:%d: %v", r.path, rule.line, err)
		}
		if !matched || seen[rewritten] {
			continue
		}
		seen[rewritten] = true
		if !strings.HasPrefix(rewritten, "http://") && !strings.HasPrefix(rewritten, "https://") {
			rewritten = u.Scheme + "://" + rewritten
		}
		next, err := url.Parse(rewritten)
		if err != nil || next.Host == "" {
			return nil, final("%s:%d: the rewrite produces an invalid URL", r.path, rule.line)
		}
		to := target{url: next, user: next.User, rewritten: true}
		to.elsewhere = !strings.EqualFold(next.Hostname(), u.Hostname())
		next.User = nil
		targets = append(targets, to)
	}
	if targets == nil {
		targets = self
	}
	targets = slices.DeleteFunc(targets, func(to target) bool {
		return !matchesHost(r.allow, to.url) && (slices.Contains(r.block, "*") || matchesHost(r.block, to.url))
	})
	if len(targets) == 0 {
		advice := cmp.Or(r.message, "Add a rewrite line for it there, or `allow "+u.Hostname()+"`")
		return nil, final("%s blocks this host\n%s", r.path, advice)
	}
	return targets, nil
}

// matchesHost reports whether a list names the host of a URL, or a domain above it.
func matchesHost(hosts []string, u *url.URL) bool {
	return slices.ContainsFunc(hosts, func(host string) bool {
		return u.Hostname() == host || strings.HasSuffix(u.Hostname(), "."+host)
	})
}

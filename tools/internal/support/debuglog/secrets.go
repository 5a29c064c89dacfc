package debuglog

import (
	"cmp"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
)

// secrets is what a log must not show. It is safe for concurrent use.
type secrets struct {
	hidesPaths atomic.Bool

	mu    sync.RWMutex
	texts []string // the longest first, since one may contain another
}

func (s *secrets) add(credentials []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, text := range credentials {
		if len(text) >= printable.MinSecret && !slices.Contains(s.texts, text) {
			s.texts = append(s.texts, text)
		}
	}
	slices.SortFunc(s.texts, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
}

// address matches a URL, or a source without a scheme that has a password or a query.
var address = lazyregexp.New(`\S*://\S+|[^\s:/]+:[^\s/]+@\S+|\S+\?\S*=\S*`)

// clean makes an attribute fit for the log. It drops an empty one.
func (s *secrets) clean(_ []string, a slog.Attr) slog.Attr {
	if kind := a.Value.Kind(); kind != slog.KindString && kind != slog.KindAny {
		return a
	}
	text := a.Value.String()
	if text == "" || a.Value.Any() == nil {
		return slog.Attr{}
	}
	if a.Key == slog.LevelKey || a.Key == slog.MessageKey { // our own words
		return a
	}
	return slog.String(a.Key, printable.Short(s.removeFrom(address.ReplaceAllStringFunc(text, s.shownAddress)), 1000))
}

func (s *secrets) removeFrom(text string) string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, secret := range s.texts {
		text = strings.ReplaceAll(text, secret, "(hidden)")
	}
	return text
}

// shownAddress returns what the log may show of an address. It keeps whatever precedes "://", such as git::ssh.
func (s *secrets) shownAddress(text string) string {
	scheme := ""
	if before, rest, hasScheme := strings.Cut(text, "://"); hasScheme && !strings.ContainsAny(before, "?@") {
		scheme, text = before+"://", rest
	}
	u, err := url.Parse("//" + text)
	if err != nil {
		return "(invalid address)"
	}
	if s.removeFrom(u.Path) != u.Path { // a registry repeats its token, in any escaping, and may redirect to a URL that is derived from it
		s.hidesPaths.Store(true)
	}
	if s.hidesPaths.Load() && u.Path != "" {
		return scheme + u.Host + "/(hidden)"
	}
	return scheme + strings.TrimPrefix(printable.ShownURL(u), "//")
}

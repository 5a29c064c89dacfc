package pin

import (
	"strings"
	"testing"
)

func TestChoose(t *testing.T) {
	t.Parallel()
	v := strings.Fields
	for _, c := range []struct {
		Candidates
		want   string
		origin Origin
	}{
		{Candidates{Requested: v("1.0.0"), LockFile: v("1.1.0")}, "1.0.0", Requested},
		{Candidates{LockFile: v("1.0.0"), Pinned: v("1.1.0")}, "1.0.0", LockFile},
		{Candidates{LockFile: v("2.0.0"), Pinned: v("1.0.0"), Inherited: v("1.1.0")}, "1.0.0", Pinned},
		{Candidates{Inherited: v("1.9.0 1.10.0"), Workspace: v("1.11.0")}, "1.10.0", Inherited},
		{Candidates{Inherited: v("1.0.0"), Untracked: v("1.1.0")}, "1.0.0", Inherited},
		{Candidates{Untracked: v("1.0.0"), Workspace: v("1.1.0")}, "1.0.0", Untracked},
		{Candidates{Untracked: v("1.0.0"), Callers: v("1.1.0")}, "1.0.0", Untracked},
		{Candidates{Callers: v("1.0.0 2.0.0"), Entries: []Entry{entry("~> 1.0", "1.1.0")}, Workspace: v("1.1.0")}, "1.0.0", Callers},
		{Candidates{Entries: []Entry{entry("~> 1.0", "1.0.0"), entry(">= 1.0", "1.1.0")}}, "1.0.0", Entries},
		{Candidates{Pinned: v("0.9.0"), Workspace: v("1.0.0 2.0.0"), Published: v("1.1.0")}, "1.0.0", Workspace},
		{Candidates{Published: v("1.1.0 1.2.0-beta junk")}, "1.1.0", Published},
		{Candidates{Published: v("2.0.0")}, "", Nowhere},
	} {
		for _, kind := range []Kind{Provider, Module} {
			if got, origin := Choose(Requirement{Kind: kind, Constraint: "~> 1.0"}, c.Candidates); got != c.want || origin != c.origin {
				t.Errorf("%s %+v: got %q from %d", kind, c, got, origin)
			}
		}
	}
}

func TestWinner(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ base, ours, theirs, now, want string }{
		"their upgrade":           {"1", "1", "2", "1", "2.0.0"},
		"our downgrade":           {"2", "1", "2", "2", "1.0.0"},
		"both changed":            {"1", "3", "2", "2 3", "3.0.0"},
		"the winner is excluded":  {"1", "1", "9", "9", "1.0.0"},
		"both are excluded":       {"1", "8", "9", "8", ""},
		"new on their side":       {"", "", "2", "", "2.0.0"},
		"changed after the merge": {"1", "1", "2", "3", ""},
	} {
		s := sides{base: strings.Fields(c.base), ours: strings.Fields(c.ours), theirs: strings.Fields(c.theirs), now: strings.Fields(c.now)}
		if got := s.winner(Requirement{Kind: Provider, Constraint: "< 5"}); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestMatches(t *testing.T) {
	t.Parallel()
	for pattern, want := range map[string]bool{
		"//...": true, "//live/...": true, "//live/dev/...:all": true, "//live/dev": true, "//live/dev:all": true, "//live/dev:eu": true,
		"//live": false, "//live/de/...": false, "//live/dev:us": false, "//:eu": false,
	} {
		if got := matches(pattern, "//live/dev:eu"); got != want {
			t.Errorf("%s: %v", pattern, got)
		}
	}
}

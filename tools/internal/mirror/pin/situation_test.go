package pin

import (
	"testing"
)

func entry(constraint, version string) Entry {
	return Entry{Kind: Provider, Constraint: constraint, Version: version}
}

var anyOne = Requirement{Kind: Provider, Constraint: "~> 1.0"}

func TestDecide(t *testing.T) {
	t.Parallel()
	const v0, v1, v2, v3, excluded = "1.0.0", "1.1.0", "1.2.0", "1.3.0", "0.9.0"
	v := func(versions ...string) []string { return versions }
	entries := []Entry{entry("~> 1.0", v1), entry("1.2.0", v2)}
	byHand := func(m handWrittenMirror) *handWrittenMirror {
		m.entries = entries
		return &m
	}
	type s = situation
	type want struct {
		version string
		cause   Cause
		isOpen  bool
	}
	for name, c := range map[string]struct {
		situation
		want want
	}{
		"a tracked file wins":      {s{lockFile: v(v1), inFile: v1, pinned: v(v0), old: v0}, want{v1, ByLockFile, false}},
		"a stale file does not":    {s{lockFile: v(excluded), inFile: excluded, pinned: v(v0), old: v0}, want{v0, "", false}},
		"a pin beats plain init":   {s{untracked: v(v2), pinned: v(v0), old: v0}, want{v0, "", false}},
		"so does a sibling's pin":  {s{untracked: v(v2), inherited: v(v0, v1)}, want{v1, "", false}},
		"a new root adopts it":     {s{untracked: v(v0), workspace: v(v1)}, want{v0, "", false}},
		"as does an excluded pin":  {s{untracked: v(v0), pinned: v(excluded), old: excluded}, want{v0, ByConstraint, false}},
		"locked before published":  {s{workspace: v(v0, v1), published: v2, isQueried: true}, want{v1, "", false}},
		"nothing is known":         {s{}, want{"", "", true}},
		"the registry has failed":  {s{isQueried: true}, want{"", "", false}},
		"published":                {s{pinned: v(excluded), old: excluded, published: v2, isQueried: true}, want{v2, ByConstraint, false}},
		"an upgrade needs a list":  {s{isUpgraded: true, pinned: v(v0), old: v0}, want{v0, "", true}},
		"an upgrade beats a file":  {s{isUpgraded: true, lockFile: v(v0), published: v2, isQueried: true}, want{v2, ByUpgrade, false}},
		"a named version":          {s{isUpgraded: true, named: v0, pinned: v(v1), old: v1}, want{v0, ByUpgrade, false}},
		"named, but excluded":      {s{isUpgraded: true, named: excluded, pinned: v(v1), old: v1}, want{v1, "", false}},
		"roots share a file":       {s{shared: decision{version: v1}, pinned: v(v0), old: v0}, want{v1, ByLockFile, false}},
		"and its upgrade":          {s{shared: decision{version: v1, cause: ByUpgrade}, old: v0}, want{v1, ByUpgrade, false}},
		"the other side's pin":     {s{isInMerge: true, pinned: v(v1), old: v0}, want{v1, ByMerge, false}},
		"the other side's file":    {s{isInMerge: true, lockFile: v(v1), inFile: v0, old: v0}, want{v1, ByMerge, false}},
		"a library keeps its pin":  {s{mirrored: v(v0, v1), pinned: v(v0), old: v0}, want{v0, "", false}},
		"until no caller has that": {s{mirrored: v(v1), pinned: v(v0), old: v0}, want{v1, ByMirror, false}},

		"by hand: a pin stays":    {s{handWritten: byHand(handWrittenMirror{}), pinned: v(v2), old: v2}, want{v2, "", false}},
		"by hand: its entry left": {s{handWritten: byHand(handWrittenMirror{}), pinned: v(v0), old: v0}, want{v1, ByMirror, false}},
		"by hand: plain init":     {s{handWritten: byHand(handWrittenMirror{}), pinned: v(v0), untracked: v(v3)}, want{v1, "", false}},
		"by hand: no list":        {s{handWritten: byHand(handWrittenMirror{ignoresPins: true}), pinned: v(v2)}, want{v1, "", false}},
		"by hand: a file stays":   {s{handWritten: byHand(handWrittenMirror{}), inFile: v0, old: v0}, want{v0, "", false}},
		"by hand: an upgrade": {
			s{handWritten: byHand(handWrittenMirror{}), isUpgraded: true, inFile: v0, old: v0}, want{v1, ByUpgrade, false},
		},
	} {
		c.Requirement = anyOne
		if c.handWritten != nil {
			c.workspace = v(v1, v2)
		}
		if got := c.decide(); (want{got.version, got.cause, got.isOpen}) != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestForLockFile(t *testing.T) {
	t.Parallel()
	entries := []Entry{entry("~> 1.1.0", "1.1.5"), entry("1.2.0", "1.2.0")}
	for name, c := range map[string]struct{ decided, locked, want string }{
		"no file":                  {"", "", "1.2.0"},
		"decided":                  {"1.1.5", "1.2.0", "1.1.5"},
		"decided, but unavailable": {"1.9.0", "1.1.5", "1.1.5"},
		"an entry could have it":   {"", "1.1.0", "1.1.0"},
		"no entry could":           {"", "1.0.0", "1.2.0"},
		"excluded":                 {"", "2.0.0", "1.2.0"},
	} {
		if got := ForLockFile(anyOne, entries, c.decided, c.locked); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

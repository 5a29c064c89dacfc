package pin

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/wantedby"
)

const older, newer = "1.0.0", "1.1.0"

func TestPurposeOf(t *testing.T) {
	t.Parallel()
	versions := Versions{}
	using := func(version string, t *Target) *Target {
		versions[t] = Uses{{Requirement: anyOne, Version: version}}
		return t
	}
	directory := func(version string, isListed bool) *Target {
		return using(version, &Target{Config: &config.Directory{}, Scope: Scope{Gathered: true}, Rule: Rule{Listed: isListed}})
	}
	root := func(version, ofModule string) *Target {
		return using(version, &Target{Config: &config.Directory{}, IsRoot: true, Rule: Rule{Listed: true}, Module: directory(ofModule, true)})
	}
	both := []string{older, newer}
	for name, c := range map[string]struct {
		target   *Target
		mirrored []string
		want     purpose
	}{
		"no entry has its version":       {root(older, newer), only(newer), toRun},
		"another entry has it":           {root(older, newer), both, toRegenerate},
		"its module differs from that":   {root(older, older), both, toRegenerate},
		"its own entry has it":           {root(newer, newer), both, toReselect},
		"no list, and another version":   {directory(older, false), both, toRun},
		"no list, and no entry names it": {directory(newer, false), both, toEdit},
		"no list, and only one version":  {directory(newer, false), only(newer), toReselect},
	} {
		b := mirrorBuilder{now: NewState(Files{}, nil), versions: versions}
		if got := b.purposeOf(c.target, versions[c.target][0], []Entry{entry(anyOne.Constraint, newer)}, c.mirrored); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestCompose(t *testing.T) {
	t.Parallel()
	var pins pinSet
	for i, version := range []string{"1.0.0", "1.1.0", "1.2.0", "1.3.0", "1.4.0"} {
		item := mirrorjson.Item{Entry: "acme/widget:" + version, WantedBy: []wantedby.Reason{{Kind: wantedby.Pin, Place: "app"}}}
		pins = append(pins, possiblePin{item, purpose(i)})
	}
	for name, c := range map[string]struct {
		had                []mirrorjson.Item
		isMoving, hasFacts bool
		want               purpose
	}{
		"a new file":               {nil, false, true, toOverride},
		"a new file without facts": {nil, false, false, toReselect},
		"the fewest pins stay":     {pins.upTo(toRun), false, true, toRun},
		"so do those for edits":    {pins.upTo(toEdit), false, false, toEdit},
		"and those for lists":      {pins.upTo(toRegenerate), false, true, toRegenerate},
		"until a version moves":    {pins.upTo(toRun), true, true, toOverride},
		"facts spare pins":         {pins.upTo(toReselect), false, true, toOverride},
	} {
		b := mirrorBuilder{now: NewState(Files{MirrorJSON: mirrorjson.File{Items: c.had}}, nil)}
		if got := b.compose(nil, pins, nil, c.isMoving, c.hasFacts).Items; len(got) != len(pins.upTo(c.want)) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestMovesLock(t *testing.T) {
	t.Parallel()
	uses := func(version string, cause Cause) []Use {
		return []Use{{Requirement: anyOne, Version: version, Cause: cause}}
	}
	upgraded, yielding := uses(newer, ByUpgrade), Lock{IsUntracked: true, yields: true}
	for name, c := range map[string]struct {
		lock       Lock
		dir, other []Use
		want       bool
	}{
		"tracked and current":      {Lock{}, uses(older, ""), nil, false},
		"tracked and stale":        {Lock{}, uses(newer, ByConstraint), nil, true},
		"untracked and stale":      {yielding, uses(newer, ByConstraint), nil, false},
		"untracked, without pins":  {Lock{IsUntracked: true}, upgraded, nil, true},
		"all roots are upgraded":   {yielding, upgraded, upgraded, true},
		"one root stays behind":    {yielding, upgraded, uses(older, ""), false},
		"ignored, and so not ours": {Lock{IsUntracked: true, IsIgnored: true, yields: true}, upgraded, upgraded, false},
		"linked":                   {Lock{IsUntracked: true, IsLinked: true, yields: true}, upgraded, upgraded, false},
	} {
		root := &Target{}
		dir := &Target{Config: &config.Directory{Locked: map[string]string{anyOne.Source: older}}, Lock: c.lock, Roots: []*Target{root}}
		if got := (Versions{dir: c.dir, root: c.other}).movesLock(dir); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

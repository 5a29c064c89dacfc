package pin

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
)

const older, newer = "1.0.0", "1.1.0"

func TestMovesLock(t *testing.T) {
	t.Parallel()
	uses := func(version string, cause Cause) []Use {
		return []Use{{Requirement: anyOne, Version: version, Cause: cause}}
	}
	upgraded, yielding := uses(newer, ByUpgrade), DependencyLock{IsUntracked: true, yields: true}
	for name, c := range map[string]struct {
		lock       DependencyLock
		dir, other []Use
		want       bool
	}{
		"tracked and current":      {DependencyLock{}, uses(older, ""), nil, false},
		"tracked and stale":        {DependencyLock{}, uses(newer, ByConstraint), nil, true},
		"untracked and stale":      {yielding, uses(newer, ByConstraint), nil, false},
		"untracked, without pins":  {DependencyLock{IsUntracked: true}, upgraded, nil, true},
		"all roots are upgraded":   {yielding, upgraded, upgraded, true},
		"one root stays behind":    {yielding, upgraded, uses(older, ""), false},
		"ignored, and so not ours": {DependencyLock{IsUntracked: true, IsIgnored: true, yields: true}, upgraded, upgraded, false},
		"linked":                   {DependencyLock{IsUntracked: true, IsLinked: true, yields: true}, upgraded, upgraded, false},
	} {
		root := &Consumer{}
		read := &config.Directory{Locked: map[string]string{anyOne.Source: older}}
		dir := &Consumer{Config: read, DependencyLock: c.lock, Roots: []*Consumer{root}}
		if got := (Versions{dir: c.dir, root: c.other}).movesLock(dir); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

package selection

import (
	"testing"

	"rules_tf_mirror/tools/internal/mirror/pin"
)

func TestSelect(t *testing.T) {
	const old, next, newest, absent, excluded = "1.0.0", "1.1.0", "1.2.0", "1.5.0", "2.0.0"
	locked, disputed := []string{old}, []string{old, next}
	upgrading := func(f Factors) Factors {
		f.Owner = User
		f.IsUpgrade = true
		return f
	}
	for _, c := range []struct {
		name             string
		factors          Factors
		want             Choice
		isGuess, departs bool
	}{
		{name: "new checkout", factors: Factors{Locked: locked, Matching: next}, want: Choice{old, Locked}},
		{name: "locked version without a package", factors: Factors{Locked: []string{absent}}, want: Choice{absent, Locked}},
		{name: "untracked file", factors: Factors{Locked: locked, Present: next}, want: Choice{old, Locked}},
		{name: "untracked file, upgrade", factors: Factors{Locked: locked, Present: next, IsUpgrade: true}, want: Choice{old, Locked}},

		{name: "tracked file", factors: Factors{Locked: locked, HasBlock: true, Present: next, Owner: User}, want: Choice{next, LockFile}},
		{name: "tracked file, not mirrored", factors: Factors{Present: absent, Owner: User}, want: Choice{absent, LockFile}},
		{name: "tracked file, no entry", factors: Factors{Locked: locked, Owner: User}, want: Choice{old, Locked}},
		{name: "tracked file, upgrade", factors: Factors{Locked: locked, Owner: User, IsUpgrade: true}, want: Choice{old, Locked}},
		{name: "file of the source", factors: Factors{Locked: locked, Present: old, OfSource: next}, want: Choice{next, SourceFile}},
		{name: "files of both", factors: Factors{Present: old, Owner: User, OfSource: next}, want: Choice{old, LockFile}},

		{name: "upgrade keeps the lock", factors: upgrading(Factors{Locked: locked, Present: next}), want: Choice{old, Locked}},
		{name: "upgrade keeps the unit's", factors: upgrading(Factors{Locked: locked, Present: old, OfSource: next}), want: Choice{old, Locked}},
		{name: "upgrade keeps an unrecorded file", factors: upgrading(Factors{Present: old}), want: Choice{old, LockFile}},
		{name: "upgrade keeps a disputed file", factors: upgrading(Factors{Locked: disputed, Present: old}), want: Choice{old, LockFile}},
		{name: "upgrade has nothing to keep", factors: upgrading(Factors{Present: absent}), want: Choice{newest, Unrecorded}, isGuess: true},

		{name: "no Git", factors: Factors{Locked: locked, HasBlock: true, Present: next, Owner: Unknown}, want: Choice{old, Locked}},
		{name: "no Git, roots disagree", factors: Factors{Locked: disputed, HasBlock: true, Present: old, Owner: Unknown},
			want: Choice{old, LockFile}},
		{name: "no Git, no block", factors: Factors{Locked: locked, Present: next, Owner: Unknown},
			want: Choice{next, LockFile}, departs: true},
		{name: "no Git, no record", factors: Factors{Present: next, Owner: Unknown}, want: Choice{next, LockFile}},
		{name: "no Git, upgrade", factors: Factors{Locked: locked, Present: next, Owner: Unknown, IsUpgrade: true}, want: Choice{old, Locked}},

		{name: "roots disagree", factors: Factors{Locked: disputed}, want: Choice{newest, Disputed}},
		{name: "roots disagree, initialized", factors: Factors{Locked: disputed, Present: old}, want: Choice{old, LockFile}},

		{name: "same constraint", factors: Factors{Matching: old, Listed: []string{next}}, want: Choice{old, Unrecorded}, isGuess: true},
		{name: "listed by hand", factors: Factors{Listed: []string{next, excluded}}, want: Choice{next, Unrecorded}, isGuess: true},
		{name: "no entry", want: Choice{newest, Unrecorded}, isGuess: true},
		{name: "no record, initialized", factors: Factors{Present: old}, want: Choice{old, Retained}, departs: true},
		{name: "no record, current", factors: Factors{Present: newest}, want: Choice{newest, Retained}},
		{name: "no record, version gone", factors: Factors{Present: absent}, want: Choice{newest, Unrecorded}, isGuess: true},
		{name: "no record, version excluded", factors: Factors{Present: excluded}, want: Choice{newest, Unrecorded}, isGuess: true},
	} {
		for _, kind := range []pin.Kind{pin.Provider, pin.Module} {
			c.factors.Required = pin.Requirement{Kind: kind, Constraint: "~> 1.0"}
			c.factors.Mirrored = []string{old, next, newest, excluded}
			got := Select(c.factors)
			_, departs := c.factors.Departure(got)
			if isGuess := c.factors.IsGuess(got); got != c.want || isGuess != c.isGuess || departs != c.departs {
				t.Errorf("%s: %+v, guess %t, departure %t; want %+v, %t, %t", c.name, got, isGuess, departs, c.want, c.isGuess, c.departs)
			}
		}
	}
}

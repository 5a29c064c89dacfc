package inventory

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/moved"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

// at returns the entry of a root whose directive has generated its key.
func at(label, key string) Entry {
	return Entry{
		Label: label, Module: bazellabel.Package(label), State: stateaddr.Address{Backend: "s3", Location: "b/" + key, Workspace: "default"},
		Values: environment.Values{BackendConfig: map[string]string{"key": key}},
	}
}

// inBlock returns the entry of a root that has its key in the backend block.
func inBlock(label, key string) Entry {
	e := at(label, key)
	e.Values = environment.Values{}
	return e
}

func local(label string) Entry {
	dir := bazellabel.Package(label)
	return Entry{Label: label, Module: dir, State: stateaddr.Address{Backend: "local", Location: dir + "/terraform.tfstate"}}
}

func unknown(label string) Entry {
	return Entry{Label: label, Module: bazellabel.Package(label), State: stateaddr.Address{Backend: "s3"}}
}

// root is a Root with the entry that sync would write for it if it were new.
type root struct {
	Root
	generated Entry
}

func written(e Entry) root { return root{Root{Entry: e, HasRule: true}, e} }
func noRule(e Entry) root  { return root{Root{Entry: e}, e} }

// rekeyed returns a root whose rule has one key, and whose directive gives it another.
func rekeyed(label, key, generated string) root {
	return root{Root{Entry: at(label, key), HasRule: true, WouldChange: true}, at(label, generated)}
}

// result is what a user sees of a comparison.
type result struct {
	Continues map[string]string // the label of the entry, by that of its root
	Contested []string
	Left      map[string]string // the roots that may continue each location; "own" marks a root's former address
}

// sync gives a root the values of the entry that it continues, unless that is its own and its rule is there.
func sync(t *testing.T, old Inventory, roots []root, flags ...string) (Inventory, result) {
	t.Helper()
	var moves []moved.Move
	for _, text := range flags {
		move, err := moved.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		moves = append(moves, move)
	}
	var found []Root
	for _, r := range roots {
		found = append(found, r.Root)
	}
	c, err := Compare(old, found, moves)
	if err != nil {
		t.Fatal(err)
	}
	got := result{Continues: map[string]string{}, Left: map[string]string{}}
	outcome := Outcome{Entries: map[string]Entry{}}
	for _, r := range roots {
		m, entry := c.Matches[r.Label], r.generated
		if m.Entry != nil {
			got.Continues[r.Label] = m.Entry.Label
		}
		if keeps := m.Kind == Moved || m.Kind == Named || m.Kind == Same && !r.HasRule; keeps && m.Entry.IsGenerated() {
			entry.State, entry.Values = m.Entry.State, m.Entry.Values
		}
		if m.Kind == Contested {
			got.Contested = append(got.Contested, r.Label)
		}
		outcome.Entries[r.Label] = entry
	}
	now := c.Record(outcome).Inventory
	for _, l := range now.Left {
		got.Left[l.State.Location] = strings.Join(l.ContinuedBy, " ")
		if l.IsOwn {
			got.Left[l.State.Location] += " own"
		}
	}
	return now, got
}

func TestCompare(t *testing.T) {
	type m = map[string]string
	db := at("//db:prod", "db")
	ownFormer := Left{Entry: at("//db:prod", "old"), ContinuedBy: []string{"//db:prod"}, IsOwn: true}
	for name, c := range map[string]struct {
		entries []Entry
		left    []Left
		roots   []root
		moved   []string
		want    result
	}{
		"nothing has changed": {
			entries: []Entry{db}, roots: []root{written(db)},
			want: result{Continues: m{"//db:prod": "//db:prod"}},
		},
		"the rule of a moved root is lost": {
			entries: []Entry{at("//pg:prod", "db")}, roots: []root{noRule(at("//pg:prod", "pg"))},
			want: result{Continues: m{"//pg:prod": "//pg:prod"}},
		},
		"moved": {
			entries: []Entry{db}, roots: []root{rekeyed("//pg:prod", "db", "pg")},
			want: result{Continues: m{"//pg:prod": "//db:prod"}},
		},
		"swapped": {
			entries: []Entry{at("//a:prod", "a"), at("//b:prod", "b")}, roots: []root{rekeyed("//a:prod", "b", "a"), rekeyed("//b:prod", "a", "b")},
			want: result{Continues: m{"//a:prod": "//b:prod", "//b:prod": "//a:prod"}},
		},
		"copied": {
			entries: []Entry{db}, roots: []root{written(db), rekeyed("//cache:prod", "db", "cache")},
			want: result{Continues: m{"//db:prod": "//db:prod"}},
		},
		"copied and moved": {
			entries: []Entry{db}, roots: []root{rekeyed("//cache:prod", "db", "cache"), rekeyed("//pg:prod", "db", "pg")},
			want: result{Contested: []string{"//cache:prod", "//pg:prod"}},
		},
		"copied and moved, with an answer": {
			entries: []Entry{db}, roots: []root{rekeyed("//cache:prod", "db", "cache"), rekeyed("//pg:prod", "db", "pg")}, moved: []string{"db=pg"},
			want: result{Continues: m{"//pg:prod": "//db:prod"}},
		},
		"moved, with a new root in its place": {
			entries: []Entry{db}, roots: []root{noRule(db), rekeyed("//pg:prod", "db", "pg")},
			want: result{Contested: []string{"//db:prod", "//pg:prod"}},
		},
		"copied, and an environment of the original is renamed": {
			entries: []Entry{db}, roots: []root{rekeyed("//cache:prod", "db", "cache"), noRule(at("//db:live", "live"))},
			want: result{Contested: []string{"//cache:prod", "//db:live"}},
		},
		"the directive is edited": {
			entries: []Entry{db}, roots: []root{rekeyed("//db:prod", "db", "new")},
			want: result{Continues: m{"//db:prod": "//db:prod"}, Left: m{"b/db": "//db:prod own"}},
		},
		"the key in the block is edited": {
			entries: []Entry{inBlock("//db:tf", "db")}, roots: []root{written(inBlock("//db:tf", "new"))},
			want: result{Continues: m{"//db:tf": "//db:tf"}, Left: m{"b/db": "//db:tf own"}},
		},
		"moved without a rule, with the key in the block": {
			entries: []Entry{inBlock("//db:tf", "db")}, roots: []root{noRule(inBlock("//pg:tf", "db"))},
			want: result{Continues: m{"//pg:tf": "//db:tf"}},
		},
		"one tenant goes, and another comes": {
			entries: []Entry{at("//acme:prod", "acme")}, roots: []root{noRule(at("//globex:prod", "globex"))},
			want: result{Left: m{"b/acme": "//globex:prod"}},
		},
		"an environment goes": {
			entries: []Entry{at("//db:dev", "dev"), db, at("//app:prod", "app")}, roots: []root{written(db), written(at("//app:prod", "app"))},
			want: result{Continues: m{"//db:prod": "//db:prod", "//app:prod": "//app:prod"}, Left: m{"b/dev": "//db:prod"}},
		},
		"the last root goes": {entries: []Entry{db}},
		"a rule that no entry has gets another key": {
			roots: []root{rekeyed("//pg:prod", "db", "pg")},
			want:  result{Left: m{"b/db": "//pg:prod own"}},
		},
		"a left state follows a move": {
			entries: []Entry{db}, left: []Left{ownFormer}, roots: []root{rekeyed("//pg:prod", "db", "pg")},
			want: result{Continues: m{"//pg:prod": "//db:prod"}, Left: m{"b/old": "//pg:prod own"}},
		},
		"a root takes its left state back": {
			entries: []Entry{db}, left: []Left{ownFormer}, roots: []root{written(db)}, moved: []string{"//db:prod=//db:prod"},
			want: result{Continues: m{"//db:prod": "//db:prod"}, Left: m{"b/db": "//db:prod own"}},
		},
		"a left state is named by its location": {
			entries: []Entry{db}, left: []Left{ownFormer, {Entry: at("//db:prod", "older"), ContinuedBy: []string{"//db:prod"}, IsOwn: true}},
			roots: []root{written(db)}, moved: []string{"b/older=//db:prod"},
			want: result{Continues: m{"//db:prod": "//db:prod"}, Left: m{"b/db": "//db:prod own", "b/old": "//db:prod own"}},
		},
		"a local state goes with its directory": {
			entries: []Entry{local("//db:tf")}, roots: []root{written(local("//pg:tf"))},
			want: result{Continues: m{"//pg:tf": "//db:tf"}, Left: m{"db/terraform.tfstate": "//pg:tf"}},
		},
		"a local state is copied and moved": {
			entries: []Entry{local("//db:tf")}, roots: []root{written(local("//cache:tf")), written(local("//pg:tf"))},
			want: result{Left: m{"db/terraform.tfstate": "//cache:tf //pg:tf"}},
		},
		"an address without settings equals nothing": {entries: []Entry{unknown("//db:tf")}, roots: []root{written(unknown("//pg:tf"))}},
		"two targets of one deployment move": {
			entries: []Entry{inBlock("//db:tf", "db"), inBlock("//db:ro", "db")},
			roots:   []root{written(inBlock("//pg:tf", "db")), written(inBlock("//pg:ro", "db"))},
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, got := sync(t, Inventory{Roots: c.entries, Left: c.left}, c.roots, c.moved...)
			if diff := cmp.Diff(c.want, got, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func TestRootThatJoinsAStateGetsNoEntry(t *testing.T) {
	db, cache := inBlock("//db:tf", "db"), inBlock("//cache:tf", "db")
	roots := []Root{{Entry: db, HasRule: true}, {Entry: cache, HasRule: true}}
	outcome := Unsynced(roots)
	outcome.Shared = []deployment.Shared{{Labels: []string{db.Label, cache.Label}}}
	old := Inventory{Roots: []Entry{inBlock("//cache:tf", "cache"), db}}
	if now := CompareAll(old, roots).Record(outcome); !now.Equal(old) {
		t.Errorf("got:\n%s", now.Format())
	}
}

func TestInvalidMoves(t *testing.T) {
	db := at("//db:prod", "db")
	left := func(key string) Left {
		return Left{Entry: at(db.Label, key), ContinuedBy: []string{db.Label}, IsOwn: true}
	}
	old := Inventory{Roots: []Entry{db}, Left: []Left{left("old"), left("older")}}
	for _, text := range []string{"", "db", "=db", "db=", "//db:prod=//db", "//typo:prod=//db:prod", "//db:prod=//typo:prod", "typo=db", "db=db"} {
		move, err := moved.Parse(text)
		if err == nil {
			_, err = Compare(old, []Root{{Entry: db, HasRule: true}}, []moved.Move{move})
		}
		if !errors.Is(err, moved.ErrInvalid) {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

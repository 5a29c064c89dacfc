package inventory

import (
	"errors"
	"strings"
	"testing"
)

// stored has the layout of format generation 6.
const stored = `{
  "version": 1,
  "roots": [
    {"label":"//app:tf","module":"app","state":{"backend":"s3","location":"b/a&b","workspace":"default"},"providers":["hashicorp/aws:6.0.0"]},
    {"label":"//pg:prod","module":"pg","state":{"backend":"s3","location":"b/db","workspace":"default"},"values":{"backend_config":{"key":"db"}}}
  ],
  "left": [
    {"label":"//db:qa","module":"pg","remote_modules":["acme/net/aws/1.0.0"],"continued_by":["//pg:prod"]}
  ]
}
`

func TestStoredFile(t *testing.T) {
	v, err := Parse([]byte(stored))
	if err != nil {
		t.Fatal(err)
	}
	withoutSpace := func(text string) string { return strings.Join(strings.Fields(text), "") }
	if got := string(v.Format()); withoutSpace(got) != withoutSpace(stored) {
		t.Errorf("got:\n%s", got)
	}
	if !v.Find("//pg:prod").Fits(at("//pg:prod", "db")) || len(v.LeftTo("//pg:prod")) != 1 {
		t.Errorf("got %+v", v)
	}
}

func TestBrokenFiles(t *testing.T) {
	for text, want := range map[string]error{
		"":                                       ErrInvalid,
		"[]":                                     ErrInvalid,
		"{}":                                     ErrInvalid,
		stored[:len(stored)/2]:                   ErrInvalid,
		stored + stored:                          ErrInvalid,
		"\xff\xfe{\x00}\x00":                     ErrInvalid,
		`{"version": 1, "lefts": []}`:            ErrInvalid,
		`{"version": 2, "roots": {}}`:            ErrNewer,
		`{"version": 1, "left": [{}]}`:           ErrInvalid,
		`{"version": 1, "left": [], "left": []}`: ErrInvalid,
		strings.Replace(stored, `"key":"db"`, `"key":"db","key":"pg"`, 1):   ErrInvalid,
		`{"version": 1, "roots": [{"label": "//a:b", "label": "//c:d"}]}`:   ErrInvalid,
		`{"version": 1, "roots": [{"label": "//../a:b"}]}`:                  ErrInvalid,
		`{"version": 1, "roots": [{"label": "//a:b"}, {"label": "//a:b"}]}`: ErrInvalid,
	} {
		if _, err := Parse([]byte(text)); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", text, err, want)
		}
	}
}

func TestMerge(t *testing.T) {
	of := func(entries ...Entry) Inventory { return Inventory{Roots: entries} }
	base, ours, theirs := at("//db:prod", "base"), at("//db:prod", "ours"), at("//db:prod", "theirs")
	leaving := func(e, left Entry) Inventory {
		return Inventory{Roots: []Entry{e}, Left: []Left{{Entry: left, ContinuedBy: []string{e.Label}, IsOwn: true}}}
	}
	for name, c := range map[string]struct {
		sides Sides
		rule  Entry
		want  Inventory
	}{
		"they have edited it":      {Sides{Base: of(base), Ours: of(base), Theirs: leaving(theirs, base)}, theirs, leaving(theirs, base)},
		"they have deleted it":     {Sides{Base: of(base), Ours: of(base)}, Entry{}, of()},
		"the deletion is rejected": {Sides{Base: of(base), Ours: of(base)}, base, of(base)},
		"edited and deleted":       {Sides{Base: of(base), Theirs: of(theirs)}, Entry{}, of(theirs)},
		"both have edited it":      {Sides{Base: of(base), Ours: of(ours), Theirs: of(theirs)}, theirs, leaving(theirs, ours)},
	} {
		if got := c.sides.Merge([]Root{{Entry: c.rule, HasRule: true}}); !got.Equal(c.want) {
			t.Errorf("%s: got:\n%s", name, got.Format())
		}
	}
}

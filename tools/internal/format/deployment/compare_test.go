package deployment

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/dirmove"
	"rules_tf_mirror/tools/internal/format/stateaddr"
)

// snapshot reads words such as //db:prod=LOCATION. It has addresses alone, as a record of applied roots would.
func snapshot(text string) Snapshot {
	s := Snapshot{Addresses: map[string]stateaddr.Address{}}
	for word := range strings.FieldsSeq(text) {
		label, location, _ := strings.Cut(word, "=")
		switch {
		case label == "abandoned":
			s.Abandoned = append(s.Abandoned, location)
		case location == "":
			s.Addresses[label] = stateaddr.Address{}
		default:
			s.Addresses[label] = stateaddr.Address{Backend: "s3", Location: location, Workspace: "default"}
		}
	}
	return s
}

func TestDifference(t *testing.T) {
	moved, swapped := dirmove.Moves{"a": "b"}, dirmove.Moves{"a": "b", "b": "a"}
	for name, c := range map[string]struct {
		before, now        string
		moves              dirmove.Moves
		orphans, relocated string
	}{
		"unchanged":             {"//a:p=1", "//a:p=1", nil, "", ""},
		"edited":                {"//a:p=1", "//a:p=2", nil, "1", "//a:p<//a:p"},
		"abandoned":             {"//a:p=1", "//a:p=2 abandoned=1", nil, "", ""},
		"abandoned earlier":     {"//a:p=2", "//a:p=3 abandoned=1", nil, "2", "//a:p<//a:p"},
		"unknown now":           {"//a:p=1", "//a:p=", nil, "", ""},
		"unknown before":        {"//a:p=", "//a:p=1", nil, "", ""},
		"deleted and unrelated": {"//a:p=1", "//b:p=2", nil, "1", "//b:p<//a:p"},
		"declared unrelated":    {"//a:p=1", "//b:p=2 abandoned=1", nil, "", ""},
		"deleted":               {"//a:p=1 //b:p=2", "//b:p=2", nil, "1", ""},
		"edited and unrelated":  {"//a:p=1", "//a:p=2 //b:p=3", nil, "1", "//a:p<//a:p"},
		"moved":                 {"//a:p=1", "//b:p=1", moved, "", ""},
		"moved and edited":      {"//a:p=1", "//b:p=2 //b:new=3", moved, "1", "//b:p<//a:p"},
		"moved and rewritten":   {"//x/a:p=1", "//y/a:p=2", nil, "1", "//y/a:p<//x/a:p"},
		"renamed":               {"//a:p=1", "//a:q=1 //a:new=2", nil, "", ""},
		"renamed and edited":    {"//a:dev=1 //a:prod=2", "//a:de=3 //a:pro=4", nil, "1 2", "//a:de<//a:dev //a:pro<//a:prod"},
		"one of two renamed":    {"//a:p=1 //a:q=2", "//a:r=1", nil, "2", ""},
		"copy gets its own key": {"//a:p=1 //b:p=1", "//a:p=1 //b:p=2", nil, "", ""},
		"added":                 {"//a:p=1", "//a:p=1 //a:q=2", nil, "", ""},
		"swapped with keys":     {"//a:p=1 //b:p=2", "//a:p=2 //b:p=1", swapped, "", ""},
		"swapped without keys":  {"//a:p=1 //b:p=2", "//a:p=1 //b:p=2", swapped, "", "//a:p<//b:p(//a:p) //b:p<//a:p(//b:p)"},
		"key of another root":   {"//a:p=1 //a:q=2", "//a:p=2 //a:q=2", nil, "1", "//a:p<//a:p(//a:q)"},
	} {
		d := Comparison{Before: snapshot(c.before), Now: snapshot(c.now), Moves: c.moves}.Difference()
		var orphans, relocated []string
		for _, o := range d.Orphans {
			orphans = append(orphans, o.State.Location)
		}
		for _, label := range slices.Sorted(maps.Keys(d.Relocations)) {
			r := d.Relocations[label]
			relocated = append(relocated, strings.TrimSuffix(fmt.Sprintf("%s<%s(%s)", label, r.Label, r.TakenFrom), "()"))
		}
		if strings.Join(orphans, " ") != c.orphans || strings.Join(relocated, " ") != c.relocated {
			t.Errorf("%s: orphans %q, relocated %q", name, orphans, relocated)
		}
	}
}

func TestRootMovedToAnotherPackage(t *testing.T) {
	before, now := snapshot("//a:p=1"), snapshot("//live:a=2")
	before.Modules = map[string]string{"//a:p": "a"}
	now.Modules = map[string]string{"//live:a": "a"}
	if got := (Comparison{Before: before, Now: now}).Difference().Relocations["//live:a"].Label; got != "//a:p" {
		t.Errorf("it continues %q", got)
	}
}

func TestSeveralSuccessors(t *testing.T) {
	d := Comparison{Before: snapshot("//a:p=1 //b:p=2"), Now: snapshot("//a:q=3 //a:r=4 //c:p=5")}.Difference()
	var got []string
	for _, label := range slices.Sorted(maps.Keys(d.Relocations)) {
		r := d.Relocations[label]
		got = append(got, fmt.Sprintf("%s<%s %s %t", label, r.Label, r.Rival, r.Uncertain))
	}
	if want := []string{"//a:q<//a:p //a:r false", "//a:r<//a:p //a:q false", "//c:p<//b:p  true"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestRenamed(t *testing.T) {
	at := func(key string) stateaddr.Address { return stateaddr.Address{Backend: "s3", Location: "b/" + key} }
	renamed := Comparison{
		Before: Snapshot{Addresses: map[string]stateaddr.Address{"//db:prod": at("db"), "//app:prod": at("app"), "//dns:prod": at("dns")}},
		Now:    Snapshot{Addresses: map[string]stateaddr.Address{"//pg:prod": at("db"), "//dns:prod": at("dns"), "//copy:prod": at("dns")}},
	}.Difference().Renamed
	if len(renamed) != 1 || renamed["//db:prod"] != "//pg:prod" {
		t.Errorf("renamed: %v", renamed)
	}
}

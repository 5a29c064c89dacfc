package inventory

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/xslices"
)

// edit is what a branch does to the inventory of three stacks.
type edit func(*Inventory)

func pinned(label, key string) Entry {
	e := at(label, key)
	e.Providers = []string{"hashicorp/aws:6.0.0"}
	return e
}

func stacks() (v Inventory) {
	for _, dir := range []string{"app", "db", "net"} {
		v.Roots = append(v.Roots, pinned("//"+dir+":dev", dir+"/dev"), pinned("//"+dir+":prod", dir+"/prod"))
	}
	return v
}

func adding(label string) edit {
	return func(v *Inventory) { v.Roots = append(v.Roots, pinned(label, strings.ReplaceAll(label[2:], ":", "/"))) }
}

// editing changes the entries whose labels begin with a text.
func editing(prefix string, change func(*Entry)) edit {
	return func(v *Inventory) {
		for i := range v.Roots {
			if strings.HasPrefix(v.Roots[i].Label, prefix) {
				change(&v.Roots[i])
			}
		}
	}
}

func upgrading(prefix, version string) edit {
	return editing(prefix, func(e *Entry) { e.Providers = []string{"hashicorp/aws:" + version} })
}

func retiring(label, sibling string) edit {
	return func(v *Inventory) {
		v.Left = append(v.Left, Left{Entry: *v.Find(label), ContinuedBy: []string{sibling}})
		v.Roots = slices.DeleteFunc(v.Roots, func(e Entry) bool { return e.Label == label })
	}
}

func rekeying(label, key string) edit {
	return func(v *Inventory) {
		v.Left = append(v.Left, Left{Entry: v.Find(label).withoutPins(), ContinuedBy: []string{label}, IsOwn: true})
		*v.Find(label) = pinned(label, key)
	}
}

func renaming(label, to string) edit { return editing(label, func(e *Entry) { e.Label = to }) }

var edits = map[string]edit{
	"add a first stack":  adding("//api:prod"),
	"add a middle stack": adding("//mail:prod"),
	"add a last stack":   adding("//web:prod"),
	"add staging to app": adding("//app:staging"),
	"add qa to app":      adding("//app:qa"),
	"upgrade all":        upgrading("//", "6.1.0"),
	"upgrade app:dev":    upgrading("//app:dev", "6.2.0"),
	"upgrade db:prod":    upgrading("//db:prod", "6.3.0"),
	"retire app:dev":     retiring("//app:dev", "//app:prod"),
	"retire net:prod":    retiring("//net:prod", "//net:dev"),
	"rename db:prod":     renaming("//db:prod", "//db:production"),
	"move db": editing("//db:", func(e *Entry) {
		e.Label = strings.Replace(e.Label, "db", "pg", 1)
		e.Module = "pg"
	}),
	"edit the key of app:prod": rekeying("//app:prod", "live/app"),
	"replace db:dev":           func(v *Inventory) { *v.Find("//db:dev") = pinned("//db:dev2", "db/dev2") },
}

func edited(name string) Inventory { return after(edits[name]) }

func after(all ...edit) Inventory { return stacks().after(all...) }

func (v Inventory) after(all ...edit) Inventory {
	v = v.sorted() // a copy
	for _, change := range all {
		change(&v)
		v = v.sorted()
	}
	return v
}

// lineForEach is the layout of format generation 6.
func lineForEach(v Inventory) []byte {
	text := v.Format()
	for _, pair := range [][2]string{{",\n      ", ","}, {"\n    }", "}"}, {"\n    ,\n\n", ",\n"}, {"\n    ,\n", ",\n"}} {
		text = bytes.ReplaceAll(text, []byte(pair[0]), []byte(pair[1]))
	}
	return text
}

// lineForEachLeft is the layout of 9fc11357.
func lineForEachLeft(v Inventory) []byte {
	roots, left, _ := bytes.Cut(v.Format(), []byte(`"left"`))
	return slices.Concat(roots, []byte(`"left"`), bytes.ReplaceAll(left, []byte("\n    }"), []byte("}")))
}

var markers = regexp.MustCompile(`(?m)^(<{7}|={7}|>{7}).*\n`)

// gitMerge returns Git's merge of two edits, without the markers of its conflicts.
func gitMerge(t *testing.T, format func(Inventory) []byte, ours, theirs Inventory) (text []byte, isClean bool) {
	t.Helper()
	return mergeTexts(t, format(stacks()), format(ours), format(theirs))
}

func mergeTexts(t *testing.T, base, ours, theirs []byte) (text []byte, isClean bool) {
	t.Helper()
	merge := exec.Command("git", "-c", "merge.conflictStyle=merge", "merge-file", "--stdout", "ours", "base", "theirs")
	merge.Dir = t.TempDir()
	for name, text := range map[string][]byte{"ours": ours, "base": base, "theirs": theirs} {
		if err := os.WriteFile(filepath.Join(merge.Dir, name), text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := merge.Output()
	if err != nil && !markers.Match(text) {
		t.Fatal(err)
	}
	return markers.ReplaceAll(text, nil), err == nil
}

// checkRoots fails unless each entry of a merge is whole on some side, and none is missing that no side has removed.
func checkRoots(t *testing.T, base, merged, ours, theirs Inventory) {
	t.Helper()
	for _, e := range merged.Roots {
		isIt := func(other Entry) bool { return compact(other) == compact(e) }
		if !slices.ContainsFunc(slices.Concat(ours.Roots, theirs.Roots), isIt) {
			t.Errorf("no side has %s", compact(e))
		}
	}
	for _, e := range slices.Concat(ours.Roots, theirs.Roots) {
		isRemoved := base.Find(e.Label) != nil && (ours.Find(e.Label) == nil || theirs.Find(e.Label) == nil)
		if !isRemoved && merged.Find(e.Label) == nil {
			t.Errorf("%s is lost", e.Label)
		}
	}
}

// checkLeft wants the left states of both sides, each with the roots that either side has added to it.
func checkLeft(t *testing.T, base, merged, ours, theirs Inventory) {
	t.Helper()
	find := func(v Inventory, l Left) int {
		return slices.IndexFunc(v.Left, func(other Left) bool { return compact(other.Entry) == compact(l.Entry) })
	}
	for _, l := range merged.Left {
		isIt := func(e Entry) bool { return compact(e.withoutPins()) == compact(l.withoutPins()) }
		if !slices.ContainsFunc(slices.Concat(ours.all(), theirs.all()), isIt) { // a root's second address becomes a left state
			t.Errorf("no side has %s", compact(l))
		}
	}
	for _, l := range slices.Concat(ours.Left, theirs.Left) {
		if isDropped := find(base, l) >= 0 && (find(ours, l) < 0 || find(theirs, l) < 0); isDropped {
			continue
		}
		for _, label := range l.ContinuedBy {
			if find(Inventory{Left: merged.LeftTo(label)}, l) < 0 {
				t.Errorf("%s has lost the left state %s", label, l.State)
			}
		}
	}
}

// mergePairs merges all pairs of some edits, and returns the number of conflicts.
func mergePairs(t *testing.T, base Inventory, edits map[string]edit, format func(Inventory) []byte) (conflicts int) {
	names := slices.Sorted(maps.Keys(edits))
	for i, first := range names {
		for _, second := range names[i+1:] {
			t.Run(first+" and "+second, func(t *testing.T) {
				ours, theirs := base.after(edits[first]), base.after(edits[second])
				text, isClean := mergeTexts(t, format(base), format(ours), format(theirs))
				if !isClean {
					conflicts++
				}
				merged, err := Parse(text)
				if sides, ok := Recover(text); ok && !isClean && errors.Is(err, ErrInvalid) {
					merged = sides.Merge(nil)
				} else if err != nil {
					t.Fatalf("%v:\n%s", err, text)
				}
				checkRoots(t, base, merged, ours, theirs)
				checkLeft(t, base, merged, ours, theirs)
			})
		}
	}
	return conflicts
}

func TestMergesLoseAndMixNothing(t *testing.T) {
	withLeft := after(adding("//app:old"), adding("//db:qa"), retiring("//app:old", "//app:prod"), retiring("//db:qa", "//db:prod"))
	joining := func(label string, i int) edit {
		return func(v *Inventory) {
			adding(label)(v)
			v.Left[i].ContinuedBy = xslices.Distinct(append([]string{label}, v.Left[i].ContinuedBy...))
		}
	}
	abandoning := func(i int) edit { return func(v *Inventory) { v.Left = slices.Delete(v.Left, i, i+1) } }
	editsOfLeft := map[string]edit{
		"add qa to app": joining("//app:qa", 0), "add eu to db": joining("//db:eu", 1), "add us to db": joining("//db:us", 1),
		"abandon app:old": abandoning(0), "abandon db:qa": abandoning(1), "retire db:dev": retiring("//db:dev", "//db:prod"),
	}
	for _, name := range []string{"add a last stack", "upgrade all", "retire app:dev", "retire net:prod", "edit the key of app:prod"} {
		editsOfLeft[name] = edits[name]
	}
	for name, set := range map[string]struct {
		base  Inventory
		edits map[string]edit
	}{"no left state": {stacks(), edits}, "left states": {withLeft, editsOfLeft}} {
		t.Run(name, func(t *testing.T) {
			before, now := mergePairs(t, set.base, set.edits, lineForEach), mergePairs(t, set.base, set.edits, Inventory.Format)
			t.Logf("conflicts: %d with a line for each entry, and %d now", before, now)
			if 3*now > 2*before {
				t.Error("want a third fewer")
			}
		})
	}
}

// A new environment changes the last left state, and the other branch adds one below it.
func TestLeftStatesMergeCleanly(t *testing.T) {
	base := edited("retire app:dev")
	ours := base.after(adding("//app:qa"), func(v *Inventory) { v.Left[0].ContinuedBy = []string{"//app:prod", "//app:qa"} })
	if text, isClean := mergeTexts(t, base.Format(), ours.Format(), base.after(edits["retire net:prod"]).Format()); !isClean {
		t.Errorf("conflict:\n%s", text)
	}
}

func TestFormerLayouts(t *testing.T) {
	v := edited("retire app:dev")
	for name, text := range map[string][]byte{"30ef2001": lineForEach(v), "9fc11357": lineForEachLeft(v)} {
		if read, err := Parse(text); err != nil || !read.Equal(v) || !v.HasFormerLayout(text) {
			t.Errorf("%s: %v, or it counts as the present layout:\n%s", name, err, text)
		}
	}
}

// Conflicts that begin or end within an entry, or reach from the roots into the left states.
func TestRecoverWideConflicts(t *testing.T) {
	retireLast, rekeyLast := edits["retire net:prod"], rekeying("//net:prod", "live/net")
	for name, sides := range map[string][2]Inventory{
		"roots below left states":  {after(retireLast), after(rekeyLast, adding("//web:prod"))},
		"fields below left states": {after(edits["retire app:dev"], rekeyLast), after(retireLast, edits["upgrade all"])},
		"two keys for one root":    {after(rekeyLast), after(rekeying("//net:prod", "other/net"))},
	} {
		for i, ours := range sides {
			theirs := sides[1-i]
			for layout, format := range map[string]func(Inventory) []byte{
				"one layout": Inventory.Format, "with 30ef2001": lineForEach, "with 9fc11357": lineForEachLeft,
			} {
				t.Run(name+", "+layout, func(t *testing.T) {
					text, _ := mergeTexts(t, format(stacks()), format(ours), theirs.Format())
					recovered, ok := Recover(text)
					if !ok {
						t.Fatalf("cannot read\n%s", text)
					}
					merged := recovered.Merge(nil)
					for _, e := range (Inventory{Roots: slices.Concat(ours.all(), theirs.all())}).Vanished(merged) {
						t.Errorf("the address %s is lost", e.State)
					}
					checkRoots(t, stacks(), merged, ours, theirs)
				})
			}
		}
	}
}

// The conflict has only the new label on one side, and on the other a new root and the old label.
func TestRecoverRenameBesideNewRoot(t *testing.T) {
	ours, theirs := after(renaming("//app:dev", "//app:development")), edited("add a first stack")
	text, _ := gitMerge(t, Inventory.Format, ours, theirs)
	sides, ok := Recover(text)
	if !ok {
		t.Fatalf("cannot read\n%s", text)
	}
	var roots []Root
	for _, e := range after(renaming("//app:dev", "//app:development"), edits["add a first stack"]).Roots {
		roots = append(roots, Root{Entry: e, HasRule: true})
	}
	c, err := Compare(sides.Merge(roots), roots, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, root := range roots {
		if e := c.Matches[root.Label].Entry; e == nil || !isSame(e, &root.Entry) {
			t.Errorf("%s continues %s", root.Label, compact(e))
		}
	}
	for _, e := range sides.Merge(roots).Roots {
		if e.Module != "api" && e.HasAddress(theirs.Find("//api:prod").State) {
			t.Errorf("%s has the address of //api:prod", e.Label)
		}
	}
}

func TestNeighborsMergeCleanly(t *testing.T) {
	for _, pair := range [][2]string{
		{"add staging to app", "move db"}, {"upgrade all", "add a first stack"}, {"upgrade all", "add a last stack"},
		{"upgrade all", "add qa to app"}, {"upgrade app:dev", "edit the key of app:prod"},
	} {
		if text, isClean := gitMerge(t, Inventory.Format, edited(pair[0]), edited(pair[1])); !isClean {
			t.Errorf("%q conflict:\n%s", pair, text)
		}
	}
}

func TestRecoverDropsNothingThatItCannotRead(t *testing.T) {
	whole := string(edited("retire app:dev").Format())
	if _, ok := Recover([]byte("\ufeff" + strings.ReplaceAll(whole, "\n", "\r\n"))); !ok {
		t.Error("CRLF and a byte order mark make a difference")
	}
	for name, text := range map[string]string{
		"cut off":          whole[:strings.Index(whole, `  "left"`)],
		"newer":            strings.Replace(whole, `"version": 1`, `"version": 2`, 1),
		"misspelled field": strings.Replace(whole, "continued_by", "continued", 1),
		"duplicate key":    strings.Replace(whole, `"module":"db"`, `"module":"db","module":"pg"`, 1),
		"broken line":      strings.Replace(whole, `"continued_by"`, "\n"+`"continued_by"`, 1),
		"invalid label":    strings.Replace(whole, "//db:dev", "db", 1),
	} {
		if _, ok := Recover([]byte(text)); ok {
			t.Errorf("%s: it is accepted", name)
		}
	}
}

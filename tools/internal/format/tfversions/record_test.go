package tfversions

import (
	"strings"
	"testing"
)

func isFirstMajor(version string) bool { return strings.HasPrefix(version, "1.") }

func TestFind(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ blocks, site, want string }{
		"the only block fits any call":      {"widget 1.5.0; net 1.0.0", "module.new", "1.0.0"},
		"unless it is not allowed":          {"net 2.0.0", "module.a", ""},
		"the block that names the call":     {"net 1.0.0 module.a; net 1.1.0 module.b", "module.a", "1.0.0"},
		"the only allowed block":            {"net 1.0.0 module.a; net 2.0.0 module.b", "module.b", "1.0.0"},
		"all that fit an unnamed call":      {"net 1.0.0 module.a; net 1.1.0 module.b", "module.new", "1.0.0 1.1.0"},
		"a call whose local module moved":   {"net 1.0.0 ../x/module.a; net 1.1.0 ../x/module.b", "../../y/module.a", "1.0.0"},
		"unless two blocks have its name":   {"net 1.0.0 ../x/module.a; net 1.1.0 ../y/module.a", "../z/module.a", "1.0.0 1.1.0"},
		"the newer of two that name it":     {"net 1.9.0 module.a; net 1.10.0 module.a", "module.a", "1.10.0"},
		"a current block before a removed":  {"net 1.0.0 module.a; net 1.1.0 module.b removed", "module.new", "1.0.0"},
		"a removed block that names a call": {"net 1.0.0 module.a; net 1.1.0 module.b removed", "module.b", "1.1.0"},
		"a removed block without any other": {"net 1.1.0 removed", "module.new", "1.1.0"},
	} {
		if got := strings.Join(blocks(c.blocks).Find(net, c.site, isFirstMajor).Versions(), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestPartsOfARecordComeBeforeItsOwnBlocks(t *testing.T) {
	t.Parallel()
	r := &Record{Blocks: blocks("widget 2.0.0; net 1.0.0"), Unit: blocks("widget 1.0.0")}
	r.Targets = map[string]Blocks{":prod": blocks("net 1.1.0")}
	equal(t, r.OfUnit(widget, isFirstMajor), blocks("widget 1.0.0"))
	equal(t, r.OfUnit(widget, func(version string) bool { return !isFirstMajor(version) }), blocks("widget 2.0.0"))
	equal(t, r.OfTarget(TargetName("live/app", "//live/app:prod"), net), blocks("net 1.1.0"))
	equal(t, r.OfTarget(TargetName(".", "//:prod"), net), blocks("net 1.1.0"))
	equal(t, r.OfTarget(TargetName("live/app", "//live:prod"), net), blocks("net 1.0.0"))
	equal(t, r.OfTarget(":prod", widget), blocks("widget 2.0.0"))
}

func TestNormal(t *testing.T) {
	t.Parallel()
	unsorted := blocks("net 1.10.0 c; net 1.9.0 b removed; widget 1.0.0; net 1.9.0 a")
	equal(t, unsorted.Normal(), blocks("widget 1.0.0; net 1.9.0 a b; net 1.10.0 c"))
	equal(t, blocks("net 1.0.0 a; net 1.0.0 b").Normal(), blocks("net 1.0.0"))
}

func TestNewID(t *testing.T) {
	t.Parallel()
	isFree := func(string) bool { return false }
	first := NewID("live/prod", isFree)
	equal(t, NewID("live/prod", isFree), first)
	equal(t, HexadecimalID("stacks/app"), "fb131614") // as d6125599 has written it
	for _, other := range []string{NewID("live/dev", isFree), NewID("live/prod", func(id string) bool { return id == first })} {
		if other == first || !validID.MatchString(other) || strings.Trim(other, "0123456789") != "" {
			t.Errorf("got %q beside %q", other, first)
		}
	}
}

package tfversions

import "testing"

func TestMergeOfBlocks(t *testing.T) {
	t.Parallel()
	const twoCalls = "net 1.0.0 a; net 1.1.0 b"
	for name, c := range map[string]struct{ base, ours, theirs, want string }{
		"each side changes one source": {
			"widget 1.0.0; net 1.0.0", "widget 1.1.0; net 1.0.0", "widget 1.0.0; net 1.2.0", "widget 1.1.0; net 1.2.0",
		},
		"a downgrade wins":             {"widget 1.1.0", "widget 1.1.0", "widget 1.0.0", "widget 1.0.0"},
		"the same change":              {"widget 1.0.0", "widget 1.1.0", "widget 1.1.0", "widget 1.1.0"},
		"each side adds a source":      {"", "widget 1.0.0", "net 1.0.0", "widget 1.0.0; net 1.0.0"},
		"one side drops a source":      {"widget 1.0.0; net 1.0.0", "widget 1.0.0; net 1.0.0", "net 1.0.0", "net 1.0.0"},
		"an upgrade of a dropped one":  {"widget 1.0.0", "", "widget 1.1.0", "widget 1.1.0"},
		"an upgrade of a kept one":     {"widget 1.0.0", "widget 1.0.0 kept", "widget 1.1.0", "widget 1.1.0"},
		"an upgrade of a removed one":  {"net 1.0.0", "net 1.0.0 removed", "net 1.1.0", "net 1.1.0"},
		"each side upgrades one call":  {twoCalls, "net 1.2.0 a; net 1.1.0 b", "net 1.0.0 a; net 1.3.0 b", "net 1.2.0 a; net 1.3.0 b"},
		"the calls end at one version": {twoCalls, "net 1.2.0 a; net 1.1.0 b", "net 1.0.0 a; net 1.2.0 b", "net 1.2.0"},
		"an upgrade of the old call":   {"net 1.0.0", twoCalls, "net 1.2.0", "net 1.2.0 a; net 1.1.0 b rival=1.2.0"},
	} {
		t.Run(name, func(t *testing.T) {
			file := func(list string) File {
				all := blocks(list).Normal()
				return File{".": {ID: "0000000a", Blocks: all, Unit: all, Targets: map[string]Blocks{":prod": all}}}
			}
			equal(t, Merge(file(c.base), file(c.ours), file(c.theirs)), file(c.want))
			if !file(c.want).HasRival() {
				equal(t, Merge(file(c.base), file(c.theirs), file(c.ours)), file(c.want))
			}
		})
	}
}

func TestChangesOfBothSidesAreRivals(t *testing.T) {
	t.Parallel()
	file := func(list string) File { return File{".": {ID: "0000000a", Blocks: blocks(list)}} }
	for _, base := range []File{file("widget 1.0.0"), nil} {
		merged := Merge(base, file("widget 1.1.0"), file("widget 1.2.0"))
		equal(t, merged, file("widget 1.1.0 rival=1.2.0"))
		equal(t, merged.HasRival(), true)
	}
}

func TestMergeOfSections(t *testing.T) {
	t.Parallel()
	section := func(id, version string) *Record {
		return &Record{ID: id, Role: Directory, Blocks: blocks("widget " + version)}
	}
	dev, newDev, prod := section("d", "1.0.0"), section("d", "1.1.0"), section("p", "1.0.0")
	unlocked := &Record{ID: "d", Role: Directory, IsUnlocked: true, Blocks: dev.Blocks}
	for name, c := range map[string]struct{ base, ours, theirs, want File }{
		"each side adds one":          {File{}, File{"dev": dev}, File{"prod": prod}, File{"dev": dev, "prod": prod}},
		"one side drops one":          {File{"dev": dev, "prod": prod}, File{"prod": prod}, File{"dev": dev, "prod": prod}, File{"prod": prod}},
		"an upgrade of a dropped one": {File{"dev": dev}, File{}, File{"dev": newDev}, File{"dev": newDev}},
		"an upgrade of a renamed one": {File{"dev": dev}, File{"test": dev}, File{"dev": newDev}, File{"test": newDev}},
		"another id is no rename":     {File{"dev": dev}, File{"prod": prod}, File{"dev": newDev}, File{"dev": newDev, "prod": prod}},
		"a copy gets no upgrade":      {File{"dev": dev}, File{"dev": dev, "qa": dev}, File{"dev": newDev}, File{"dev": newDev, "qa": dev}},
		"one side adds the mark":      {File{"dev": dev}, File{"dev": dev}, File{"dev": unlocked}, File{"dev": unlocked}},
	} {
		t.Run(name, func(t *testing.T) {
			equal(t, Merge(c.base, c.ours, c.theirs), c.want)
			equal(t, Merge(c.base, c.theirs, c.ours), c.want)
		})
	}
}

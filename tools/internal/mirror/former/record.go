package former

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// Record returns the record of a directory, or nil if it has no version. It is exact for the sources of some needs, and also has the other
// sources for which the lock names the directory.
func (x *Index) Record(dir string, needs ...Need) *tfversions.Record {
	blocks := x.blocksFor(dir, needs)
	return newRecord(dir, append(blocks, x.others(dir, blocks)...))
}

// Book returns the Record of every directory that the lock names, without any needs.
func (x *Index) Book() tfversions.Book {
	book := tfversions.Book{}
	for dir := range x.sources {
		if isLabel := strings.HasPrefix(dir, "//"); !isLabel {
			if r := x.Record(dir); r != nil {
				book[dir] = r
			}
		}
	}
	return book
}

// newRecord gives a directory the id that its first file gets, so that a report pairs the two even after a rename. The id is
// hexadecimal, because an earlier release may have written that file on the other side of a merge.
func newRecord(dir string, blocks tfversions.Blocks) *tfversions.Record {
	if len(blocks) == 0 {
		return nil
	}
	return &tfversions.Record{ID: tfversions.HexadecimalID(dir), Role: tfversions.Directory, Blocks: blocks.Normal()}
}

func (x *Index) blocksFor(dir string, needs []Need) (blocks tfversions.Blocks) {
	for _, n := range needs {
		if version, isKnown := x.version(dir, n); isKnown {
			blocks = append(blocks, tfversions.Block{Kind: n.Kind, Source: n.Source, Version: version, Calls: []string{n.Site}})
		}
	}
	return blocks
}

// others returns the blocks of the sources for which the lock names a directory, apart from those of some blocks.
func (x *Index) others(dir string, known tfversions.Blocks) (blocks tfversions.Blocks) {
	for _, r := range x.sources[dir] {
		if len(known.Of(r.Source)) == 0 {
			blocks = append(blocks, x.named(dir, dir, r)...)
		}
	}
	return blocks
}

// named returns the blocks that a directory has for what the lock says about a source in home, which is that directory or a local module.
func (x *Index) named(dir, home string, r pin.Requirement) tfversions.Blocks {
	at := place{holder: home, source: r.Source}
	needs := []Need{{Requirement: r, Homes: []string{home}, WithUnit: true}}
	if r.Kind == pin.Module && len(x.mentions[at]) > 0 {
		needs = nil
		for _, m := range x.mentions[at] {
			n := Need{Requirement: m.Requirement, Site: lastStep(m.address), Address: m.address, Homes: []string{home}, WithUnit: true}
			if m.inUnit {
				n.Site = config.UnitSite(m.Constraint)
			}
			needs = append(needs, n)
		}
	}
	blocks := x.blocksFor(dir, needs)
	if len(blocks) == 0 { // only the pin of a call in a local module names the directory
		for at, versions := range x.pins {
			if at.source == r.Source && pin.LockDirOf(at.holder) == dir {
				blocks = append(blocks, tfversions.Block{Kind: r.Kind, Source: r.Source, Version: slices.Max(versions), Calls: []string{at.site}})
			}
		}
	}
	if len(blocks) == 1 && len(x.mentions[at]) == 0 && blocks[0].Version == x.forState[at] {
		blocks[0].State = tfversions.Kept
	}
	return blocks
}

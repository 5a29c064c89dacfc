package tfversions

import (
	"cmp"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/support/xslices"
)

// Merge resolves a conflict. For each directory, source and call, the side that has changed the version wins, even with a downgrade. If
// both have changed it, the block gets a Rival, and locking takes the newer allowed one. base is nil if it is unknown.
func Merge(base, ours, theirs File) File {
	base, ours, theirs = maps.Clone(base), maps.Clone(ours), maps.Clone(theirs)
	followRenames(base, ours, theirs)
	followRenames(base, theirs, ours)
	merged := File{}
	for _, dir := range keysOf(ours, theirs) {
		b, o, t := cmp.Or(base[dir], &Record{}), ours[dir], theirs[dir]
		if o == nil || t == nil { // a section that one side has dropped stays only if the other side has changed it
			if only := cmp.Or(o, t); base[dir] == nil || !only.Parts().Equal(b.Parts()) {
				merged[dir] = only
			}
			continue
		}
		r := &Record{
			ID: changed(b.ID, o.ID, t.ID), Role: changed(b.Role, o.Role, t.Role), IsUnlocked: changed(b.IsUnlocked, o.IsUnlocked, t.IsUnlocked),
			Blocks: mergeBlocks(b.Blocks, o.Blocks, t.Blocks), Unit: mergeBlocks(b.Unit, o.Unit, t.Unit), Targets: map[string]Blocks{},
		}
		for _, name := range keysOf(o.Targets, t.Targets) {
			r.Targets[name] = mergeBlocks(b.Targets[name], o.Targets[name], t.Targets[name])
		}
		merged[dir] = r
	}
	return merged
}

// changed returns their value if ours is that of the base, and otherwise ours.
func changed[T comparable](base, ours, theirs T) T {
	if ours == base {
		return theirs
	}
	return ours
}

func keysOf[V any](a, b map[string]V) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b)))))
}

func mergeBlocks(base, ours, theirs Blocks) (merged Blocks) {
	isDone := map[string]bool{}
	for _, block := range slices.Concat(ours, theirs) {
		if isDone[block.Source] {
			continue
		}
		isDone[block.Source] = true
		switch b, o, t := base.Of(block.Source), ours.Of(block.Source), theirs.Of(block.Source); {
		case o.Equal(b):
			merged = append(merged, t...)
		case t.Equal(b):
			merged = append(merged, o...)
		default:
			merged = append(merged, mergeCalls(b, o, t)...)
		}
	}
	return merged.Normal()
}

// mergeCalls merges the blocks of a source that both sides have changed.
func mergeCalls(base, ours, theirs Blocks) (merged Blocks) {
	var sites []string
	for _, b := range slices.Concat(ours, theirs) {
		sites = append(sites, b.Calls...)
	}
	if len(sites) == 0 {
		sites = []string{""}
	}
	for _, site := range sites {
		b, o, t := base.at(site), ours.at(site), theirs.at(site)
		if o.Source == "" || t.Source != "" && o.Version == b.Version {
			o, t = t, o
		}
		if t.Source != "" {
			o.State = min(o.State, t.State) // locking marks the block again if the merged code does not require it
			o.LocalCalls = slices.Concat(o.LocalCalls, t.LocalCalls)
			if t.Version != b.Version && t.Version != o.Version {
				o.Rival = t.Version
			}
		}
		o.Calls = []string{site}
		merged = append(merged, o)
	}
	return merged
}

// at returns the block of a call among those of its source. It is zero if there is none.
func (all Blocks) at(site string) Block {
	return xslices.Find(all, func(b Block) bool { return len(all) == 1 || b.Names(site) })
}

// followRenames gives the sections that one side has renamed their new names in the base and on the other side.
func followRenames(base, side, other File) {
	added := map[string]string{} // by id
	for dir, r := range side {
		if base[dir] == nil && other[dir] == nil {
			added[r.ID] = dir
		}
	}
	for _, old := range slices.Collect(maps.Keys(base)) {
		if now := added[base[old].ID]; now != "" && side[old] == nil && other[old] != nil {
			base[now], other[now] = base[old], other[old]
			delete(base, old)
			delete(other, old)
		}
	}
}

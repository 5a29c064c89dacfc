package pin

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/wantedby"
)

// pins returns the pins that mirror_json needs beside some entries.
func (b mirrorBuilder) pins(entries []Entry) []mirrorjson.Item {
	mirrored := versionSets{}
	for _, e := range entries {
		mirrored.add(e.Source, e.Version)
	}
	var items []mirrorjson.Item
	decided := map[place]bool{}
	for _, t := range b.targets {
		for _, use := range slices.Concat(t.Uses, b.unused(t)) {
			if use.Version == "" || t.follows() {
				continue
			}
			decided[place{t.holder(), use.Source, use.Call.Site}] = true
			versions := mirrored[use.Source]
			isMirrored := slices.Contains(versions, use.Version)
			isAmbiguous := b.options.PinUnnamed && len(versions) > 1 && b.isUnnamed(t, use)
			if b.options.PinAll || !isMirrored || isAmbiguous || b.wouldStray(t, use, entries, versions) {
				items = append(items, b.pinItem(t, use))
			}
		}
	}
	return mirrorjson.Join(items, b.undecidedPins(decided))
}

// undecidedPins returns the recorded pins that have to stay because their targets or their sources could not be read.
func (b mirrorBuilder) undecidedPins(decided map[place]bool) (items []mirrorjson.Item) {
	for _, item := range b.now.MirrorJSON.Items {
		source := parseItem(item, b.now.Tool).Source
		if !b.options.Partial && b.failed[source] == nil {
			continue
		}
		item.WantedBy = slices.DeleteFunc(slices.Clone(item.WantedBy), func(who wantedby.Reason) bool {
			return who.Kind != wantedby.Pin || decided[place{who.Place, source, who.Detail}]
		})
		items = append(items, item)
	}
	return items
}

// isUnnamed reports whether no list, lock file or entry names a directory with a provider: only its modules require that.
func (b mirrorBuilder) isUnnamed(t *Target, use Use) bool {
	if use.Kind != Provider || t.Listed || !t.Gathered || b.now.hasExactEntry(t, use) {
		return false
	}
	return !slices.ContainsFunc(t.wants(use, b.now.Tool), func(w config.Want) bool { return w.Module == "" })
}

// wouldStray reports whether a run of the target would choose another version without a pin in the mirror.
func (b mirrorBuilder) wouldStray(t *Target, use Use, entries []Entry, mirrored []string) bool {
	c := Candidates{Entries: entries}
	if use.Kind == Provider {
		if !t.servesUnlisted() || b.now.hasExactEntry(t, use) {
			return false
		}
		c.Workspace = mirrored
	}
	version, _ := Choose(use.Requirement, c)
	return version != use.Version
}

// unused returns the locked provider versions that a root lists, although no configuration was found to require them.
func (b mirrorBuilder) unused(t *Target) (uses []Use) {
	if !t.IsRoot && !t.HasHiddenRoots || t.IsValid() && !b.options.KeepListed {
		return nil
	}
	for _, text := range b.now.Lists[t.Label].Providers {
		r := ParseProvider(text, b.now.Tool)
		if t.Find(r.Source, "").Source == "" && slices.Contains(b.locked[r.Source], r.Constraint) {
			uses = append(uses, Use{Requirement: r, Version: r.Constraint})
		}
	}
	return uses
}

func (b mirrorBuilder) pinItem(t *Target, use Use) mirrorjson.Item {
	wantedBy := []wantedby.Reason{{Kind: wantedby.Pin, Place: t.holder(), Detail: use.Call.Site}}
	if use.Kind == Module {
		return mirrorjson.Item{Module: use.Call.Found.Source, Version: use.Version, WantedBy: wantedBy}
	}
	return mirrorjson.Item{Entry: Short(use.Source, b.now.Tool) + ":" + use.Version, WantedBy: wantedBy}
}

// isPin reports whether an entry of the manifest comes from a pin.
func (s *State) isPin(r Requirement) bool {
	return slices.ContainsFunc(s.MirrorJSON.Items, func(item mirrorjson.Item) bool { return item.IsPin() && parseItem(item, s.Tool) == r })
}

// hadExactEntry reports whether mirror_json has gathered a directory's requirement under the version that it uses.
func (s *State) hadExactEntry(t *Target, use Use) bool {
	a, _ := provider.ParseAddress(use.Source, s.Tool)
	entry := a.Short(s.Tool) + ":" + use.Version
	return slices.ContainsFunc(s.MirrorJSON.Items, func(item mirrorjson.Item) bool {
		isAbsent := func(w config.Want) bool { return !slices.Contains(item.WantedBy, w.Reason()) }
		return item.Entry == entry && !slices.ContainsFunc(t.Config.Wants[a], isAbsent)
	})
}

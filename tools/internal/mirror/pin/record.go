package pin

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/wantedby"
)

// pins returns the pins that mirror_json needs beside some entries.
func (b mirrorBuilder) pins(entries []Entry) []mirrorjson.Item {
	mirrored := versionsOf(entries)
	var items []mirrorjson.Item
	decided := map[place]bool{}
	for _, t := range slices.DeleteFunc(slices.Clone(b.targets), (*Target).follows) {
		for _, use := range slices.Concat(t.Uses, b.unused(t)) {
			if use.Version == "" {
				continue
			}
			decided[place{t.holder(), use.Source, use.Call.Site}] = true
			if b.needsPin(t, use, entries, mirrored[use.Source]) {
				items = append(items, b.pinItem(t, use))
			}
		}
	}
	return mirrorjson.Join(items, b.undecidedPins(decided))
}

// needsPin reports whether the entries, which select the mirrored versions, do not give a use its version.
func (b mirrorBuilder) needsPin(t *Target, use Use, entries []Entry, mirrored []string) bool {
	switch {
	case b.options.PinAll, !slices.Contains(mirrored, use.Version):
		return true
	case use.Kind == Module:
		return wouldStray(use, Candidates{Entries: entries})
	case !t.servesUnlisted(), b.now.hasExactEntry(t, use): // a list or a lock file has the version
		return false
	case wouldStray(use, Candidates{Entries: entries, Workspace: mirrored}):
		return true
	}
	isAmbiguous := len(mirrored) > 1 && b.isUnnamed(t, use)
	return b.options.PinUnnamed && isAmbiguous
}

// wouldStray reports whether a run would choose another version among some candidates.
func wouldStray(use Use, c Candidates) bool {
	version, _ := Choose(use.Requirement, c)
	return version != use.Version
}

// isUnnamed reports whether neither a list nor an entry names a directory with a provider: only its modules require that.
func (b mirrorBuilder) isUnnamed(t *Target, use Use) bool {
	if t.Listed || !t.Gathered {
		return false
	}
	return !slices.ContainsFunc(t.wants(use, b.now.Tool), func(w config.Want) bool { return w.Module == "" })
}

// undecidedPins returns the recorded pins that have to stay because their targets or their sources could not be read.
func (b mirrorBuilder) undecidedPins(decided map[place]bool) (items []mirrorjson.Item) {
	for _, item := range b.now.MirrorJSON.Items {
		source := parseItem(item, b.now.Tool).Source
		if !b.isUncertain(source) {
			continue
		}
		item.WantedBy = filter(item.WantedBy, func(reason wantedby.Reason) bool {
			return reason.Kind == wantedby.Pin && !decided[place{reason.Place, source, reason.Detail}]
		})
		items = append(items, item)
	}
	return items
}

// unused returns the locked provider versions that a root lists, although no configuration was found to require them.
func (b mirrorBuilder) unused(t *Target) (uses []Use) {
	if isRewritten := t.IsValid() && !b.options.KeepListed; isRewritten || !t.hasState() {
		return nil
	}
	for _, text := range b.now.Lists[t.Label].Providers {
		r := ParseProvider(text, b.now.Tool)
		if len(t.usesOf(r.Source)) == 0 && b.locked.has(r.Source, r.Constraint) {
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
	return slices.ContainsFunc(s.items[r], mirrorjson.Item.IsPin)
}

package stage

import (
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// LockedProvider returns the version that mirror_json records for a directory or unit, or "" if it records none that the requirement
// allows. dir is relative to the workspace. The version may lack a package, as when it is refused.
func (m Mirror) LockedProvider(dir string, r pin.Requirement) string {
	versions := m.pinsOf(dir, r.Source)
	if len(versions) == 0 { // there is a pin only where the entries would give another version, or do not name the directory
		versions = m.impliedFor(dir, r)
	}
	if i := slices.IndexFunc(versions, r.Allows); i >= 0 {
		return versions[i]
	}
	return ""
}

// KeptProviders returns the versions that mirror_json keeps for the state of a directory or unit, by source.
func (m Mirror) KeptProviders(dir string) map[string]string {
	isKept := func(r wantedby.Reason) bool { return r.Kind == wantedby.State && r.Place == dir }
	kept := map[string]string{}
	for _, e := range m.Selected {
		if slices.ContainsFunc(e.WantedBy, isKept) {
			kept[e.Source] = e.Version
		}
	}
	return kept
}

// pinsOf returns the pin of a directory, and then that of its unit's source, whose requirements the directory's own files replace.
func (m Mirror) pinsOf(dir, source string) (versions []string) {
	holders := []string{dir}
	for _, file := range config.UnitFiles {
		holders = append(holders, path.Join(dir, file))
	}
	for _, holder := range holders {
		for _, p := range m.Pins {
			if p.Source == source && slices.Contains(p.WantedBy, wantedby.Reason{Kind: wantedby.Pin, Place: holder}) {
				versions = append(versions, p.Version)
			}
		}
	}
	return versions
}

// impliedFor returns the versions for the constraints of the entries that name a directory, its own first. The required constraint may be
// none of them: Terragrunt generates files, and users edit them before locking.
func (m Mirror) impliedFor(dir string, r pin.Requirement) (versions []string) {
	namesDir := func(reason wantedby.Reason) bool {
		return reason.Kind == wantedby.Required && path.Join(path.Dir(m.MirrorJSON), path.Dir(reason.Place)) == dir
	}
	var entries []pin.Entry
	var named []pin.Requirement
	for _, e := range m.Selected {
		if e.Source != r.Source {
			continue
		}
		required := pin.Requirement{Kind: pin.Provider, Source: e.Source, Constraint: e.Constraint}
		entries = append(entries, pin.Entry{Requirement: required, Version: e.Version})
		if slices.ContainsFunc(e.WantedBy, namesDir) {
			named = append(named, required)
		}
	}
	if slices.Contains(named, r) {
		named = []pin.Requirement{r}
	}
	// The entries of a directory's callers name it too, and have more conditions.
	slices.SortStableFunc(named, func(a, b pin.Requirement) int { return len(a.Constraint) - len(b.Constraint) })
	for _, required := range named {
		version, _ := pin.Choose(required, pin.Candidates{Entries: entries})
		versions = append(versions, version)
	}
	return versions
}

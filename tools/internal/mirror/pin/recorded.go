package pin

import (
	"cmp"
	"path"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// recordedUses returns what mirror_json says that directories use, by placeOfUse. A pin wins over an entry.
func (s *State) recordedUses() map[place]resolution.Dependency {
	uses := map[place]resolution.Dependency{}
	for _, item := range s.MirrorJSON.Items {
		r := parseItem(item, s.Tool)
		version := r.Selected(s.Facts)
		if r.Source == "" {
			r = Requirement{Kind: Module, Source: packageOfCall(item.Module, s.Tool)}
			version = revisionOf(s.Facts, r.Source)
		}
		for _, reason := range item.WantedBy {
			d := resolution.Dependency{Kind: r.Kind, Source: r.Source, Version: version}
			switch {
			case reason.Kind == wantedby.Required:
				d.Root = s.Moves.Present(s.directoryOf(reason))
				d.Site = s.placeOf(r, reason).site
				d.Version = s.versionOfRequired(d, r, path.Base(reason.Place))
			case reason.Kind == wantedby.Pin, reason.IsKept():
				d.Root = LockDirOf(DirectoryOf(s.Moves.Present(reason.Place)))
			default:
				continue
			}
			at := placeOfUse(d.Root, r, d.Version)
			d.Site = cmp.Or(d.Site, uses[at].Site)
			uses[at] = d // pins come last in the file
		}
	}
	return uses
}

// versionOfRequired returns the version that a file has of an entry. A local module is also in the provider entries of its callers, and a
// call may have a pin under its name or its constraint.
func (s *State) versionOfRequired(d resolution.Dependency, entry Requirement, file string) string {
	if d.Kind == Provider {
		return s.versionIn(d.Root, d.Source)
	}
	holder := d.Root
	if config.IsUnitFile(file) {
		holder = path.Join(d.Root, file)
	}
	return cmp.Or(s.records[place{holder, d.Source, d.Site}], s.records[place{holder, d.Source, config.UnitSite(entry.Constraint)}], d.Version)
}

// placeOfUse tells the versions of a registry module apart, since one directory can call several.
func placeOfUse(dir string, r Requirement, version string) place {
	if r.Kind == Module && hasVersions(r) {
		return place{dir, r.Source, version}
	}
	return place{holder: dir, source: r.Source}
}

func hasVersions(r Requirement) bool { return r.Kind != Module || fact.IsRegistryModule(r.Source) }

// revisionOf returns the locked commit of a module outside registries, or else its content hash. It is "" for other sources.
func revisionOf(facts fact.Facts, source string) string {
	p, _, _ := facts.ModulePackage(source) // locking reports a malformed fact
	return cmp.Or(p.Commit, p.Content)
}

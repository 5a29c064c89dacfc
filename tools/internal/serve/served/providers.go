package served

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ProviderPins returns the versions that are locked for a directory, or for the unit whose copy it is. A provider has several if the
// roots of the directory disagree. It has none if a version is unknown, is not in the mirror, or does not meet the constraint.
func (m *Modules) ProviderPins(dir string, constraints map[provider.Address]provider.Constraint) map[provider.Address][]string {
	c := m.chooserFor(fsutil.RealPath(dir))
	if c.dir == "" {
		return nil
	}
	pins := map[provider.Address][]string{}
	for a, constraint := range constraints {
		isUnusable := func(version string) bool {
			return !slices.ContainsFunc(m.Mirror.Versions(a), func(v provider.Version) bool {
				return v.String() == version && constraint.Allows(v)
			})
		}
		if versions := c.providerVersions(pin.OfProvider(a, constraint)); !slices.ContainsFunc(versions, isUnusable) {
			pins[a] = versions
		}
	}
	return pins
}

// providerVersions returns the distinct versions that the roots of the directory use, or else its own. An unknown one is empty.
func (c chooser) providerVersions(r pin.Requirement) (versions []string) {
	ofDirectory := c.pinned(r, c.dir, "")
	if len(ofDirectory) == 0 { // mirror_json has a pin only where its entries would give another version
		var entries []pin.Entry
		for _, e := range c.Mirror.Selected {
			required := pin.Requirement{Source: e.Source, Constraint: e.Constraint}
			entries = append(entries, pin.Entry{Requirement: required, Version: e.Version})
		}
		version, _ := pin.Choose(r, pin.Candidates{Entries: entries})
		ofDirectory = []string{version}
	}
	for _, lists := range c.roots() {
		listed, _ := lists.Versions(r, c.Tool)
		if len(listed) == 0 {
			listed = ofDirectory
		}
		versions = append(versions, listed...)
	}
	if len(versions) == 0 {
		versions = ofDirectory
	}
	return slices.Compact(slices.Sorted(slices.Values(versions)))
}

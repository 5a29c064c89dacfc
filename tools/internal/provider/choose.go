package provider

// Pin is a mirror entry of one provider, with the version that was selected for it.
type Pin struct {
	Constraint Constraint
	Version    Version
}

// Choose returns the version of a provider that a root module uses unless its lock file pins one. Entries whose
// constraint is the module's or a narrower one come first, so that a wider entry for another module does not upgrade
// this one; pinned reports that one of them decided. Otherwise it is the newest available version that the module
// allows, or the unspecified version.
func Choose(required Constraint, entries []Pin, available []Version) (v Version, pinned bool) {
	var own []Version
	for _, entry := range entries {
		if required.Includes(entry.Constraint) {
			own = append(own, entry.Version)
		}
	}
	if v, pinned = Newest(own, required); !pinned {
		v, _ = Newest(available, required)
	}
	return v, pinned
}

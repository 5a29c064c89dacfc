package lockfile

import "rules_tf_mirror/tools/internal/format/provider"

// Pin returns the entry that selects the version of a provider: its own, or else the one that the other tool has written for the same
// source. That names another registry, whose packages have other hashes.
func (d *DependencyLock) Pin(a provider.Address) (Locked, bool) {
	if entry, found := d.Find(a); found || a.Host != d.tool.DefaultHost() {
		return entry, found
	}
	a.Host = d.tool.Other().DefaultHost()
	return d.Find(a)
}

// VersionsFor is Versions, with the entries that the other tool has written under this tool's addresses. Those stay as they are
// that a configuration requires with their host.
func (d *DependencyLock) VersionsFor(required map[provider.Address]provider.Constraint) map[string]string {
	versions := d.Versions()
	for _, e := range d.Entries {
		_, isRequired := required[e.Provider]
		own := e.Provider
		own.Host = d.tool.DefaultHost()
		if pin, _ := d.Pin(own); pin.Provider == e.Provider && !isRequired {
			delete(versions, e.Provider.String())
			versions[own.String()] = e.Version.String()
		}
	}
	return versions
}

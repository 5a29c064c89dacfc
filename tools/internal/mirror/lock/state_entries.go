package lock

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
)

// keepForState takes over the entries that the configuration does not require and a state may, and returns them. It adds none that the file
// lacks: init removes an entry once the state has no use for it.
func (d *dependencyLock) keepForState(versions map[string]string) []lockfile.Locked {
	for _, old := range d.file.Entries {
		if _, isRequired := d.required[old.Provider]; isRequired || versions[old.Provider.String()] != old.Version.String() {
			continue
		}
		d.drop(old.Provider)
		d.entries = append(d.entries, old)
		d.forState = append(d.forState, old)
		d.required[old.Provider], _ = provider.ParseOptionalConstraint(old.Constraints)
	}
	return d.forState
}

func (d *dependencyLock) isForState(entry lockfile.Locked) bool {
	return slices.ContainsFunc(d.forState, func(old lockfile.Locked) bool { return old.Provider == entry.Provider })
}

func (d *dependencyLock) drop(a provider.Address) {
	d.entries = slices.DeleteFunc(d.entries, func(entry lockfile.Locked) bool { return entry.Provider == a })
	delete(d.required, a)
}

// prune drops the entries that a file has for a state. One stays if it contradicts its package, or if that version is not locked: its
// checksums may be the reason.
func (h hasher) prune(found answers, d *dependencyLock) {
	for _, old := range d.forState {
		release := found.release(old.Provider, old.Version.String())
		before, _ := h.known.trusted.Verified(old.Provider, old.Version)
		leavesMirror := release == nil && (before != nil || !h.known.hasFacts)
		switch {
		case slices.Contains(d.contradicted, release): // the refusal says so
		case leavesMirror, found.isVerified(release):
			d.drop(old.Provider)
		default:
			h.report.warn("%s: %s %s is not verified, so its checksums stay. "+
				"If no state needs that provider, delete the entry, which discards its version",
				old.Position, old.Provider, old.Version)
		}
	}
}

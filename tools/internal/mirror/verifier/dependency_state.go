package verifier

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
)

// Rule: an entry stays while a state may need its provider, even if the configuration does not require it. Only --prune removes it.
//
// For example, you delete the last resource of acme/widget and its requirement. Terraform still needs that provider to destroy the
// resource.

// keepForState keeps the file's entries for the given versions, unless the configuration requires their providers, and returns those
// entries. It adds no entry that the file lacks, because init removes an entry once the state has no use for it.
func (d *dependencyLock) keepForState(versions map[string]string) []lockfile.Locked {
	for _, old := range d.file.Entries {
		if _, isRequired := d.required[old.Provider]; isRequired || versions[old.Provider.String()] != old.Version.String() {
			continue
		}
		d.drop(old.Provider)
		d.entries = append(d.entries, old)
		d.stateEntries = append(d.stateEntries, old)
		d.required[old.Provider], _ = provider.ParseOptionalConstraint(old.Constraints)
	}
	return d.stateEntries
}

func (d *dependencyLock) isForState(entry lockfile.Locked) bool {
	return slices.ContainsFunc(d.stateEntries, func(old lockfile.Locked) bool { return old.Provider == entry.Provider })
}

func (d *dependencyLock) drop(a provider.Address) {
	d.entries = slices.DeleteFunc(d.entries, func(entry lockfile.Locked) bool { return entry.Provider == a })
	delete(d.required, a)
}

// prune drops the entries that a file has only for a state. An entry stays if it contradicts its package. It also stays if its version is
// not verified, because its checksums may be the reason.
func (h hasher) prune(found findings, d *dependencyLock) {
	for _, old := range d.stateEntries {
		release := found.release(old.Provider, old.Version.String())
		before, _ := h.known.binding.Verified(old.Provider, old.Version)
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

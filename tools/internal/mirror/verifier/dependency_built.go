package verifier

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
)

// Rule: a provider that Bazel builds gets an entry without checksums, so that a rebuild does not change the file.

// lockBuilt adds the entries of the required providers that Bazel builds. It returns the other required providers.
func (d *dependencyLock) lockBuilt(built config.BuiltProviders, report *Report) []provider.Address {
	others := maps.Clone(d.required)
	for a, version := range built {
		constraint, isRequired := d.required[a]
		if !isRequired {
			continue
		}
		delete(others, a)
		old, found := d.file.Find(a)
		if slices.ContainsFunc(old.Hashes, provider.Hash.Compared) {
			report.warn("%s: a tf_provider replaces %s %s and its checksums. If it is a mock, set its testonly", d.path, a, old.Version)
		}
		if found && version.IsUnspecified() {
			version = old.Version
		}
		if !version.IsUnspecified() { // otherwise the first plan adds it
			d.entries = append(d.entries, lockfile.Locked{
				Provider: a, Version: version, Constraints: constraint.Canonical(), Hashes: lockfile.BuiltHashes(),
			})
		}
	}
	return slices.SortedFunc(maps.Keys(others), provider.Address.Compare)
}

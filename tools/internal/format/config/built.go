package config

import "rules_tf_mirror/tools/internal/format/provider"

// BuiltProviders are the versions of the providers that Bazel builds. No registry has them. A version may be unspecified.
type BuiltProviders map[provider.Address]provider.Version

// separate moves built providers out of the requirements that are resolved and pinned.
func (d *Directory) separate(built BuiltProviders) {
	d.Built = map[provider.Address]provider.Constraint{}
	for a := range built {
		if constraint, isRequired := d.Constraints[a]; isRequired {
			d.Built[a] = constraint
		}
		delete(d.Constraints, a)
		delete(d.Wants, a)
		delete(d.Locked, a.String())
	}
}

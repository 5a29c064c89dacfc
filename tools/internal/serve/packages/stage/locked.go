package stage

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// Needed returns the versions that the target's attributes providers and remote_modules list for the source of r.
func (m Mirror) Needed(r pin.Requirement, tool provider.Tool) []string {
	r.Source = pin.Short(pin.Short(r.Source, provider.Terraform), provider.OpenTofu) // Needs lack the default hosts of both tools
	versions, _ := pin.Lists{Providers: m.Needs, Modules: m.Needs}.Versions(r, tool)
	return versions
}

// IsGathered reports whether the lock target has found at least one provider or module entry in a directory. It is false if the user has
// written all entries by hand.
func (m Mirror) IsGathered() bool {
	return slices.ContainsFunc(m.ModuleEntries, func(e ModuleEntry) bool { return !e.IsListed }) ||
		slices.ContainsFunc(m.Selected, func(s Selection) bool { return !s.IsListed })
}

// IsOnlyGathered reports whether the lock target has found an entry for the module source in some directory, and no hand-written entry has
// that source with exactly this constraint.
func (m Mirror) IsOnlyGathered(source, constraint string) (isGathered bool) {
	for _, e := range m.ModuleEntries {
		switch {
		case module.WithoutCommit(e.Source) != source:
		case !e.IsListed:
			isGathered = true
		case e.Constraint == constraint:
			return false
		}
	}
	return isGathered
}

// Entry returns the selection as package pin takes it.
func (s Selection) Entry() pin.Entry {
	return pin.Entry{Kind: pin.Provider, Source: s.Source, Constraint: s.Constraint, Version: s.Version}
}

func moduleRequirement(source, constraint string) pin.Requirement {
	return pin.Requirement{Kind: pin.Module, Source: source, Constraint: constraint}
}

package staging

import (
	"maps"
	"os"
	"path/filepath"
	"strconv"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// A module without a root can be pinned to a prerelease that only its callers name. Terraform accepts a prerelease only if a constraint
// in the configuration names it, whatever the lock file says, so the staged module gets such a constraint.

// prereleasesModule is a child module that has nothing but those constraints. An override file would replace the module's own entry of
// required_providers, with its constraint and its aliases.
const prereleasesModule = filekind.GeneratedPrefix + "prereleases"

// withPinnedPrereleases returns the constraints with the prereleases that the module is pinned to.
func (m *Module) withPinnedPrereleases(own map[provider.Address]provider.Constraint) map[provider.Address]provider.Constraint {
	constraints := maps.Clone(own)
	for a, constraint := range own {
		pins := m.listed(a)
		if len(pins) == 0 {
			pins = m.recorded(pin.OfProvider(a, constraint))
		}
		if len(pins) == 1 {
			constraints[a] = constraint.Naming(pins[0])
		}
	}
	return constraints
}

// namePrereleases makes the module in dir require the chosen versions that its own constraints do not allow.
func namePrereleases(dir string, own map[provider.Address]provider.Constraint, packages []*Choice) error {
	required := map[string]any{}
	for _, pkg := range packages {
		a, version := pkg.Locked.Provider, pkg.Locked.Version
		if version.IsPrerelease() && !own[a].Allows(version) {
			required["p"+strconv.Itoa(len(required))] = map[string]string{"source": a.String(), "version": version.String()}
		}
	}
	if len(required) == 0 {
		return nil
	}
	if err := os.Mkdir(filepath.Join(dir, prereleasesModule), 0o755); err != nil {
		return err
	}
	child := map[string]any{"terraform": map[string]any{"required_providers": required}}
	if err := writeJSON(filepath.Join(dir, prereleasesModule, "main.tf.json"), child); err != nil {
		return err
	}
	call := map[string]any{"module": map[string]any{"bazel_prereleases": map[string]string{"source": "./" + prereleasesModule}}}
	return writeJSON(filepath.Join(dir, prereleasesModule+".tf.json"), call)
}

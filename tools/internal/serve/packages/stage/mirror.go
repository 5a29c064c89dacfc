// Package stage describes what Bazel has fetched for a target or for with_mirror, and the files through which terraform finds it.
package stage

import (
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Mirror lists the providers that are available for the target platform, the remote modules, and why others are unavailable.
type Mirror struct {
	Packages       []Package       `json:"packages"`
	Omitted        []string        `json:"omitted"` // source/version of the packages that the target's `providers` leaves out
	Refused        []Refusal       `json:"refused"`
	Modules        []RemoteModule  `json:"modules"`
	RefusedModules []RefusedModule `json:"refused_modules"`
	Needs          []string        `json:"needs"` // the target's `providers` and `remote_modules`
	Selected       []Selection     `json:"selected"`
	ModuleEntries  []ModuleEntry   `json:"module_entries"`
	ProviderLocks  []string        `json:"provider_locks"` // of tf.download, relative to the workspace
	MirrorJSON     string          `json:"mirror_json"`    // likewise; empty if the entries are hand-written

	// TopVersions is the path of a copy of the top locked.tfversions, which has the versions of shared modules. No test or action can
	// declare the original, because it need not exist.
	TopVersions string `json:"top_versions,omitempty"`

	// Former has the generated elements of a mirror_json that an earlier release has written. Only package former interprets them.
	Former json.RawMessage `json:"former,omitempty"`

	Schemas map[string]string `json:"schemas"` // the output of `tfmirror schema`, by the package's stamp
}

// Selection is a provider requirement of MODULE.bazel or mirror_json, with its locked version.
type Selection struct {
	Source     string `json:"source"` // host/namespace/type
	Constraint string `json:"constraint"`
	Version    string `json:"version"`
	IsListed   bool   `json:"listed"` // the user wrote the entry, in MODULE.bazel or in mirror_json
}

// ModuleEntry is an entry for a remote module. Its version is that of the RemoteModule with the constraint.
type ModuleEntry struct {
	Source     string `json:"source"` // as in RemoteModule
	Constraint string `json:"constraint"`
	IsListed   bool   `json:"listed"` // as in Selection
}

// Package is one version of a provider, unpacked for one platform.
type Package struct {
	Source  string   `json:"source"` // host/namespace/type
	Version string   `json:"version"`
	Stamp   string   `json:"stamp"`  // a file beside the directory `mirror`
	SHA256  string   `json:"sha256"` // of its archive
	Signed  []string `json:"signed"` // every SHA-256 in the signed checksum file of its version

	Repository string `json:"repository,omitempty"` // the Bazel repository, if that is fetched on demand

	Built *BuiltPackage `json:"-"` // set for a tf_provider, which has no stamp and no checksums
}

// BuiltPackage is the package of a provider that a tf_provider target builds.
type BuiltPackage struct {
	Label  string
	Mirror string // an unpacked mirror with this package alone
}

// IsBuilt reports whether a package is a tf_provider.
func (p Package) IsBuilt() bool { return p.Built != nil }

// PluginDir returns a directory for -plugin-dir that has this package alone: the mirror of a tf_provider, or else the directory `mirror`
// beside the real path of the stamp. It fails if the stamp does not exist.
func (p Package) PluginDir() (string, error) {
	if p.IsBuilt() {
		return p.Built.Mirror, nil
	}
	stamp, err := filepath.EvalSymlinks(p.Stamp) // a sandbox or a runfiles tree may have nothing else of the package
	if err != nil {
		return "", err
	}
	return filepath.Abs(filepath.Join(filepath.Dir(stamp), "mirror"))
}

// RemoteModule is the package of a remote module.
type RemoteModule struct {
	Source      string             `json:"source"`      // without a subdirectory, in its normal form
	Version     string             `json:"version"`     // of a registry's module
	Constraints []string           `json:"constraints"` // for which MODULE.bazel.lock selects this version
	Archive     string             `json:"archive"`
	Package     fact.ModulePackage `json:"package"`
	Repository  string             `json:"repository,omitempty"` // as in Package
}

// FactName returns the name of the package in the keys of its facts: SOURCE/VERSION for a registry's module, and otherwise the source.
func (m RemoteModule) FactName() string {
	if m.Version == "" {
		return m.Source
	}
	return m.Source + "/" + m.Version
}

// RefusedModule says why a call cannot be served.
type RefusedModule struct {
	Source  string `json:"source"`
	Version string `json:"version"` // the constraint
	Reason  string `json:"reason"`
}

// Refusal says why a provider that MODULE.bazel names is not in the mirror.
type Refusal struct {
	Source        string `json:"source"`                // empty: all providers
	Version       string `json:"version"`               // empty: none could be selected
	Constraint    string `json:"constraint"`            // for which none could be selected
	FitsNone      bool   `json:"fits_none"`             // no published version meets the constraint
	IsDistrusted  bool   `json:"distrusted"`            // the version is locked, but its signer or its facts are not accepted
	LacksPlatform bool   `json:"unavailable,omitempty"` // the registry has no package of the version for this platform
	Reason        string `json:"reason"`
}

// Versions returns the versions of a provider that have a package, fetched or not, in ascending order. It skips a version that it cannot
// parse.
func (m Mirror) Versions(a provider.Address) (available []provider.Version) {
	for _, pkg := range m.Packages {
		if v, err := provider.ParseVersion(pkg.Version); err == nil && pkg.Source == a.String() {
			available = append(available, v)
		}
	}
	for _, name := range m.Omitted {
		if v, err := provider.ParseVersion(path.Base(name)); err == nil && path.Dir(name) == a.String() {
			available = append(available, v)
		}
	}
	slices.SortFunc(available, provider.Version.Compare)
	return available
}

// Distrusted returns the refusals of the provider's versions that are locked, but must not run because their signer or facts are not
// accepted.
func (m Mirror) Distrusted(a provider.Address) (refusals []Refusal) {
	return xslices.Filter(m.Refused, func(r Refusal) bool { return r.IsDistrusted && r.Source == a.String() })
}

// Concerns reports whether the refused package might have been selected instead of chosen, for a module with the constraint c. A refused
// version must satisfy c and be newer than chosen. For a refused constraint, some version newer than chosen must be able to satisfy both
// constraints. A constraint that no published version satisfies matters only if nothing was chosen. If the combined constraints cannot be
// parsed, the result is true. A refused version that cannot be parsed gives false.
func (r Refusal) Concerns(c provider.Constraint, chosen provider.Version) bool {
	if r.Version != "" {
		v, err := provider.ParseVersion(r.Version)
		return err == nil && c.Allows(v) && v.Compare(chosen) > 0
	}
	if r.FitsNone && !chosen.IsUnspecified() {
		return false
	}
	terms := []string{"> " + chosen.String()}
	for _, text := range []string{c.String(), r.Constraint} {
		if text != "" {
			terms = append(terms, text)
		}
	}
	both, err := provider.ParseConstraint(strings.Join(terms, ", "))
	return err != nil || both.Satisfiable()
}

// ReadMirror reads the index that a tf_mirror target writes. Its paths are relative to the execution root.
func ReadMirror(path string) (m Mirror, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return m, err
	}
	if err := json.Unmarshal(text, &m); err != nil {
		return m, fmt.Errorf("%s: %w", path, err)
	}
	return m, nil
}

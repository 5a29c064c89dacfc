package fact

import (
	"encoding/json"
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
)

// LostPlatforms returns the required platforms for which one version of a provider or tool has a package, and another is recorded as
// unavailable.
func (r *Request) LostPlatforms(source string, before Facts, old string, after Facts, now string) (lost []string) {
	for _, p := range r.Platforms {
		isLost := after.packageOf(source, now, p).Unavailable && before.packageOf(source, old, p).SHA256 != ""
		if isLost && !slices.Contains(r.OptionalPlatforms, p) {
			lost = append(lost, p.String())
		}
	}
	return lost
}

// packageOf returns what the fact of a provider's or a tool's package says, unchecked. It is zero without such a fact.
func (f Facts) packageOf(source, version string, p provider.Platform) (pkg Package) {
	raw := f[PackageKeyOf(source, version, p.String())]
	if v, err := provider.ParseVersion(version); raw == nil && err == nil {
		raw = f[ToolKey(source, v, p)]
	}
	_ = json.Unmarshal(raw, &pkg) // verifying reports a malformed fact
	return pkg
}

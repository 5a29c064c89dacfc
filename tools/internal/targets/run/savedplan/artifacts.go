package savedplan

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfcli"
)

// Artifacts has a digest of each input that Bazel builds and an apply can read, by label. It is nil in the records of earlier
// releases, and empty for a root that has no such input.
type Artifacts map[string]string

// BeforeApplySettings is the key in Artifacts for the order, arguments and environment of before_apply. Older records lack it.
const BeforeApplySettings = "the args and env of before_apply"

// Changed returns the labels whose bytes are not the planned ones, sorted. It includes those that were added or removed.
func (planned Artifacts) Changed(now Artifacts) (labels []string) {
	if planned == nil {
		return nil
	}
	both := maps.Clone(planned)
	maps.Copy(both, now)
	if planned[BeforeApplySettings] == "" || now[BeforeApplySettings] == "" { // the labels show whether there is an executable
		delete(both, BeforeApplySettings)
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(both)), func(label string) bool { return planned[label] == now[label] })
}

// RebuiltIn returns the labels of all generated inputs of a plan whose bytes have changed, sorted.
func (r Description) RebuiltIn(now Description) []string {
	labels := slices.Concat(r.Artifacts.Changed(now.Artifacts), r.Included.Changed(now.Included))
	slices.Sort(labels)
	return slices.Compact(labels)
}

// artifactsEntry is the member of a plan file that has its Artifacts.
const artifactsEntry = "rules_tf_mirror/artifacts.json"

// Embed adds the digests to a plan file that is not encrypted, so that they reach any machine that applies it.
func (planned Artifacts) Embed(plan string) error {
	return tfcli.AddToPlan(plan, artifactsEntry, planned)
}

// EmbeddedArtifacts returns what Embed has added to a plan file, or nil.
func EmbeddedArtifacts(plan string) (planned Artifacts) {
	tfcli.ReadFromPlan(plan, artifactsEntry, &planned) // the plain tool's plans have none
	return planned
}

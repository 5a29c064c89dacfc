package schedule

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

// overridesOf returns the checks that are overridden for a root. LABEL=NAME is meant for that root. A name alone is meant for
// all, except a root whose saved plan has passed that check: its reviewer has seen no failure.
func (r *Rollout) overridesOf(root *Root) (names []string) {
	for _, override := range r.Overrides {
		name, isOwn := strings.CutPrefix(override, root.Label+"=")
		if isOwn || !slices.Contains(root.reviewed.Names(usercheck.Passed), name) {
			names = append(names, name)
		}
	}
	return names
}

// IsBlocked reports whether a check blocks the plan of any root.
func (r *Rollout) IsBlocked() bool {
	return slices.ContainsFunc(r.Roots, func(root *Root) bool { return root.Checks.Block() })
}

// UnusedOverrides returns those that name no check of any plan.
func (r *Rollout) UnusedOverrides() []string {
	return slices.DeleteFunc(slices.Clone(r.Overrides), func(override string) bool {
		for _, root := range r.Roots {
			name := strings.TrimPrefix(override, root.Label+"=")
			if slices.ContainsFunc(root.Checks, func(result usercheck.Result) bool { return result.Name == name }) {
				return true
			}
		}
		return false
	})
}

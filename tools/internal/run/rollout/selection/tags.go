package selection

import (
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/run/rollout/summary"
)

// KeepTags narrows the selection as Bazel's tag filters do: a root needs one of the plain tags, if there are any, and none
// of those with a leading hyphen.
func (s *Selection) KeepTags(filters []string) error {
	if len(filters) == 0 {
		return nil
	}
	var wanted, unwanted []string
	for _, filter := range filters {
		tag, excludes := strings.CutPrefix(filter, "-")
		if excludes {
			unwanted = append(unwanted, tag)
			continue
		}
		wanted = append(wanted, tag)
		if !slices.ContainsFunc(s.Graph.Roots, func(label string) bool { return s.hasTag(label, tag) }) {
			s.Warnings = append(s.Warnings, fmt.Sprintf("no root module that the patterns match has the tag %q", tag))
		}
	}
	s.Labels = slices.DeleteFunc(slices.Clone(s.Labels), func(label string) bool {
		isWanted := len(wanted) == 0 || s.hasTag(label, wanted...)
		return !isWanted || s.hasTag(label, unwanted...)
	})
	s.Layers = [][]summary.Result{}
	return s.order()
}

func (s *Selection) hasTag(label string, tags ...string) bool {
	return slices.ContainsFunc(s.Graph.Rules[label].Attribute("tags").List, func(tag string) bool { return slices.Contains(tags, tag) })
}

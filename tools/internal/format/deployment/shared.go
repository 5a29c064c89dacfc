package deployment

import (
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/stateaddr"
)

// Shared is a state that roots of different modules have. Each would destroy the resources of the others.
type Shared struct {
	State  stateaddr.Address
	Labels []string
}

// String returns a warning.
func (s Shared) String() string {
	return fmt.Sprintf("%s are roots of different modules with one state, %s, so each would destroy the resources of the other. "+
		"//tf:roots applies neither. If one is a copy, give it its own key, path or workspace", strings.Join(s.Labels, " and "), s.State)
}

// FindShared compares the addresses that the code alone determines.
func FindShared(all []*Evaluated) (shared []Shared) {
	index, modules := Index{}, map[string]string{}
	for _, e := range all {
		if e.State.IsDetermined() {
			index.Add(e)
			modules[e.Label] = e.Module
		}
	}
	for _, e := range all {
		labels := index.Find(e.State.Address)
		isOfOtherModule := func(label string) bool { return modules[label] != e.Module }
		if first(labels) == e.Label && slices.ContainsFunc(labels, isOfOtherModule) {
			shared = append(shared, Shared{State: e.State.Address, Labels: labels})
		}
	}
	return shared
}

package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/targets/run/rollout/schedule"
	"rules_tf_mirror/tools/internal/targets/run/rollout/scope"
)

// ErrInUse says that destroying the selected roots would break others.
var ErrInUse = errors.New("other root modules depend on the selected ones")

// surroundings has what a destroy may affect outside the selection.
type surroundings struct {
	dependents []string // labels
	unresolved []string // references to states, which may be to a selected root's
}

// survey looks at all roots of the workspace.
func (c Command) survey(ctx context.Context, selected *scope.Selection) (s surroundings, err error) {
	criteria := scope.Criteria{Caller: c.Caller, Options: c.Options}
	all, err := scope.Select(ctx, c.Bazel, criteria)
	if err != nil {
		return s, err
	}
	if err := all.CheckExclusions(c.Tags); err != nil {
		return s, err
	}
	if err := selected.CheckLookalikes(c.Tags); err != nil {
		return s, err
	}
	upstream := all.Graph.Upstream(all.Labels)
	isSelected := func(label string) bool { return slices.Contains(selected.Labels, label) }
	for _, label := range all.Labels {
		if !isSelected(label) && slices.ContainsFunc(upstream.Transitive(label), isSelected) {
			s.dependents = append(s.dependents, label)
		}
	}
	readers, err := all.UnorderedReaders(criteria)
	if err != nil {
		return s, err
	}
	for _, link := range readers { // even a selected one would not be destroyed in time
		if isSelected(link.Upstream) && !slices.Contains(s.dependents, link.Reader) {
			s.dependents = append(s.dependents, link.Reader)
		}
	}
	s.unresolved, err = all.Unresolved(criteria)
	return s, err
}

func (s surroundings) checkUnused(ctx context.Context, r *schedule.Rollout) error {
	used, err := r.InUse(ctx, s.dependents)
	if err != nil {
		return fmt.Errorf("%w, and may have resources: %w", ErrInUse, err)
	}
	if len(used) > 0 {
		return fmt.Errorf("%w, and have resources: %s.\nDestroy them first, or have the patterns and --tags select them too. "+
			"A root that reads a state needs that root in its after", ErrInUse, strings.Join(used, " "))
	}
	return nil
}

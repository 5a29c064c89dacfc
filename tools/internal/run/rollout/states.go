package rollout

import (
	"context"
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/run/rollout/graph"
	"rules_tf_mirror/tools/internal/run/rollout/selection"
)

// codeStates is what the code says about the states of all roots, selected or not.
type codeStates struct {
	deployment.Difference
	shared   []deployment.Shared
	copied   []deployment.Copied
	unread   map[string]bool // the roots that may have had an address which the base does not tell
	base     string          // the commit of the Difference
	warnings []string
}

// readStates evaluates all roots of the workspace. With --changed it compares them with the base.
func (c Command) readStates(ctx context.Context, selected *selection.Selection) (s codeStates, err error) {
	if c.Verb == "list" && selected.Change == nil {
		return s, nil
	}
	options, err := c.Options()
	if err != nil {
		return s, err
	}
	whole, isWhole := c.wholeGraph(ctx, selected)
	if !isWhole {
		s.warnings = append(s.warnings, "states are not compared with those of the roots outside the patterns, because a package "+
			"cannot be loaded. To see which: bazel query //...")
	}
	evaluator := selected.Evaluator(options.Tool)
	evaluated := evaluator.EvaluateAll(whole.Deployments(options.Tool))
	s.shared = evaluator.FindShared(evaluated)
	s.copied = deployment.FindCopied(c.Bazel.Workspace, evaluator.StateFiles(evaluated))
	if selected.Change == nil {
		return s, nil
	}
	before, moves, err := selected.Change.Before(ctx, c.Bazel, whole, evaluator)
	if err != nil { // the change may be the repair of that revision
		s.warnings = append(s.warnings, fmt.Sprintf("the former addresses of some roots are unknown: %v", err))
		s.unread = map[string]bool{}
		for _, label := range selected.Labels {
			s.unread[label] = before.Addresses[label].Backend == ""
		}
	}
	evaluated = withoutRenamed(evaluated, before, selected)
	s.base = selected.Change.Base()
	s.Difference = deployment.Comparison{
		Before: before, Now: deployment.SnapshotOf(evaluated), Moves: moves, Checkout: c.Bazel.Workspace,
	}.Difference()
	for _, orphan := range s.Orphans {
		s.warnings = append(s.warnings, orphan.String())
	}
	return s, nil
}

// withoutRenamed drops the rules of environments that may have been renamed. Such a rule stays until the user deletes it, and must not
// hide the rename.
func withoutRenamed(all []*deployment.Evaluated, before deployment.Snapshot, selected *selection.Selection) []*deployment.Evaluated {
	hasNewRoot := map[string]bool{}
	for _, e := range all {
		if _, existed := before.Addresses[e.Label]; !existed {
			hasNewRoot[deployment.Package(e.Label)] = true
		}
	}
	return slices.DeleteFunc(all, func(e *deployment.Evaluated) bool {
		return selected.Change.HasLostFiles(e.Deployment) || hasNewRoot[deployment.Package(e.Label)] && selected.IsRetired(e.Label)
	})
}

// wholeGraph falls back on the graph of the patterns: a broken package elsewhere must not stop this run.
func (c Command) wholeGraph(ctx context.Context, selected *selection.Selection) (g *graph.Graph, isWhole bool) {
	if len(c.Patterns) == 0 {
		return selected.Graph, true
	}
	whole, err := selection.All(ctx, c.Bazel)
	if err != nil {
		return selected.Graph, false
	}
	return whole, true
}

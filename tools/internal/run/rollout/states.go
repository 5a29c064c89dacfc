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
	base     string // the commit of the Difference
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
	if selected.Change == nil {
		return s, nil
	}
	before, moves, err := selected.Change.Before(ctx, c.Bazel, whole, evaluator)
	if err != nil { // the change may be the repair of that revision
		s.warnings = append(s.warnings, fmt.Sprintf("the former addresses of some roots are unknown: %v", err))
	}
	// The rule of a renamed environment stays until the user deletes it, and must not hide the rename.
	evaluated = slices.DeleteFunc(evaluated, func(e *deployment.Evaluated) bool { return selected.Change.HasLostFiles(e.Deployment) })
	s.base = selected.Change.Base()
	s.Difference = deployment.Comparison{
		Before: before, Now: deployment.SnapshotOf(evaluated), Moves: moves, Checkout: c.Bazel.Workspace,
	}.Difference()
	for _, orphan := range s.Orphans {
		s.warnings = append(s.warnings, orphan.String())
	}
	return s, nil
}

// wholeGraph falls back on the graph of the patterns: a broken package elsewhere must not stop this run.
func (c Command) wholeGraph(ctx context.Context, selected *selection.Selection) (g *graph.Graph, isWhole bool) {
	if len(c.Patterns) == 0 {
		return selected.Graph, true
	}
	whole, err := c.Bazel.Load(ctx, nil)
	if err != nil {
		return selected.Graph, false
	}
	return whole, true
}

package rollout

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/scope"
)

// codeStates is what the code says about the states of all roots, selected or not.
type codeStates struct {
	difference
	shared   []deployment.Shared
	copied   []deployment.Copied
	unread   map[string]bool              // the roots that may have had an address which the base does not tell
	base     string                       // the commit of the difference
	located  map[string]stateaddr.Address // those of Recorded.Located for which the code gives no reason to change
	keepKey  int                          // the roots with state encryption that are not selected
	warnings []string
}

// readStates evaluates all roots of the workspace. It compares them with the base of --changed and with CI's record.
func (c Command) readStates(ctx context.Context, selected *scope.Selection) (s codeStates, err error) {
	if onlyReads := slices.Contains([]string{"list", "graph", "output"}, c.Verb); onlyReads && selected.Change == nil {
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
	if options.Tool == provider.OpenTofu && c.Verb != "destroy" {
		s.keepKey = countEncrypted(evaluated, selected.Labels)
	}
	s.shared = evaluator.FindShared(evaluated, hadState(c.Bazel.Workspace, evaluated))
	s.copied = deployment.FindCopied(c.Bazel.Workspace, evaluator.StateFiles(evaluated))

	var before deployment.Snapshot
	var unreadable error
	switch {
	case selected.Change != nil:
		s.base = selected.Change.Base()
		before, unreadable = selected.Change.Before(ctx, c.Bazel, whole, evaluator)
	case c.Recorded != nil:
		s.base = c.Recorded.Commit
	default:
		return s, nil
	}
	if c.Recorded != nil {
		before = c.Recorded.over(before)
		c.Recorded.Observe(before, deployment.SnapshotOf(evaluated))
		if isWhole {
			selected.Deleted = withDeleted(selected.Deleted, c.Recorded.Roots, whole)
		}
	}
	if unreadable != nil { // the change may be the repair of that revision
		s.warnings = append(s.warnings, fmt.Sprintf("the former addresses of some roots are unknown: %v", unreadable))
		s.unread = map[string]bool{}
		for _, label := range selected.Labels {
			s.unread[label] = before.Addresses[label].Backend == ""
		}
	}
	now := deployment.SnapshotOf(withoutRenamed(evaluated, before, selected))
	s.difference = compareStates(before, now, c.Bazel.Workspace)
	selected.Deleted = slices.DeleteFunc(selected.Deleted, func(label string) bool { return s.isContinued[label] })
	if c.Recorded != nil {
		s.located = c.Recorded.stillLocated(now)
	}
	for _, orphan := range s.orphans {
		s.warnings = append(s.warnings, orphan.String())
	}
	return s, nil
}

// hadState returns a function that tells the roots whose entries in the inventory have their present address.
func hadState(checkout string, all []*deployment.Evaluated) func(label string) bool {
	recorded := sync.OnceValue(func() inventory.Inventory {
		v, _, _ := inventory.Read(checkout) // the plan of each root reports the error
		return v
	})
	return func(label string) bool {
		entry := recorded().Find(label)
		i := slices.IndexFunc(all, func(e *deployment.Evaluated) bool { return e.Label == label })
		return entry != nil && entry.HasAddress(inventory.EntryOf(all[i]).State)
	}
}

// countEncrypted counts the roots outside a run that encrypt their states.
func countEncrypted(all []*deployment.Evaluated, selected []string) (n int) {
	for _, e := range all {
		encrypts := e.EncryptsState || e.Env["TF_ENCRYPTION"] != "" || os.Getenv("TF_ENCRYPTION") != ""
		if encrypts && !slices.Contains(selected, e.Label) {
			n++
		}
	}
	return n
}

// withoutRenamed drops the rules of environments that may have been renamed. Such a rule stays until the user deletes it, and must not
// hide the rename.
func withoutRenamed(all []*deployment.Evaluated, before deployment.Snapshot, selected *scope.Selection) []*deployment.Evaluated {
	hasNewRoot := map[string]bool{}
	for _, e := range all {
		if _, existed := before.Addresses[e.Label]; !existed {
			hasNewRoot[bazellabel.Package(e.Label)] = true
		}
	}
	return slices.DeleteFunc(all, func(e *deployment.Evaluated) bool {
		hasLostFiles := selected.Change != nil && selected.Change.HasLostFiles(e.Deployment)
		return hasLostFiles || hasNewRoot[bazellabel.Package(e.Label)] && selected.IsRetired(e.Label)
	})
}

// wholeGraph falls back on the graph of the patterns: a broken package elsewhere must not stop this run.
func (c Command) wholeGraph(ctx context.Context, selected *scope.Selection) (g *graph.Graph, isWhole bool) {
	if len(c.Patterns) == 0 {
		return selected.Graph, true
	}
	whole, err := scope.All(ctx, c.Bazel)
	if err != nil {
		return selected.Graph, false
	}
	return whole, true
}

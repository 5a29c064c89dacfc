package buildgen

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/environment"
)

// separateStates withdraws the environments that would have the state of another root. It returns the roots that remain.
func separateStates(all []*root, e evaluator, findings *Findings) []*root {
	if !slices.ContainsFunc(all, func(r *root) bool { return r.environment != nil }) {
		return all
	}
	byState, states := map[string][]*root{}, deployment.Index{}
	for _, r := range all {
		if r.module.isValid() && !r.standsBesideEnvironments() {
			states.Add(e.evaluate(r))
			if key := e.stateKey(r, states); key != "" {
				byState[key] = append(byState[key], r)
			}
		}
	}
	withdrawn := map[*root]bool{}
	for _, roots := range byState {
		if len(roots) < 2 || !slices.ContainsFunc(roots, func(r *root) bool { return r.environment != nil }) {
			continue
		}
		showsConflict := slices.ContainsFunc(roots, func(r *root) bool { return mayBeOriginal(r, roots) })
		for _, r := range roots {
			isWritten := showsConflict && (r.rule == nil || len(r.kept) > 0)
			withdrawn[r] = r.environment != nil && !isWritten
		}
		findings.Errors = append(findings.Errors, describeSharedState(roots))
	}
	isDropped := func(r *root) bool { return withdrawn[r] && r.rule == nil }
	for r := range withdrawn {
		if withdrawn[r] {
			r.pkg.roots = slices.DeleteFunc(r.pkg.roots, isDropped)
			r.environment = nil
			r.evaluated = nil
		}
	}
	return slices.DeleteFunc(all, isDropped)
}

// mayBeOriginal reports whether a root without a rule may own the state that a root of another module has, which may be its copy. Its
// rule has to be written then: a run stops only for roots that it sees, and the copy alone would destroy the resources.
func mayBeOriginal(r *root, sharing []*root) bool {
	mayBeCopy := func(other *root) bool { return other.rule != nil && other.module != r.module }
	return r.rule == nil && slices.ContainsFunc(sharing, mayBeCopy)
}

func describeSharedState(roots []*root) string {
	advice := "Give each its own, with workspace, backend_files or backend_config in " + environment.ShortKeyword
	var labels []string
	for _, r := range roots {
		labels = append(labels, r.label())
		if len(r.kept) > 0 {
			advice = "If " + r.label() + " is a copy, delete the attribute " + r.kept[0].Attribute + " from its rule, and run sync again. " +
				"If it has moved, give the other root its own workspace or backend_config, marked `# keep`"
		}
	}
	for _, r := range roots {
		if r.isFormer {
			advice = "If the environment was renamed, delete " + r.label() + ", destroy nothing, and run sync again"
		}
	}
	return fmt.Sprintf("%s would have one state, and destroy each other's resources. %s", strings.Join(labels, " and "), advice)
}

// stateKey returns a text that two roots have in common only if they have one state. It is empty if nothing is known.
func (e evaluator) stateKey(r *root, states deployment.Index) string {
	state := e.evaluate(r).State
	if labels := states.Find(state.Address); len(labels) > 0 {
		return labels[0]
	}
	if state.Type == "" || !cty.ObjectVal(state.Settings).IsWhollyKnown() {
		return ""
	}
	// The backend is not understood, or the shell completes it. One module with the same inputs still has one state.
	env := e.evaluate(r).Env
	return fmt.Sprintf("%q %q %#v %#v %q", r.module.path, state.Type, state.Settings, env, state.Address.Workspace)
}

func (d *directory) hasEnvironments() bool {
	return slices.ContainsFunc(d.roots, func(r *root) bool {
		_, isMarked := environment.MarkOf(r.rule)
		return r.module == d && (isMarked || r.environment != nil)
	})
}

func (r *root) standsBesideEnvironments() bool {
	return r.module == r.pkg && environment.IsDefaultRoot(r.rule) && r.pkg.hasEnvironments()
}

// findReplaced marks and returns the default roots that stand beside generated environments.
func findReplaced(roots []*root, findings *Findings) (labels []string) {
	for _, r := range roots {
		if r.standsBesideEnvironments() {
			r.isReplaced = true
			labels = append(labels, r.label())
			findings.warn("%s", environment.Replaced(r.label()))
		}
	}
	return labels
}

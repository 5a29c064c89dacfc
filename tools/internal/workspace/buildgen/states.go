package buildgen

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/stateaddr"
)

// separateStates withdraws the environments that would have the state of another root. It returns the roots that remain.
func separateStates(all []*root, e evaluator, findings *Findings) []*root {
	if !slices.ContainsFunc(all, func(r *root) bool { return r.environment != nil }) {
		return all
	}
	withdrawn := map[*root]bool{}
	for _, roots := range e.groupByState(all) {
		if len(roots) < 2 || !slices.ContainsFunc(roots, func(r *root) bool { return r.environment != nil }) {
			continue
		}
		showsConflict := slices.ContainsFunc(roots, func(r *root) bool { return mayBeOriginal(r, roots) })
		for _, r := range roots {
			isWritten := showsConflict && (r.rule == nil || len(r.kept) > 0)
			withdrawn[r] = r.environment != nil && !isWritten
		}
		findings.Errors = append(findings.Errors, e.describeSharedState(roots))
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

// groupByState groups the roots that have one state, or one origin.
//
// Roots of different modules whose address the shell completes may have different states. They count as sharing one if a move explains
// their equal settings: one of them has kept its address, and the last commit does not have them side by side.
func (e evaluator) groupByState(all []*root) map[string][]*root {
	all = slices.DeleteFunc(slices.Clone(all), func(r *root) bool { return !r.module.isValid() || r.standsBesideEnvironments() })
	isKept, hasNewcomer := map[stateaddr.Address]bool{}, map[stateaddr.Address]bool{}
	for _, r := range all {
		if state := e.evaluate(r).State; !state.Address.IsKnown() && state.Outline().IsKnown() {
			outline := state.Outline()
			isKept[outline] = isKept[outline] || r.keepsAddress()
			hasNewcomer[outline] = hasNewcomer[outline] || r.isNewcomer
		}
	}
	byState, states := map[string][]*root{}, deployment.Index{}
	for _, r := range all {
		states.Add(e.evaluate(r))
		key := e.stateKey(r, states)
		switch outline := e.evaluate(r).State.Outline(); {
		case r.origin != "":
			key = "origin " + r.origin
		case isKept[outline] && hasNewcomer[outline]:
			key = outline.String()
		}
		if key != "" {
			byState[key] = append(byState[key], r)
		}
	}
	return byState
}

// mayBeOriginal reports whether a root without a rule may own the state that a root of another module has, which may be its copy. Its
// rule has to be written then: a run stops only for roots that it sees, and the copy alone would destroy the resources.
func mayBeOriginal(r *root, sharing []*root) bool {
	mayBeCopy := func(other *root) bool { return other.rule != nil && other.module != r.module }
	return r.rule == nil && slices.ContainsFunc(sharing, mayBeCopy)
}

func (e evaluator) describeSharedState(roots []*root) string {
	var labels []string
	for _, r := range roots {
		labels = append(labels, r.label())
	}
	if roots[0].origin != "" {
		return fmt.Sprintf("%s have the same values from before a move, and sync cannot tell which of them is a copy. In the rule of the "+
			"copy, delete the attributes that %s generates, and run sync again. If none is a copy, mark those attributes `# keep`",
			strings.Join(labels, " and "), environment.ShortKeyword)
	}
	return fmt.Sprintf("%s would have one state, and destroy each other's resources. %s", strings.Join(labels, " and "), e.adviseOn(roots))
}

// adviseOn says how to separate roots that share a state.
func (e evaluator) adviseOn(roots []*root) string {
	if i := slices.IndexFunc(roots, func(r *root) bool { return r.isFormer }); i >= 0 {
		return "If the environment was renamed, delete " + roots[i].label() + ", destroy nothing, and run sync again"
	}
	keepers := slices.DeleteFunc(slices.Clone(roots), func(r *root) bool { return !r.keepsAddress() })
	if len(keepers) == 0 {
		return "Give each its own, with workspace, backend_files or backend_config in " + environment.ShortKeyword
	}
	const reset = "delete the attributes that " + environment.ShortKeyword + " generates from its rule, and run sync again"
	advice := "Decide which of them is the copy or the new root, " + reset
	if len(keepers) == 1 {
		advice = "If " + keepers[0].label() + " is a copy, " + reset +
			". If it has moved, give the other root its own workspace or backend_config, marked `# keep`"
	}
	if !e.evaluate(keepers[0]).State.Address.IsKnown() {
		advice += ". If your shell gives them different states, mark the equal setting with a plain `# keep` in each rule"
	}
	return advice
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

package rootset

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// separateStates withdraws the environments that would have the state of another root. It returns the roots that remain.
func separateStates(all []*Root, e Evaluator, findings *buildtree.Findings) []*Root {
	if !slices.ContainsFunc(all, func(r *Root) bool { return r.Environment != nil }) {
		return all
	}
	isWithdrawn := map[*Root]bool{}
	byState := e.groupByState(all)
	for _, state := range slices.Sorted(maps.Keys(byState)) {
		roots := byState[state]
		i := slices.IndexFunc(roots, func(r *Root) bool { return r.Environment != nil })
		if i < 0 || !slices.ContainsFunc(roots, func(r *Root) bool { return r != roots[i] && !e.isAlias(r, roots[i]) }) {
			continue
		}
		for _, r := range roots {
			isWithdrawn[r] = r.Environment != nil && !e.keepsState(r)
		}
		findings.Errors = append(findings.Errors, e.describeSharedState(roots))
	}
	return withdraw(all, func(r *Root) bool { return isWithdrawn[r] })
}

// isAlias reports whether a hand-written root runs an existing environment with another env, as for a read-only role.
func (e Evaluator) isAlias(r, generated *Root) bool {
	_, isMarked := environment.MarkOf(r.Rule)
	a, b := e.Evaluate(r).Deployment, e.Evaluate(generated).Deployment
	return generated.match.Entry != nil && r.Rule != nil && !isMarked && !maps.Equal(a.Env, b.Env) && e.Deployments.AreAliases(a, b)
}

// keepsState reports whether a root has the address of the entry that it continues.
func (e Evaluator) keepsState(r *Root) bool {
	return r.match.Entry != nil && r.match.Entry.HasAddress(inventory.EntryOf(e.Evaluate(r)).State)
}

// groupByState groups the roots that have one state.
//
// Roots of different modules whose address the shell completes may have different states. They count as sharing one if a move explains
// their equal settings: db has moved to pg with its key, and the directive gives that key to a new db.
func (e Evaluator) groupByState(all []*Root) map[string][]*Root {
	all = slices.DeleteFunc(slices.Clone(all), func(r *Root) bool {
		return !r.Module.IsValid() || r.standsBesideEnvironments() || r.isWithdrawn
	})
	isKept, hasNewRoot := map[stateaddr.Address]bool{}, map[stateaddr.Address]bool{}
	for _, r := range all {
		if state := e.Evaluate(r).State; !state.Address.IsKnown() && state.Outline().IsKnown() {
			outline := state.Outline()
			isKept[outline] = isKept[outline] || r.keepsAddress()
			hasNewRoot[outline] = hasNewRoot[outline] || r.isNew
		}
	}
	byState, states := map[string][]*Root{}, stateaddr.Index{}
	for _, r := range all {
		states.Add(r.Label(), e.Evaluate(r).State.Address)
		key := e.stateKey(r, states)
		if outline := e.Evaluate(r).State.Outline(); isKept[outline] && hasNewRoot[outline] {
			key = outline.String()
		}
		if key != "" {
			byState[key] = append(byState[key], r)
		}
	}
	return byState
}

func (e Evaluator) describeSharedState(roots []*Root) string {
	labels := xslices.Map(roots, (*Root).Label)
	return fmt.Sprintf("%s would have one state, and destroy each other's resources. %s", strings.Join(labels, " and "), e.adviseOn(roots))
}

// adviseOn says how to separate roots that share a state.
func (e Evaluator) adviseOn(roots []*Root) string {
	if i := slices.IndexFunc(roots, func(r *Root) bool { return r.isFormer }); i >= 0 {
		return "If the environment was renamed, delete " + roots[i].Label() + ", destroy nothing, and run sync again"
	}
	keepers := slices.DeleteFunc(slices.Clone(roots), func(r *Root) bool { return !r.keepsAddress() })
	if len(keepers) == 0 {
		return "Give each its own, with workspace, backend_files or backend_config in " + environment.ShortKeyword
	}
	advice := keepers[0].Label() + " keeps that address from before a move. Give the other root its own, with " +
		environment.ShortKeyword + " in its BUILD file"
	if !e.Evaluate(keepers[0]).State.Address.IsKnown() {
		advice += ". If your shell gives them different states, shorten the comment on the kept setting to `# keep`"
	}
	return advice
}

// stateKey returns a text that two roots have in common only if they have one state. It is empty if nothing is known.
func (e Evaluator) stateKey(r *Root, states stateaddr.Index) string {
	state := e.Evaluate(r).State
	if labels := states.Find(state.Address); len(labels) > 0 {
		return labels[0]
	}
	if state.Type == "" || !cty.ObjectVal(state.Settings).IsWhollyKnown() {
		return ""
	}
	// The backend is not understood, or the shell completes it. One module with the same inputs still has one state.
	env := e.Evaluate(r).Env
	return fmt.Sprintf("%q %q %#v %#v %q", r.Module.Path, state.Type, state.Settings, env, state.Address.Workspace)
}

package scope

import (
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/statelink"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

// Unresolved describes the references to other states that the order of the graph's roots may not account for: those
// that name no known root, and those whose reader is not ordered after the root that they name.
func (s *Selection) Unresolved(c Criteria) ([]string, error) {
	options, err := c.Options()
	if err != nil {
		return nil, err
	}
	unordered, unresolved := s.references(s.evaluate(options))
	lines := statelink.Describe(unresolved, func(labels []string) string { return strings.Join(labels, ", ") })
	for _, l := range unordered {
		lines = append(lines, l.String()+", which is not in its after")
	}
	return lines, nil
}

// warnOfReaders names the roots that may read the state of a selected one, and are not ordered after it.
func (s *Selection) warnOfReaders(options config.Options) {
	if len(s.Labels) == 0 {
		return
	}
	roots := s.evaluate(options)
	unordered, unresolved := s.references(roots)
	var readers []string
	for _, l := range unordered {
		if s.reasons[l.Upstream] != "" {
			readers = append(readers, l.String())
		}
	}
	changesUnknownState := slices.ContainsFunc(roots, func(e *deployment.Evaluated) bool {
		return s.reasons[e.Label] != "" && !e.State.Address.IsKnown()
	})
	for _, u := range unresolved {
		mayReadSelected := !u.IsStatic || changesUnknownState
		if mayReadSelected && s.reasons[u.Reader] == "" && !s.hasOrder(u.Reader) {
			readers = append(readers, u.Reader+" reads an unknown state")
		}
	}
	if slices.Sort(readers); len(readers) > 0 {
		s.Warnings = append(s.Warnings, fmt.Sprintf("roots that use terraform_remote_state or tfe_outputs may keep outdated values, "+
			"since only after selects and orders them: %s. Add `# tf:infer_order` to the top-level BUILD file and run sync, "+
			"or write after; `after = [],  # keep` says that there is no order", strings.Join(slices.Compact(readers), ", ")))
	}
}

func (s *Selection) hasOrder(label string) bool {
	return len(s.Graph.Upstream([]string{label})[label]) > 0 || s.hasKeptOrder(label)
}

// evaluate returns the states and references of the graph's roots, and of the roots before them.
func (s *Selection) evaluate(options config.Options) []*deployment.Evaluated {
	return s.Evaluator(options.Tool).EvaluateAll(s.Graph.Deployments(options.Tool))
}

// Evaluator returns the evaluator of the workspace, which reads each module once.
func (s *Selection) Evaluator(tool provider.Tool) *deployment.Evaluator {
	if s.evaluator == nil {
		s.evaluator = deployment.NewEvaluator(s.workspace, tool)
	}
	return s.evaluator
}

// references returns the links among roots that the graph does not order, and the references that are no links.
func (s *Selection) references(roots []*deployment.Evaluated) (unordered []statelink.Link, unresolved []statelink.Unresolved) {
	labels := xslices.Map(roots, func(e *deployment.Evaluated) string { return e.Label })
	links, unresolved := deployment.ResolveLinks(roots)
	return slices.DeleteFunc(links, statelink.Order(s.Graph.Upstream(labels)).Has), unresolved
}

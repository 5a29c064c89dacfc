package scope

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/statelink"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// UnorderedReaders returns the references by which a root reads the state of another that is not among its upstream roots.
func (s *Selection) UnorderedReaders(c Criteria) ([]statelink.Link, error) {
	options, err := c.Options()
	if err != nil {
		return nil, err
	}
	links, _ := s.references(s.evaluate(options))
	return links, nil
}

// Unordered returns UnorderedReaders by the label of the reader. It omits readers outside the patterns and the tag filters.
func (s *Selection) Unordered(c Criteria, filters []string) (map[string][]string, error) {
	links, err := s.UnorderedReaders(c)
	read := map[string][]string{}
	for _, l := range links {
		if slices.Contains(s.Graph.Roots, l.Reader) && s.passes(l.Reader, filters) {
			read[l.Reader] = append(read[l.Reader], l.Upstream)
		}
	}
	return read, err
}

// addPending selects the pending roots that still exist, and their readers.
func (s *Selection) addPending(c Criteria) error {
	if len(c.Pending) == 0 {
		return nil
	}
	unordered, err := s.Unordered(c, nil)
	if err != nil {
		return err
	}
	read := s.Graph.Upstream(s.Graph.Roots)
	for label, others := range unordered {
		read[label] = append(read[label], others...)
	}
	reasons := map[string]string{}
	for _, label := range c.Pending {
		reasons[label] = graph.PendingReason
	}
	reasons = read.WithReaders(reasons)
	maps.Copy(reasons, s.reasons)
	for _, label := range s.Graph.Roots {
		if reasons[label] != "" {
			s.reasons[label] = reasons[label]
		}
	}
	return nil
}

package scope

import "rules_tf_mirror/tools/internal/format/statelink"

// UnorderedReaders returns the references by which a root reads the state of another that is not among its upstream roots.
func (s *Selection) UnorderedReaders(c Criteria) ([]statelink.Link, error) {
	options, err := c.Options()
	if err != nil {
		return nil, err
	}
	links, _ := s.references(s.evaluate(options))
	return links, nil
}

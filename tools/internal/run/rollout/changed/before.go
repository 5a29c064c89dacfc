package changed

import (
	"context"
	"strings"

	"rules_tf_mirror/tools/internal/run/rollout/graph"
)

// baseGraph is queryBase, once for the same patterns. The graph is empty after an error.
func (c *Change) baseGraph(ctx context.Context, bazel graph.Bazel, patterns []string) (*graph.Graph, error) {
	key := strings.Join(patterns, " ")
	if g := c.queried[key]; g != nil {
		return g, nil
	}
	c.queried[key] = &graph.Graph{}
	if len(patterns) == 0 {
		return c.queried[key], nil
	}
	g, err := c.queryBase(ctx, bazel, patterns)
	if g != nil {
		c.queried[key] = g
	}
	return c.queried[key], err
}

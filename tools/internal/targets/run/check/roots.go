package check

import (
	"context"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/scope"
)

// queryRoots asks the Bazel that has built the target for all roots. There are none for a target that was copied elsewhere.
func (s *session) queryRoots(ctx context.Context, checkout string) ([]deployment.Deployment, error) {
	if s.target == nil {
		return nil, nil
	}
	executable := s.target.Path()
	if !bazel.IsOutput(executable) { // it was started through bazel-bin
		executable = filepath.Join(fsutil.RealPath(filepath.Dir(executable)), filepath.Base(executable))
	}
	if !bazel.IsOutput(executable) {
		return nil, nil
	}
	client, err := graph.FindBazel(executable, checkout)
	if err != nil {
		return nil, err
	}
	g, err := scope.All(ctx, client)
	if err != nil {
		return nil, err
	}
	return g.Deployments(provider.Tool(s.Tool)), nil
}

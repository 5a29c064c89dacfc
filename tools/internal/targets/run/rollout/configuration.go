package rollout

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/targets/run/rollout/scope"
)

var errOtherConfiguration = errors.New("the roots would not be built with the flags of this `bazel run`")

// checkConfiguration stops a run whose roots would be built otherwise than the user has asked for, if that can change one of them.
func (c Command) checkConfiguration(ctx context.Context, s *scope.Selection) error {
	planned, read := s.Labels, []string(nil)
	if c.Verb == "output" {
		planned, read = nil, s.Labels
	}
	root, input := s.Graph.ConfigurableInput(planned, read)
	if root == "" {
		return nil
	}
	if c.Invocation.IsTool {
		c.Say("warning: //:roots was built as a tool, so the flags of this `bazel run` are unknown. Pass those for %s with --build-flag", root)
		return nil
	}
	lost, err := c.Bazel.LostFlags(ctx, c.Invocation)
	if err != nil || len(lost) == 0 {
		return err
	}
	return fmt.Errorf("%w, which has set %s.\nThat can change %s, which depends on %s. Nothing was planned or applied.\n"+
		"Repeat each flag after `--` with --build-flag, as in `-- %s --build-flag=--config=release`. This includes the `run` lines of "+
		".bazelrc. For a startup option such as --bazelrc, use --startup-flag",
		errOtherConfiguration, strings.Join(lost, ", "), root, input, c.Verb)
}

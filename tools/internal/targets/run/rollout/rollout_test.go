package rollout

import (
	"testing"

	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/scope"
)

// Only a command that makes its own plans gives them the variables of its TF_CLI_ARGS_VERB.
func TestVerbOfSteps(t *testing.T) {
	for _, c := range []struct{ verb, from, want string }{
		{verb: "plan"},
		{verb: "apply", want: "apply"},
		{verb: "destroy", want: "destroy"},
		{verb: "apply", from: "plans"},
	} {
		command := Command{Verb: c.verb, From: c.from, Bazel: &graph.Bazel{}}
		command.Bazel.Workspace = t.TempDir()
		if got := command.newRollout(t.Context(), &scope.Selection{Graph: &graph.Graph{}}, codeStates{}).Verb; got != c.want {
			t.Errorf("%s --from=%s: got %q, want %q", c.verb, c.from, got, c.want)
		}
	}
}

package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"rules_tf_mirror/tools/internal/run/rollout/graph"
	"rules_tf_mirror/tools/internal/run/rollout/selection"
)

// newModuleRootsCommand returns `tfmirror module-roots`, which is what `bazel run` of a tf_module does.
func newModuleRootsCommand(env *environment) *cobra.Command {
	return &cobra.Command{
		Use:                "module-roots WORKSPACE LABEL [ARGUMENT…]",
		Short:              "Fail with the commands that run the root modules of a module",
		Args:               cobra.MinimumNArgs(2),
		Hidden:             true,
		DisableFlagParsing: true, // all flags are terraform's
		RunE: func(cmd *cobra.Command, args []string) error {
			workspace, label := args[0], args[1]
			bazel, err := graph.FindBazel(env.args[0], workspace)
			var roots []string
			if err == nil {
				bazel.Stderr = env.stderr
				roots, err = selection.RootsOf(cmd.Context(), bazel, label)
			}
			if err != nil {
				return fail(codeNotRun, fmt.Errorf("%s is a tf_module. Run one of its roots, which cannot be listed: %w", label, err))
			}
			return fail(codeNotRun, errors.New(describeRoots(label, roots, args[2:])))
		},
	}
}

// describeRoots repeats only terraform's command, since its flags may hold secrets.
func describeRoots(label string, roots, args []string) string {
	if len(roots) == 0 {
		return label + " is a tf_module, and has no tf_root_module to run. If it is a root module without a backend block, " +
			"add `# tf:root` to its BUILD file and run: " + syncCommand
	}
	command := "plan"
	if len(args) > 0 && !strings.HasPrefix(args[0], "-") {
		command = args[0]
	}
	if len(args) > 1 {
		command += " …"
	}
	lines := []string{label + " is a tf_module. Run one of its roots:"}
	for _, root := range roots {
		lines = append(lines, fmt.Sprintf("    bazel run %s -- %s", root, command))
	}
	return strings.Join(lines, "\n")
}

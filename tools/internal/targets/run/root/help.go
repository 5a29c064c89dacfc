package root

import (
	"fmt"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// usage replaces terraform's own, which offers commands and flags that a root refuses.
const usage = `Usage: bazel run %[1]s -- COMMAND [FLAG…] [ARGUMENT…]

Runs %[2]s on this root module, with its providers, modules, variables and
state. No init is needed. Paths are relative to your working directory.

Commands:
  plan                  show the changes, and save the plan
  apply                 apply the saved plan, or else plan and prompt
  destroy               destroy the root's resources
  output, show          print outputs, the state or a plan file
  import, state, taint, untaint, refresh, force-unlock
                        work on the state
  init -migrate-state   move the state after a change of the backend
  console, fmt, graph, providers, validate, version, workspace
                        as in %[2]s

Each takes the flags of %[2]s, except -chdir. To list them:
  bazel run %[1]s -- plan -help
%[3]s
Instead of these commands, run:
  test                  bazel test, on the module's package
  providers lock        %[4]s
  init -upgrade         the command that it prints for this root
`

const ownFlags = `
Flags that rules_tf_mirror adds:
  -override-check=NAME  plan, apply, destroy: proceed although this plan check
                        fails
  -allow-rebuilt        apply: proceed although Bazel has built other bytes
                        than at planning
`

func asksForHelp(line tfcli.CommandLine) bool { return line.Has("help", "h") }

func printUsage(in target.Invocation) error {
	_, err := fmt.Fprintf(in.Stdout, usage, in.Label, in.Tool, ownFlags, hub.LockCommand())
	return err
}

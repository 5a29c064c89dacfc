package root

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/statefile"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

var errUnsupported = errors.New("unsupported command")

func refuseAsReader(label string) error {
	return fmt.Errorf("%w: this target only reads the state of %s for other roots. Run that root instead: bazel run %[2]s -- COMMAND",
		errUnsupported, label)
}

func needsNoModule(line tfcli.CommandLine) bool {
	return asksForHelp(line) || slices.Contains([]string{"", "fmt", "login", "logout", "version"}, line.Command)
}

func runWithoutModule(in target.Invocation, environ process.Env, line tfcli.CommandLine, args []string) (code int, err error) {
	if line.Command == "" && asksForHelp(line) {
		return 0, printUsage(in)
	}
	if asksForHelp(line) && slices.Contains([]string{"plan", "apply", "destroy"}, line.Command) {
		defer fmt.Fprint(in.Stdout, ownFlags)
	}
	cmd := exec.Command(in.Program, args...)
	cmd.Env = environ
	if line.Command == "fmt" && len(line.Words) == 0 && !asksForHelp(line) {
		_, dir, _ := strings.Cut(in.Module, "/")
		if cmd.Dir, err = in.Launcher.Workspace(dir); err != nil {
			return 0, err
		}
	}
	return in.Run(cmd)
}

// checkSupported refuses the commands that would bypass the rules.
func checkSupported(ctx context.Context, in target.Invocation, line tfcli.CommandLine) error {
	switch {
	case line.Has("chdir"):
		return fmt.Errorf("%w: %s always runs in its module's directory. Remove -chdir", errUnsupported, in.Label)
	case line.Command == "test":
		return fmt.Errorf("%w: tf_module declares a target for the tests. Run it with `bazel test`", errUnsupported)
	case line.Command == "init" && line.Enabled("upgrade"), line.Command == "get" && line.Enabled("update"):
		return fmt.Errorf("%w: MODULE.bazel.lock pins providers and modules.\n%s", errUnsupported, upgradeAdvice(ctx, in))
	case line.Command == "providers lock":
		return fmt.Errorf("%w: `providers lock` would bypass the mirror.\nTo write .terraform.lock.hcl: %s\n"+
			"Its tf_providers_lock needs lock_files = True, and the module's directory in requirements", errUnsupported, hub.LockCommand())
	}
	return nil
}

func initByHand(ctx context.Context, t *target.Root, line tfcli.CommandLine) (code int, err error) {
	s, err := session.Enter(ctx, t, session.Request{Line: line})
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if code, err = s.InitByHand(ctx); err == nil {
		s.NoteExit(code)
	}
	return code, err
}

// runOnStateFile runs or refuses a command with -state or -state-out, unless it is to run as usual.
func runOnStateFile(ctx context.Context, t *target.Root, line tfcli.CommandLine) (code int, isDone bool, err error) {
	if line.Command == "plan" { // it writes no state, and runCommand records how it ends
		return 0, false, nil
	}
	s, err := session.Enter(ctx, t, session.Request{Line: line.Without("state", "state-out")})
	if err != nil {
		return 0, false, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	kind := s.Backend.Written().Type
	switch statefile.Decide(statefile.Root{IsDeclared: t.IsDeclared(), IsLocal: kind == tfcli.Local}, line) {
	case statefile.Isolate:
		code, err = statefile.Run(ctx, s, line)
		return code, true, err
	case statefile.Refuse:
		return 0, true, fmt.Errorf("%w: `%s` works on the %s backend of %s, so it cannot take -state or -state-out. Remove them, "+
			"also from TF_CLI_ARGS*.\nThese commands can work on a state file: %s",
			backend.ErrContradiction, line.Command, kind, t.Label, strings.Join(statefile.Commands, ", "))
	}
	return 0, false, nil
}

func manageWorkspaces(ctx context.Context, s *session.Session) (session.Result, error) {
	result, err := s.Run(ctx, s.Line)
	if err != nil {
		return result, err
	}
	result.Code, err = backend.NoteSelection(s.Target, s.Line, result.Code)
	s.NoteExit(result.Code)
	return result, err
}

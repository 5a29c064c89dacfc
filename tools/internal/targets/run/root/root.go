package root

import (
	"context"
	"errors"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/plancheck"
	"rules_tf_mirror/tools/internal/targets/run/root/runner"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/statefile"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/upstream"
)

// Run runs any command of terraform on a root module, and returns its exit code.
func Run(ctx context.Context, in target.Invocation, args []string) (exitCode int, err error) {
	environ, err := in.AddEnv(in.Shell)
	if err != nil {
		return 0, err
	}
	if slices.Equal(args, []string{step.Command}) {
		return 0, serveStep(ctx, in, environ)
	}
	if in.IsReader {
		return 0, refuseAsReader(in.Label)
	}
	line, err := tfcli.Parse(args, environ.Get)
	if err != nil {
		return 0, err
	}
	if in.Overrides, line, err = plancheck.TakeOverrides(in.Params, line); err != nil {
		return 0, err
	}
	if in.AllowsRebuilt, line, err = takeAllowRebuilt(line); err != nil {
		return 0, err
	}
	if needsNoModule(line) {
		return runWithoutModule(in, environ, line, args)
	}
	if err := checkSupported(ctx, in, line); err != nil {
		return 0, err
	}
	t, err := target.Open(in, environ)
	if err != nil {
		return 0, err
	}
	line = line.Resolve(t.Caller, t.Source)
	if line.Command == "init" {
		return initByHand(ctx, t, line)
	}
	if statefile.IsNamed(line) {
		if code, isDone, err := runOnStateFile(ctx, t, line); isDone || err != nil {
			return code, err
		}
	}
	return runCommand(ctx, t, line)
}

// runCommand reads the upstream roots, prepares the working directory and the backend, and runs the command.
func runCommand(ctx context.Context, t *target.Root, line tfcli.CommandLine) (exitCode int, err error) {
	if line.Command == "plan" { // however it fails, the last plan must not pass for its result
		if err := slotOf(t).Begin(flagsOf(t, line)); err != nil {
			return 0, err
		}
	}
	request := session.Request{Line: line, Plan: planToApply(t, line)}
	if line.PlansOrApplies() {
		if request.Artifacts, err = t.MeasureArtifacts(); err != nil {
			return 0, err
		}
	}
	received, err := receive(ctx, t, request)
	if errors.Is(err, upstream.ErrWaiting) && destroysUnplanned(line) {
		return 0, destroyWithoutInputs(ctx, t, request, err)
	}
	if err != nil {
		return 0, err
	}
	s, err := session.Open(ctx, t, request)
	if errors.Is(err, runner.ErrVariables) && line.Command == "apply" { // its own plan has failed
		return 0, errors.Join(err, slotOf(t).Begin(flagsOf(t, line)))
	}
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := received.Bind(s); err != nil {
		return 0, err
	}
	if err := checkTexts(s); err != nil {
		return 0, err
	}
	if line.PlansOrApplies() {
		announce(s, received)
	}
	var result session.Result
	switch {
	case line.Command == "plan":
		result, err = plan(ctx, s)
	case line.Command == "apply":
		result, err = apply(ctx, s)
	case line.Command == "destroy":
		result, err = runAdmitted(ctx, s, line, history{})
	case line.WritesState():
		result, err = runWriter(ctx, s, line)
	case line.Command == "get" && s.ForbidsDownloads(): // the session has installed the modules
	case line.ManagesWorkspaces():
		result, err = manageWorkspaces(ctx, s)
	default:
		result, err = s.Run(ctx, line)
	}
	if err != nil {
		return 0, err
	}
	return result.Code, nil
}

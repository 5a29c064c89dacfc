package root

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/unsaved"
	"rules_tf_mirror/tools/internal/targets/run/root/upstream"
	"rules_tf_mirror/tools/internal/targets/run/root/written"
)

// stepGrace is how long init and other preparatory commands may go on after an interrupt. They lock a new state while they
// create it. plan and apply get the signal instead, and are never killed.
const stepGrace = 30 * time.Second

// serveStep answers a request of //tf:roots or of a downstream root.
func serveStep(ctx context.Context, in target.Invocation, environ process.Env) error {
	return step.Serve(ctx, in.Stdin, in.Stdout, func(ctx context.Context, request step.Request) (*step.Response, error) {
		in.Foreground(true)
		in.Foreground = func(bool) {}
		in.Stdout = in.Stderr
		response, err := runStep(ctx, in, environ, request)
		switch {
		case err == nil:
		case errors.Is(err, upstream.ErrWaiting):
			response = step.Response{Waiting: err.Error()}
		case response.Unsaved != "", response.Printed, response.NotStarted:
			in.Say("%v", err)
		case len(response.Explained) > 0:
			return &step.Response{Failed: true, Explained: response.Explained}, err
		default:
			return nil, err
		}
		return &response, nil
	})
}

// stepLine returns the command line that a request stands for.
func stepLine(t *target.Root, request step.Request) (line tfcli.CommandLine, err error) {
	args := map[step.Action][]string{
		step.Locate:       {"plan"},
		step.Outputs:      {"output"},
		step.Check:        {"output"},
		step.Plan:         {"plan"},
		step.Apply:        {"apply", scratchPlan(t)},
		step.PlanAndApply: {"apply", "-auto-approve"},
	}[request.Action]
	if args == nil {
		return line, fmt.Errorf("%w: %q", errUnsupported, request.Action)
	}
	if line, err = tfcli.Parse(append(args, "-input=false", "-no-color"), t.Environ.Get); err != nil {
		return line, err
	}
	line = line.With(request.Flags...)
	if request.Diff {
		line = line.Without("json", "show-sensitive")
	}
	given := flagsOf(t, line.Resolve(t.Caller, t.Source))
	if request.Action == step.PlanAndApply { // it is to apply what the speculative plan has shown
		planLine, err := tfcli.Parse([]string{"plan"}, t.Environ.Get)
		if err != nil {
			return line, err
		}
		line = line.Without(tfcli.PlanningFlags...).With(planLine.Only(tfcli.PlanningFlags...)...)
	}
	if request.Verb != "" && line.PlansOrApplies() { // the plain tool's apply and destroy plan with their own variables
		verbLine, err := tfcli.Parse([]string{request.Verb}, t.Environ.Get)
		if err != nil {
			return line, err
		}
		line = line.With(verbLine.Only("var", "var-file")...)
	}
	initLine, err := tfcli.Parse([]string{"init"}, t.Environ.Get)
	if err != nil {
		return line, err
	}
	var destroyLine tfcli.CommandLine
	if request.Destroy { // a plan and an apply here, but the user's flags for it are also in TF_CLI_ARGS_destroy
		if destroyLine, err = tfcli.Parse([]string{"destroy"}, t.Environ.Get); err != nil {
			return line, err
		}
	}
	meant := line.With(destroyLine.Flags...)
	// The environment reaches every root, and these flags are meant for one.
	if initLine.Has("migrate-state", "force-copy") || meant.Has("destroy", "state", "state-out") {
		return line, fmt.Errorf("%w: -destroy, -state, -state-out, -migrate-state and -force-copy cannot apply to several roots. "+
			"Remove them from TF_CLI_ARGS*", errUnsupported)
	}
	if request.Action.Applies() { // the summary takes from the log how far it has come
		line = line.Without("json", "concise")
	}
	if request.Destroy && (flagsOf(t, meant).IsPartial() || given.IsPartial()) {
		return line, fmt.Errorf("%w: a targeted destroy would leave resources whose upstream roots are gone. "+
			"Remove -target, -exclude and -refresh-only from TF_CLI_ARGS*", errUnsupported)
	}
	if request.Action.Applies() && given.Narrows(request.Record.Flags) {
		return line, fmt.Errorf("%w: the plan and the apply differ in %s. Use the same in TF_CLI_ARGS_plan", errUnsupported, given)
	}
	if request.Destroy && line.Plans() {
		line = line.With(tfcli.Switch("destroy"))
	}
	return line.Resolve(t.Caller, t.Source), nil
}

func runStep(ctx context.Context, in target.Invocation, environ process.Env, request step.Request) (response step.Response, err error) {
	response.NotStarted = request.Action.Applies()
	in.IsStep = true
	in.Overrides = request.Overrides
	in.AllowsRebuilt = request.AllowRebuilt
	in.OnlyReadsState = request.Action == step.Locate || request.Action == step.Outputs
	in.Shared = request.Shared
	in.Left = request.Left
	if in.IsReader && !in.OnlyReadsState {
		return response, refuseAsReader(in.Label)
	}
	if in.OnlyReadsState {
		in.Executables = nil
	}
	t, err := target.Open(in, environ)
	if err != nil {
		return response, err
	}
	t.IsUpstream = request.Action == step.Outputs || request.AsUpstream
	line, err := stepLine(t, request)
	if err != nil {
		return response, err
	}
	switch request.Action {
	case step.Locate:
		return locateStep(ctx, t, line)
	case step.Outputs:
		return readStep(ctx, t, line, request.Listing)
	case step.Apply:
		if err := os.WriteFile(scratchPlan(t), request.Plan, 0o600); err != nil {
			return response, err
		}
	}
	after := upstream.TryAfter
	if request.Destroy { // an unreadable root has no plan, so its checks could not save its dependents
		after = upstream.RequireAfter
	}
	received, err := upstream.Read(ctx, t, after, request.Known)
	if err != nil {
		return response, err
	}
	if received.Missing != nil && !request.Destroy { // a root that is already destroyed needs no input
		return response, received.Missing
	}
	artifacts, err := t.MeasureArtifacts()
	if err != nil {
		return response, err
	}
	s, err := session.Open(ctx, t, session.Request{Line: line, Plan: planToApply(t, line), Artifacts: artifacts, Grace: stepGrace})
	if err != nil {
		return response, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if file, err := unsaved.Check(t); err != nil { // the plan may be applied unattended
		return step.Response{Unsaved: t.Show(file)}, err
	}
	if err := received.Bind(s); err != nil {
		return response, err
	}
	if err := checkTexts(s); err != nil {
		return response, err
	}
	if err := written.Lock(ctx, s); err != nil {
		return response, err
	}
	now := observe(s)
	now.Earlier = request.Earlier
	if request.Action != step.Check {
		announce(s, received)
	}
	if request.Action == step.Plan {
		response, err = planStep(ctx, s, request, now, received.Missing)
		response.Explained = s.Guard.Explained()
		return response, err
	}
	return applyStep(ctx, s, request, now)
}

// refusal is an error that has kept an apply from starting.
type refusal interface {
	error
	reason() string // for the summary
}

func failedStep(s *session.Session, result session.Result, err error) (response step.Response, _ error) {
	if result.Unsaved != "" {
		response.Unsaved = s.Target.Show(result.Unsaved)
	}
	response.Checks = result.Checks
	if refusal, ok := errors.AsType[refusal](err); ok {
		response.Refusal = refusal.reason()
	}
	response.NotStarted = result.Checks.Block() || response.Refusal != ""
	response.Printed = errors.Is(err, unsaved.ErrPrinted)
	return response, cmp.Or(err, fmt.Errorf("%s %s exited with code %d", s.Target.Tool, s.Line.Command, result.Code))
}

package root

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/plancheck"
	"rules_tf_mirror/tools/internal/run/root/session"
	"rules_tf_mirror/tools/internal/run/root/workdir"
	"rules_tf_mirror/tools/internal/run/savedplan"
	"rules_tf_mirror/tools/internal/run/usercheck"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

var errForeignPlan = errors.New("the plan was not made in a staged tree")

// applyOnlyFlags are the flags of apply and destroy that plan lacks.
var applyOnlyFlags = []string{"auto-approve", "backup", "state-out", "suppress-forget-errors"}

// runAdmitted is the only way to run apply or destroy, for a single root and for //tf:roots.
func runAdmitted(ctx context.Context, s *session.Session, line tfcli.CommandLine) (result session.Result, err error) {
	line, checks, err := admit(ctx, s, line)
	switch {
	case err != nil:
	case line.Plans():
		result, err = runUnplanned(ctx, s, line)
	default:
		result, err = runWriter(ctx, s, line)
	}
	result.Checks = checks
	return result, err
}

// admit has everything that must be checked or run before an apply, in order. It returns the command to run.
func admit(ctx context.Context, s *session.Session, line tfcli.CommandLine) (_ tfcli.CommandLine, checks usercheck.Results, err error) {
	if err := checkPlanState(ctx, s); err != nil {
		return line, nil, err
	}
	if line, err = bindPlan(s, line); err != nil {
		return line, nil, err
	}
	build := buildOf(s.Target, line.File())
	if len(s.Target.PlanChecks) > 0 { // otherwise terraform itself may plan and prompt
		if line, checks, err = review(ctx, s, line); err != nil {
			return line, checks, err
		}
	}
	return line, checks, checkBuild(s.Target, build) // last, since Bazel may rebuild during a check or a prompt
}

// bindPlan sees to it that a plan file writes the root's state. The file embeds its backend, whose local paths are relative to the
// directory of planning.
func bindPlan(s *session.Session, line tfcli.CommandLine) (tfcli.CommandLine, error) {
	switch file := tfcli.ReadPlan(line.File()); {
	case line.File() == "":
	case file.Readable:
		if s.Backend.HasOverride() && !workdir.IsStagedPlan(file) {
			return line, fmt.Errorf("%w, so applying it would write the state to the wrong place.\n"+
				"Apply it where it was made, or plan again: bazel run %s -- plan", errForeignPlan, s.Target.Label)
		}
	case s.Target.Tool == provider.OpenTofu && s.Backend.LocalState() != "": // the plan is encrypted
		line = line.WithDefaults(tfcli.Option("state", s.Backend.LocalState()))
	}
	return line, nil
}

// review returns a command that applies a private plan file, which has passed the checks and is approved.
func review(ctx context.Context, s *session.Session, line tfcli.CommandLine) (tfcli.CommandLine, usercheck.Results, error) {
	ctx, stop := signal.NotifyContext(ctx, process.StopSignals()...)
	defer stop()
	file := filepath.Join(s.Target.Scratch, "checked.tfplan")
	if line.Command == "apply" && len(line.Words) == 1 {
		checks, err := reviewCopy(ctx, s, line.File(), file)
		return tfcli.Command("apply", file).With(line.Flags...), checks, err
	}
	checks, err := reviewNewPlan(ctx, s, line, file)
	return tfcli.Command("apply", file).With(line.Without(tfcli.PlanningFlags...).Flags...), checks, err
}

// reviewCopy checks a copy of a plan file, because another run may replace the original.
func reviewCopy(ctx context.Context, s *session.Session, original, file string) (usercheck.Results, error) {
	if err := plancheck.CheckBackend(s); err != nil {
		return nil, err
	}
	if err := fsutil.CopyFile(original, file, 0o600); err != nil {
		return nil, err
	}
	checks, err := plancheck.Run(ctx, s, file)
	if err != nil {
		return nil, err
	}
	return checks, plancheck.Blocked(checks)
}

// reviewNewPlan plans and asks for approval in the place of a command that would do so itself.
func reviewNewPlan(ctx context.Context, s *session.Session, line tfcli.CommandLine, file string) (usercheck.Results, error) {
	planLine := line.Without(applyOnlyFlags...).With(tfcli.Option("out", file))
	planLine.Command = "plan"
	if line.Command == "destroy" {
		planLine = planLine.With(tfcli.Switch("destroy"))
	}
	made, err := makePlan(ctx, s, planLine, observe(s))
	checks := made.Result.Checks
	switch {
	case err != nil:
		return nil, err
	case made.Outcome == savedplan.Failed:
		return nil, fmt.Errorf("%s plan exited with code %d. Nothing was applied", s.Target.Tool, made.Result.Code)
	case checks.Block():
		return checks, plancheck.Blocked(checks)
	case made.hasChanges() && !line.Enabled("auto-approve"):
		return checks, plancheck.Approve(ctx, s.Target, line)
	}
	return checks, nil
}

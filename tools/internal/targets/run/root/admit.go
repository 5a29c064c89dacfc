package root

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/root/plancheck"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

var errForeignPlan = errors.New("the plan was not made in a staged tree")

// applyOnlyFlags are the flags of apply and destroy that plan lacks.
var applyOnlyFlags = []string{"auto-approve", "backup", "state-out", "suppress-forget-errors"}

// history is what is known about the plan of a command from the time when it was made.
type history struct {
	record       savedplan.Description // it tells what an encrypted plan file does not; may be empty
	isSpeculated bool                  // a speculative plan has shown changes, and is approved
}

// runAdmitted is the only way to run apply or destroy, for a single root and for //tf:roots.
func runAdmitted(ctx context.Context, s *session.Session, line tfcli.CommandLine, past history) (result session.Result, err error) {
	line, checks, err := admit(ctx, s, line, past)
	switch {
	case err != nil:
	case line.Plans():
		result, err = runUnplanned(ctx, s, line)
	default:
		if line, err = withPlannedValues(ctx, s, line); err == nil {
			result, err = runWriter(ctx, s, line)
		}
	}
	result.Checks = checks
	return result, err
}

// withPlannedValues adds tfcli.VariablesToRepeat to the apply of a plan file. The user's own flags follow, so OpenTofu still refuses a
// value that contradicts the plan.
func withPlannedValues(ctx context.Context, s *session.Session, line tfcli.CommandLine) (tfcli.CommandLine, error) {
	values, err := tfcli.VariablesToRepeat(s.Target.Tool, line.File(), func() ([]byte, error) { return s.Planner.ShowPlan(ctx, line.File()) })
	if err != nil || len(values) == 0 {
		return line, err
	}
	file := filepath.Join(s.Target.Scratch, "repeated.tfvars.json")
	return line.WithDefaults(tfcli.Option("var-file", file)), fsutil.SaveJSON(file, values)
}

// admit has everything that must be checked or run before an apply, in order. It returns the command to run.
func admit(
	ctx context.Context, s *session.Session, line tfcli.CommandLine, past history,
) (_ tfcli.CommandLine, checks usercheck.Results, err error) {
	t := s.Target
	if err := checkPlanState(ctx, s); err != nil {
		return line, nil, err
	}
	if line, err = bindPlan(s, line); err != nil {
		return line, nil, err
	}
	if err := checkPlanFileArtifacts(s, line.File()); err != nil {
		return line, nil, err
	}
	build := buildOf(t, line.File())
	mayRunBefore := len(t.BeforeApply) > 0 && mayDeploy(line)
	reviewed := review{line: line, deploys: past.isSpeculated, startsFrom: past.record.StartsFrom}
	needsPlan := len(t.PlanChecks) > 0 || mayRunBefore && !past.isSpeculated
	if needsPlan || !past.isSpeculated && needsGuard(ctx, s, line) { // otherwise terraform itself may plan and prompt
		if reviewed, err = reviewPlan(ctx, s, line, past.record); err != nil {
			return line, reviewed.checks, err
		}
	}
	// These come last, since Bazel may rebuild during a check or a prompt.
	if err := checkBuild(t, build); err != nil {
		return line, reviewed.checks, err
	}
	if err := checkNotRebuilt(s); err != nil {
		return line, reviewed.checks, err
	}
	if !mayRunBefore || !reviewed.deploys {
		return reviewed.line, reviewed.checks, nil
	}
	if isStale(ctx, s, reviewed) {
		return line, reviewed.checks, &staleError{t.Label}
	}
	return reviewed.line, reviewed.checks, runBeforeApply(ctx, t)
}

// bindPlan sees to it that a plan file writes the root's state. The file embeds its backend, whose local paths are relative to the
// directory of planning.
func bindPlan(s *session.Session, line tfcli.CommandLine) (tfcli.CommandLine, error) {
	switch {
	case line.File() == "":
	case tfcli.IsReadablePlan(line.File()):
		if s.Backend.HasOverride() && !workdir.IsStagedPlan(tfcli.ReadPlan(line.File())) {
			return line, fmt.Errorf("%w, so applying it would write the state to the wrong place.\n"+
				"Apply it where it was made, or plan again: bazel run %s -- plan", errForeignPlan, s.Target.Label)
		}
	case s.Target.Tool == provider.OpenTofu && s.Backend.LocalState() != "": // the plan is encrypted
		line = line.WithDefaults(tfcli.Option("state", s.Backend.LocalState()))
	}
	return line, nil
}

// review is a plan that has passed the checks and is approved.
type review struct {
	line    tfcli.CommandLine // applies a private copy of the plan, unless the backend saves no plans
	checks  usercheck.Results
	deploys bool // it has changes that before_apply must precede

	startsFrom string // the version of its state, if that is recorded
}

// reviewPlan reviews the plan file of a command, or the plan that it would make.
func reviewPlan(ctx context.Context, s *session.Session, line tfcli.CommandLine, record savedplan.Description) (review, error) {
	ctx, stop := signal.NotifyContext(ctx, process.StopSignals()...)
	defer stop()
	file := filepath.Join(s.Target.Scratch, "checked.tfplan")
	if line.Command == "apply" && len(line.Words) == 1 {
		return reviewCopy(ctx, s, line, file, record)
	}
	return reviewNewPlan(ctx, s, line, file)
}

// reviewCopy checks a copy of a plan file, because another run may replace the original.
func reviewCopy(
	ctx context.Context, s *session.Session, line tfcli.CommandLine, file string, record savedplan.Description,
) (r review, err error) {
	r.line = tfcli.Command("apply", file).With(line.Flags...)
	r.startsFrom = record.StartsFrom
	if err := plancheck.CheckBackend(s); err != nil {
		return r, err
	}
	if err := fsutil.CopyFile(line.File(), file, 0o600); err != nil {
		return r, err
	}
	if r.checks, err = plancheck.Run(ctx, s, file); err != nil {
		return r, err
	}
	if err := plancheck.Blocked(r.checks); err != nil || len(s.Target.BeforeApply) == 0 {
		return r, err
	}
	if r.deploys = len(record.BeforeApply) > 0; !r.deploys {
		r.deploys, err = deploys(ctx, s, file)
	}
	return r, err
}

// reviewNewPlan plans and asks for approval in the place of a command that would do so itself. With a hosted backend, the command
// then plans and asks again, because only that plan can be applied.
func reviewNewPlan(ctx context.Context, s *session.Session, line tfcli.CommandLine, file string) (r review, err error) {
	r.line = line
	planLine := line.Without(applyOnlyFlags...)
	planLine.Command = "plan"
	if line.Command == "destroy" {
		planLine = planLine.With(tfcli.Switch("destroy"))
	}
	if !s.Backend.Current().IsHosted() {
		planLine = planLine.With(tfcli.Option("out", file))
		r.line = tfcli.Command("apply", file).With(line.Without(tfcli.PlanningFlags...).Flags...)
	}
	made, err := makePlan(ctx, s, planLine, observe(s))
	r.checks = made.Result.Checks
	r.deploys = len(made.BeforeApply) > 0
	r.startsFrom = made.StartsFrom
	switch {
	case err != nil:
		return r, err
	case made.Outcome == savedplan.Failed:
		return r, fmt.Errorf("%s plan exited with code %d. Nothing was applied", s.Target.Tool, made.Result.Code)
	case r.checks.Block():
		return r, plancheck.Blocked(r.checks)
	case made.hasChanges() && !line.Enabled("auto-approve"):
		announceBeforeApply(s.Target, made.Description)
		return r, plancheck.Approve(ctx, s.Target, line)
	}
	return r, nil
}

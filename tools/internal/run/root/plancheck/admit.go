package plancheck

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/session"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/run/usercheck"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// ErrNotApproved says that the user has not approved a plan that has passed.
var ErrNotApproved = errors.New("the plan is not approved")

// applyOnlyFlags are the flags of apply and destroy that plan lacks.
var applyOnlyFlags = []string{"auto-approve", "backup", "state-out", "suppress-forget-errors"}

// Admit stands before every apply and destroy. For a root with checks, it returns a command that applies a private plan file
// which they have passed. It makes that plan if the command has none, and then asks for approval in terraform's place.
func Admit(ctx context.Context, s *session.Session, line tfcli.CommandLine) (tfcli.CommandLine, usercheck.Results, error) {
	if len(s.Target.PlanChecks) == 0 {
		return line, nil, nil
	}
	if err := CheckBackend(s); err != nil {
		return line, nil, err
	}
	ctx, stop := signal.NotifyContext(ctx, process.StopSignals()...)
	defer stop()
	file := filepath.Join(s.Target.Scratch, "checked.tfplan")
	admitted, needsApproval, err := obtainPlan(ctx, s, line, file)
	if err != nil {
		return line, nil, err
	}
	results, err := Run(ctx, s, file)
	if err != nil {
		return line, nil, err
	}
	if err := Blocked(results); err != nil {
		return line, results, err
	}
	if needsApproval {
		err = approve(ctx, s.Target, line)
	}
	return admitted, results, err
}

// obtainPlan puts the plan of a command into a file, and returns the command that applies it.
func obtainPlan(ctx context.Context, s *session.Session, line tfcli.CommandLine, file string) (
	apply tfcli.CommandLine, needsApproval bool, err error,
) {
	if line.Command == "apply" && len(line.Words) == 1 { // a copy, because another run may replace the original
		return tfcli.Command("apply", file).With(line.Flags...), false, fsutil.CopyFile(line.File(), file, 0o600)
	}
	plan := line.Without(applyOnlyFlags...).With(tfcli.Switch("detailed-exitcode"), tfcli.Option("out", file))
	plan.Command = "plan"
	if line.Command == "destroy" {
		plan = plan.With(tfcli.Switch("destroy"))
	}
	result, err := s.Run(ctx, plan)
	hasChanges := result.Code == tfcli.ExitChanges
	if err == nil && result.Code != 0 && !hasChanges {
		err = fmt.Errorf("%s plan exited with code %d. Nothing was applied", s.Target.Tool, result.Code)
	}
	apply = tfcli.Command("apply", file).With(line.Without(tfcli.PlanningFlags...).Flags...)
	return apply, hasChanges && !line.Enabled("auto-approve"), err
}

func approve(ctx context.Context, t *target.Root, line tfcli.CommandLine) error {
	if line.Disabled("input") || line.Enabled("json") {
		return fmt.Errorf("%w: with -input=false or -json, pass -auto-approve or a plan file", ErrNotApproved)
	}
	question := "Apply this plan?"
	if line.Command == "destroy" || line.Enabled("destroy") {
		question = "Destroy these resources?"
	}
	if t.Confirm(ctx, "\n"+question) {
		return nil
	}
	return fmt.Errorf("%w: nothing was applied", ErrNotApproved)
}

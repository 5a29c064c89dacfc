// Package plancheck runs the plan_checks of a root module. No verdict is ever stored for an apply to rely on: each apply runs the
// present checks on the very file that it then applies.
package plancheck

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

// Kinds of errors.
var (
	ErrBlocked  = errors.New("the plan is blocked")
	ErrNoPlan   = errors.New("the backend gives no plan to check")
	ErrOverride = errors.New("invalid --" + OverrideFlag)
)

// OverrideFlag names a check whose failure does not block this command.
const OverrideFlag = "override-check"

// TakeOverrides returns the checks that a command line overrides, and the line for terraform.
func TakeOverrides(p target.Params, line tfcli.CommandLine) (names []string, rest tfcli.CommandLine, err error) {
	known := xslices.Map(p.PlanChecks, func(check usercheck.Check) string { return check.Name })
	for _, f := range line.Only(OverrideFlag) {
		if f.FromEnvironment {
			return nil, line, fmt.Errorf("%w: it would override the check for every later plan. Move it from TF_CLI_ARGS* to the command",
				ErrOverride)
		}
		if !slices.Contains(known, f.Value) {
			return nil, line, fmt.Errorf("%w=%s: the plan_checks of %s are %q", ErrOverride, f.Value, p.Label, known)
		}
		names = append(names, f.Value)
	}
	return names, line.Without(OverrideFlag), nil
}

// CheckBackend refuses a root whose checks could not run.
func CheckBackend(s *session.Session) error {
	if len(s.Target.PlanChecks) == 0 || !s.Backend.Current().IsHosted() {
		return nil
	}
	return fmt.Errorf("%w: %s has plan_checks, and HCP Terraform or the remote backend keeps its plans.\n"+
		"Use that service's policies, and remove the attribute. An empty `# tf:plan_checks` in its BUILD file makes sync do so",
		ErrNoPlan, s.Target.Label)
}

// Run runs all checks on a plan file. A check that crashes or cannot be started has failed.
func Run(ctx context.Context, s *session.Session, file string) (usercheck.Results, error) {
	if len(s.Target.PlanChecks) == 0 {
		return nil, nil
	}
	plan, err := s.Planner.ShowPlan(ctx, file)
	if err != nil {
		return nil, err
	}
	return RunOnJSON(ctx, s, plan)
}

// RunOnJSON is Run for the output of `show -json`.
func RunOnJSON(ctx context.Context, s *session.Session, plan []byte) (results usercheck.Results, err error) {
	// A check that dies of Ctrl-C must end the run, even if it is overridden.
	ctx, stop := signal.NotifyContext(ctx, process.StopSignals()...)
	defer stop()
	t := s.Target
	for _, check := range t.PlanChecks {
		t.Say("\nChecking the plan with %s.", check.Name)
		result := usercheck.Result{Name: check.Name, Status: usercheck.Passed}
		if err := runOne(s, check, plan); errors.Is(err, context.Canceled) {
			return nil, err
		} else if err != nil {
			t.Say("The check %s has failed: %v", check.Name, err)
			result.Status = usercheck.Failed
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		results = append(results, result)
	}
	results = results.Override(t.Overrides)
	for _, name := range results.Names(usercheck.Overridden) {
		t.Say("Warning: the check %s is overridden.", name)
	}
	return results, nil
}

// runOne gives each check its own copy of the JSON.
func runOne(s *session.Session, check usercheck.Check, plan []byte) error {
	t := s.Target
	file := filepath.Join(t.Scratch, "plan.json")
	if err := fsutil.Write(file, plan, 0o600); err != nil {
		return err
	}
	defer os.Remove(file)
	cmd, err := check.Command(usercheck.Site{
		Launcher: t.Launcher, Dir: s.Dir.Path(), Environ: t.Environ, Program: t.Program, Scratch: t.Scratch,
	}, file)
	if err != nil {
		return err
	}
	// Standard input has the user's approval, and standard output is terraform's, which may be JSON.
	terminal := process.Terminal{Stdout: t.Stderr, Stderr: t.Stderr, Foreground: t.Foreground}
	if terminal.Stdin, err = os.Open(os.DevNull); err != nil {
		return err
	}
	defer terminal.Stdin.Close()
	code, err := terminal.Run(cmd)
	if code == 128+int(syscall.SIGHUP) { // on a terminal, Run ignores that signal, and so no context learns of it
		return context.Canceled
	}
	if err == nil && code != 0 {
		return fmt.Errorf("exit code %d", code)
	}
	return err
}

// Blocked returns ErrBlocked if the results block the plan, and otherwise nil.
func Blocked(results usercheck.Results) error {
	if !results.Block() {
		return nil
	}
	flags := "--" + OverrideFlag + "=" + strings.Join(results.Names(usercheck.Failed), " --"+OverrideFlag+"=")
	return fmt.Errorf("%w: %s. Nothing was applied.\nTo proceed anyway, add %s", ErrBlocked, results, flags)
}

package root

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// beforeApplyError says that an executable of before_apply has failed.
type beforeApplyError struct {
	label string
	err   error
}

func (e *beforeApplyError) reason() string { return e.label + " of before_apply has failed" }
func (e *beforeApplyError) Error() string {
	return fmt.Sprintf("%s: %v. Nothing was applied", e.reason(), e.err)
}
func (e *beforeApplyError) Unwrap() error { return e.err }

// staleError refuses a plan file that terraform would refuse only after before_apply.
type staleError struct{ root string }

func (e *staleError) reason() string { return errNewerState.Error() }
func (e *staleError) Error() string {
	return fmt.Sprintf("the plan is stale: %s. before_apply has not run, and nothing was applied.\nPlan again: bazel run %s -- plan",
		e.reason(), e.root)
}
func (e *staleError) Unwrap() error { return errNewerState }

// isStale reports whether the state is known to have changed since a plan file was made. terraform has the last word.
func isStale(ctx context.Context, s *session.Session, r review) bool {
	if r.line.File() == "" || s.Line.Has("state") { // the -state of bindPlan is the root's
		return false
	}
	plan := tfcli.ReadPlan(r.line.File())
	if plan.Readable && s.Backend.AddressOfPlan(plan).Differs(s.Backend.Address()) {
		return false
	}
	state, err := s.Backend.State(ctx)
	switch {
	case err != nil: // apply uses the backend in the plan file, which may work
		return false
	case !plan.Readable:
		return r.startsFrom != "" && r.startsFrom != state.Version()
	case state.IsEmpty() && state.Serial <= 1: // a backend may create it, with a new lineage
		return plan.StateVersion != state.Version()
	}
	return !plan.IsFrom(state)
}

// mayDeploy reports whether a command that plans can deploy anything. -invoke makes a refresh-only plan.
func mayDeploy(line tfcli.CommandLine) bool {
	return !line.Destroys() && !line.Enabled("refresh-only") && !line.Has("invoke")
}

// beforeApplyOf returns the labels that run before a plan with changes is applied. line is the command that has made it.
func beforeApplyOf(t *target.Root, line tfcli.CommandLine) (labels []string) {
	if !mayDeploy(line) {
		return nil
	}
	return xslices.Map(t.BeforeApply, func(e target.Executable) string { return e.Label })
}

func announceBeforeApply(t *target.Root, plan savedplan.Description) {
	if len(plan.BeforeApply) > 0 {
		t.Say("\nBefore this plan is applied, before_apply runs %s.", strings.Join(plan.BeforeApply, ", "))
	}
}

// deploys reports whether a plan file has changes, and is neither a destroy nor a refresh.
func deploys(ctx context.Context, s *session.Session, file string) (bool, error) {
	plan := tfcli.ReadPlan(file)
	if plan.Destroys || slices.Contains(plan.Flags, "refresh-only") {
		return false, nil
	}
	text, err := s.Planner.ShowPlan(ctx, file)
	if err != nil {
		return false, err
	}
	changes, err := tfcli.ReadChanges(text)
	if err != nil {
		return false, err
	}
	if !plan.Readable && onlyDestroys(changes) { // an encrypted plan does not tell its mode
		return false, nil
	}
	return len(changes) > 0, nil
}

func onlyDestroys(changes []tfcli.Change) bool {
	resources := slices.DeleteFunc(slices.Clone(changes), tfcli.Change.IsOutput)
	return len(resources) > 0 && tfcli.Count(resources).Destroy == len(resources)
}

// runBeforeApply runs the executables in order, up to the first that fails.
func runBeforeApply(ctx context.Context, t *target.Root) error {
	ctx, stop := signal.NotifyContext(ctx, process.StopSignals()...) // one that ignores Ctrl-C must still end the run
	defer stop()
	for _, e := range t.BeforeApply {
		if err := ctx.Err(); err != nil {
			return err
		}
		t.Say("\nRunning %s.", e.Label)
		if err := runExecutable(t, e); err != nil {
			return &beforeApplyError{e.Label, err}
		}
	}
	return ctx.Err()
}

// runExecutable does what `bazel run` does: the executable starts in its own runfiles tree, with its args and env.
func runExecutable(t *target.Root, e target.Executable) error {
	dir, err := os.MkdirTemp(t.Scratch, "run-")
	if err != nil {
		return err
	}
	program := filepath.Join(dir, path.Base(e.Path))
	runfiles := program + ".runfiles"
	if err := t.Link(e.Path, program); err != nil {
		return err
	}
	if err := t.LinkRunfiles(e, runfiles); err != nil {
		return err
	}
	cmd := exec.Command(program, e.Args...)
	cmd.Dir = filepath.Join(runfiles, target.MainRepository)
	environ := t.Environ.Without("RUNFILES_", "JAVA_RUNFILES=", "PYTHON_RUNFILES=").With("RUNFILES_DIR", runfiles).With("PWD", cmd.Dir)
	for name, value := range e.Env {
		environ = environ.With(name, value)
	}
	cmd.Env = environ
	cmd.Stdout = t.Stderr // standard output is terraform's, which may be JSON
	code, err := t.Run(cmd)
	if err == nil && code != 0 {
		return fmt.Errorf("exit code %d", code)
	}
	return err
}

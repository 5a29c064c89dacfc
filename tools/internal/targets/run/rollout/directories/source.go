package directories

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/targets/run/rollout"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci"
	"rules_tf_mirror/tools/internal/targets/run/rollout/schedule"
)

// DefaultName is that of the record, unless --name gives another. Root targets have their own default.
const DefaultName = "directories"

// Source runs the requests of a ci.Job.
type Source struct {
	rollout.Command // its console, and the flags that are the same for all requests

	Workspace string // absolute
	Tool      provider.Tool
	Helper    string      // the program that calls ServeStep
	Environ   process.Env // inside `with_mirror --locked`, and without the pipeline's secrets
}

// Settings returns ci.Selection.Settings: the workspace, and the names of the variable and backend files. Two environments that share a
// record by mistake differ in them, so neither takes the other's apply for its own. Values are left out, since they may be secret.
func Settings(checkout string, environ process.Env) []string {
	settings := []string{DefaultName}
	if workspace := environ.Get(workspaceVariable); workspace != "" {
		settings = append(settings, workspaceVariable+"="+workspace)
	}
	files := tfcli.FlagFiles(environ.Get)
	for i, file := range files {
		switch {
		case !filepath.IsAbs(file):
		case fsutil.IsWithin(fsutil.RealPath(checkout), fsutil.RealPath(file)):
			files[i] = "//" + fsutil.Relative(fsutil.RealPath(checkout), fsutil.RealPath(file))
		default: // a job's temporary directory may differ in each run
			files[i] = filepath.Base(file)
		}
	}
	return append(settings, slices.Compact(files)...)
}

// Run plans or applies.
func (s Source) Run(ctx context.Context, q ci.Request) (err error) {
	s.Verb, s.Out, s.From, s.AutoApprove = q.Verb, q.Out, q.From, q.From != ""
	s.OnApplied, s.Lease = q.OnApplied, q.Lease
	var saved *schedule.Saved
	if q.From != "" {
		saved, err = schedule.Open(q.From)
	} else {
		err = schedule.Reserve(q.Out, true)
	}
	if err != nil {
		return err
	}
	all, err := s.survey(ctx, q)
	if err != nil {
		return err
	}
	r := s.NewRollout(s.advice(all))
	isPreview := saved == nil && q.Recorded == nil
	remove, err := r.MakeDirs(!isPreview)
	if err != nil {
		return err
	}
	defer remove()
	r.KeepJSON = !isPreview // for the variables of a plan that has to be made again
	r.ReadsOwnInputs = true
	r.OnUnsaved = s.namingUnsaved(all, q.OnUnsaved)
	if err := s.addLaunchers(r, all, s.generateStacks(ctx, all)); err != nil {
		return err
	}
	ctx = s.HoldSignals(ctx)
	if saved != nil {
		err = restore(r, all, q, saved)
	} else {
		s.plan(ctx, r, all, q)
	}
	if err != nil {
		return err
	}
	return s.Finish(ctx, r, nil)
}

func (s Source) advice(all repository) schedule.Advice {
	return schedule.Advice{
		Command: func(label, verb string) string {
			return fmt.Sprintf("cd %s && %s %s", shell.Word(label), all.byName[label].Program, verb)
		},
		Shared: "Give each directory its own state in its backend block. TF_CLI_ARGS_init and TF_WORKSPACE reach every directory",
	}
}

// namingUnsaved gives a state that is only in the log the name by which `tfdeploy recover` finds its directory.
func (s Source) namingUnsaved(all repository, keep func(schedule.Unsaved)) func(schedule.Unsaved) {
	if keep == nil {
		return nil
	}
	return func(state schedule.Unsaved) {
		state.Name = unsavedName(*all.byName[state.Label], s.Environ)
		keep(state)
	}
}

// generateStacks generates every stack that has a unit in the scope, or one that the scope depends on. It returns the stacks that have
// failed. Steps must not do it, because they run side by side.
func (s Source) generateStacks(ctx context.Context, all repository) (isBroken map[string]bool) {
	isBroken = map[string]bool{}
	for _, stack := range all.stacks() {
		cmd := exec.CommandContext(ctx, "terragrunt", "stack", "generate", "--no-color", "--non-interactive")
		cmd.Dir, cmd.Env = filepath.Join(s.Workspace, stack), s.Environ
		if out, err := cmd.CombinedOutput(); err != nil {
			isBroken[stack] = true
			s.Say("warning: cannot generate the stack in %s: %v\n%s", stack, err, strings.TrimSpace(string(out)))
		}
	}
	return isBroken
}

// addLaunchers gives every directory one, because a plan may read the state of any.
func (s Source) addLaunchers(r *schedule.Rollout, all repository, isBrokenStack map[string]bool) error {
	r.Launchers, r.Environs = map[string]string{}, map[string][]string{}
	// These describe the states of this pipeline. With them, init could create a state for a directory of another.
	outside := s.Environ.Without(workspaceVariable+"=", "TF_CLI_ARGS")
	for i, d := range all.Directories {
		text, err := json.Marshal(description{
			Directory: d, Workspace: s.Workspace, Tool: s.Tool, Shared: r.Shared, HasBrokenStack: isBrokenStack[d.Stack],
			Units: all.unitsReadBy(d, all.knownReads), PossibleUnits: all.unitsReadBy(d, all.reads), Nested: all.below(d.Name),
		})
		file := filepath.Join(r.Shared, fmt.Sprintf("directory-%d.json", i))
		if err == nil {
			err = os.WriteFile(file, text, 0o600)
		}
		if err != nil {
			return err
		}
		environ := outside
		if isInScope(d) {
			environ = s.Environ
		}
		r.Launchers[d.Name], r.Environs[d.Name] = fsutil.RealPath(s.Helper), environ.With(StepVariable, file)
	}
	return nil
}

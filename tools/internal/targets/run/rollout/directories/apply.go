package directories

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/written"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// apply answers step.Apply, and step.Check for an empty plan.
func (d *directory) apply(ctx context.Context) (step.Response, error) {
	notStarted := step.Response{NotStarted: d.request.Action.Applies()}
	if d.request.Record.Env != d.jobDigest() { // OpenTofu, and Terraform 1.5, would write the result to this job's workspace
		return notStarted, refuse("this job has another "+workspaceVariable, "%s was planned for the workspace %s. Give both jobs the same %s",
			d.Name, d.request.Record.State.Workspace, workspaceVariable)
	}
	unit, err := d.render(ctx, d.MayBeExcluded) // this job may have other variables than the one that has planned
	if err != nil {
		return notStarted, err
	}
	if unit.isExcluded() {
		return step.Response{Excluded: true}, nil
	}
	if err := d.lockWritten(ctx); err != nil {
		return notStarted, err
	}
	switch change, mocks := d.compare(ctx), d.request.Record.Mocks; {
	case change != savedplan.None:
		return step.Response{Stale: change}, nil
	case mocks != "":
		return notStarted, refuse("its plan has mocks for "+mocks, "%s would be applied with the mock outputs of %s. Apply that dependency "+
			"first, or remove the mock.\nIf it is skipped or disabled, you can list apply in mock_outputs_allowed_terraform_commands", d.Name, mocks)
	case d.request.Action == step.Check:
		return step.Response{}, nil
	}
	line, err := d.prepareApply(ctx)
	if err != nil {
		return notStarted, err
	}
	started, code, err := d.runNoted(ctx, line)
	switch {
	case err == nil && started.Dir == "":
		return notStarted, fmt.Errorf("terragrunt exited with code %d, and has not run the locked Terraform", code)
	case err == nil && code == 0:
		return step.Response{}, nil
	}
	file, errCollect := d.collectUnsaved(started.Dir)
	return step.Response{Unsaved: file}, errors.Join(err, errCollect, fmt.Errorf("apply exited with code %d", code))
}

// jobDigest returns savedplan.Description.Env, which covers the job's choice of a workspace.
func (d *directory) jobDigest() string { return digest.Of(jobWorkspace(d.environ)) }

// compare says why the plan is no longer current.
func (d *directory) compare(ctx context.Context) savedplan.Change {
	planned := d.request.Record
	now := savedplan.Description{Env: planned.Env, Earlier: d.request.Earlier, Kept: written.SumsNow(d.path(d.Name), planned.Kept)}
	if planned.StateVersion != "" {
		if state, err := d.silently().pullState(ctx); err == nil { // otherwise a new plan decides, or reports the cause
			now.StateVersion = state.Version()
		}
	}
	return savedplan.Check(planned, now)
}

// prepareApply initializes the directory, writes the plan and its files, and returns the command that applies it.
func (d *directory) prepareApply(ctx context.Context) (line tfcli.CommandLine, err error) {
	if err := d.initialize(ctx); err != nil {
		return line, err
	}
	if len(d.request.Archives) > 0 {
		d.hasWorkingDirectory(ctx) // downloading a source may empty it
	}
	if err := d.restoreFiles(); err != nil {
		return line, err
	}
	if err := os.WriteFile(d.planFile(), d.request.Plan, 0o600); err != nil {
		return line, err
	}
	values, err := tfcli.VariablesToRepeat(d.Tool, d.planFile(), func() ([]byte, error) { return d.request.Shown, nil })
	if err != nil {
		return line, err
	}
	flags, err := d.variableFlags(values)
	return tfcli.Command("apply", d.planFile()).With(flags...), errors.Join(err, ctx.Err())
}

// collectUnsaved moves a state that the backend has rejected from Terraform's working directory, which may be Terragrunt's copy, to the
// directory. It returns the new name, or "" if there is no such state. On a full disk the file is incomplete, and the log has the state.
func (d *directory) collectUnsaved(dir string) (name string, err error) {
	file := filepath.Join(dir, tfcli.ErroredState)
	if dir == "" || !fsutil.Exists(file) {
		return "", nil
	}
	if !json.Valid([]byte(fsutil.Load(file))) {
		return "", os.Remove(file)
	}
	name = unsavedName(d.Directory, d.environ)
	if err := fsutil.CopyFile(file, d.path(name), 0o600); err != nil { // the copy may be on another disk
		return fsutil.Relative(d.Workspace, file), err
	}
	return name, os.Remove(file)
}

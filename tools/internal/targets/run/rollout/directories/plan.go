package directories

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/runner"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// madePlan is a plan command that has succeeded.
type madePlan struct {
	tfcli.Invocation
	line       tfcli.CommandLine // with all the flags that Terraform has got, except those that only repeat a former plan's variables
	hasChanges bool
	keyFlags   []tfcli.Flag // for further commands, because the key of an encrypted plan or state may come from a variable
}

func (d *directory) planFile() string { return filepath.Join(d.scratch, "tfplan") }

// plan answers step.Plan.
func (d *directory) plan(ctx context.Context) (response step.Response, err error) {
	if err := d.initialize(ctx); err != nil {
		return response, err
	}
	if isUnused, err := d.isOnlyTemplate(ctx); err != nil || isUnused {
		return step.Response{Record: savedplan.Description{Outcome: savedplan.Empty, Env: d.jobDigest()}}, err
	}
	unit, err := d.render(ctx, d.MayBeExcluded || d.request.WillApply())
	if err != nil || unit.isExcluded() {
		return step.Response{Excluded: err == nil}, d.withValidation(ctx, err)
	}
	if err := d.lockWritten(ctx); err != nil {
		return response, err
	}
	var before map[string]string
	if d.request.WillApply() && d.hasWorkingDirectory(ctx) {
		before = d.stampFiles()
	}
	made, err := d.makePlan(ctx)
	if err != nil {
		return response, d.withValidation(ctx, err)
	}
	response.Changes = made.hasChanges
	if response.Record, response.Reading, err = d.describe(ctx, made); err != nil {
		return step.Response{}, err
	}
	record := &response.Record
	if record.Outcome == savedplan.Speculative || !made.hasChanges && !d.request.JSON || !fsutil.Exists(d.planFile()) {
		return response, nil
	}
	if response.Plan, err = os.ReadFile(d.planFile()); err != nil {
		return step.Response{}, err
	}
	if response.JSON, err = d.show(ctx, made); err != nil {
		return step.Response{}, err
	}
	planned := tfcli.PlannedVariables(response.JSON)
	record.Mocks = d.mocksOf(unit)
	record.Variables = xslices.Filter(slices.Sorted(maps.Keys(planned)), func(name string) bool {
		return d.hasVariable(name) || slices.Contains(d.request.Record.Variables, name)
	})
	if made.hasChanges && d.request.WillApply() {
		if err := d.saveFiles(&response, made.Dir, before); err != nil {
			return step.Response{}, err
		}
	}
	return response, nil
}

// makePlan runs the plan, and refuses one that may have used the wrong values.
func (d *directory) makePlan(ctx context.Context) (made madePlan, err error) {
	line := tfcli.Command("plan").With(tfcli.Switch("detailed-exitcode"))
	if !(tfcli.Backend{Type: d.Backend}).IsHosted() { // which would queue a saved plan
		line = line.With(tfcli.Option("out", d.planFile()))
	}
	repeated, err := d.variableFlags(d.lostVariables())
	if err != nil {
		return made, err
	}
	started, code, err := d.runNoted(ctx, line.With(repeated...))
	hasSucceeded := code == 0 || code == tfcli.ExitChanges
	switch {
	case err != nil:
		return made, err
	case started.Dir == "" && hasSucceeded:
		return made, errors.New("terragrunt has not run the locked Terraform. Remove --tf-path and TG_TF_PATH from the job")
	case started.Dir == "":
		return made, d.explainInit(fmt.Errorf("terragrunt exited with code %d", code))
	}
	made = madePlan{Invocation: started, hasChanges: code == tfcli.ExitChanges}
	if made.line, err = tfcli.Parse(started.Args, process.Env(started.Environ).Get); err != nil {
		return made, err
	}
	if tfcli.IsEncryptedPlan(d.planFile()) {
		made.keyFlags = made.line.Only("var", "var-file")
	}
	made.line.Flags = slices.DeleteFunc(made.line.Flags, func(f tfcli.Flag) bool { return slices.Contains(repeated, f) })
	if err := d.checkValues(made); err != nil || hasSucceeded {
		return made, err
	}
	return made, fmt.Errorf("plan exited with code %d", code)
}

func (d *directory) hasVariable(name string) bool { return len(d.environ.Only("TF_VAR_"+name+"=")) > 0 }

// lostVariables returns the values of the plan that this one replaces, for the TF_VAR_* variables that only its job had. Other values must
// not be repeated: a unit's inputs have the former outputs of its dependencies.
func (d *directory) lostVariables() map[string]json.RawMessage {
	lost := maps.Clone(d.request.Variables)
	maps.DeleteFunc(lost, func(name string, _ json.RawMessage) bool {
		return d.hasVariable(name) || !slices.Contains(d.request.Record.Variables, name)
	})
	return lost
}

// variableFlags returns the flag that passes some values, or none.
func (d *directory) variableFlags(values map[string]json.RawMessage) ([]tfcli.Flag, error) {
	if len(values) == 0 {
		return nil, nil
	}
	file := filepath.Join(d.scratch, "planned.tfvars.json")
	return []tfcli.Flag{tfcli.Option("var-file", file)}, fsutil.SaveJSON(file, values)
}

// checkValues refuses a plan that may have defaults in the place of the team's values.
func (d *directory) checkValues(made madePlan) error {
	line := made.line.Resolve(made.Dir, made.Dir)
	isPassed := func(name string) bool { // by content, because Terragrunt may pass its copy
		return slices.ContainsFunc(line.Only("var-file"), func(f tfcli.Flag) bool { return fsutil.Load(f.Value) == fsutil.Load(d.path(name)) })
	}
	if len(d.VariableFiles) > 0 && !slices.ContainsFunc(d.VariableFiles, isPassed) {
		file := d.VariableFiles[0]
		return refuse("nothing passes its variable file", "%s has no effect without -var-file, so the plan would use other values.\n"+
			"Rename it to *.auto.tfvars. If every directory of this pipeline has such a file, you can set TF_CLI_ARGS_plan=%s in both jobs "+
			"instead. If nothing should use it, pass --ignore=%s",
			file, shell.Word("-var-file="+fsutil.Relative(d.path(d.Name), d.path(file))), shell.Word(file))
	}
	return runner.CheckValues(made.Dir, nil, line)
}

// withValidation validates a unit that could not be planned for lack of a dependency's outputs. If its mocks allow that, the log then has
// the errors of its code. The plan of a root module validates it before it reads any state.
func (d *directory) withValidation(ctx context.Context, err error) error {
	if err != nil && isUnit(d.Directory) && len(d.log.Log().MissingInputs()) > 0 {
		_, _ = d.query(ctx, "validate", d.command(tfcli.Command("validate").With(tfcli.Switch("no-color")))) // the log tells the result
	}
	return err
}

// describe returns the record of a plan, and the state that it was made from if the plan file shows that.
func (d *directory) describe(ctx context.Context, made madePlan) (record savedplan.Description, reading *step.Reading, err error) {
	environ, plan := process.Env(made.Environ), tfcli.ReadPlan(d.planFile())
	backend, workspace, state := plan.Backend, plan.Workspace, plan.StoredState()
	if !plan.Readable { // it is encrypted, or a hosted backend has it
		data := fsutil.Absolute(made.Dir, cmp.Or(environ.Get("TF_DATA_DIR"), ".terraform"))
		backend = tfcli.ReadInitializedBackend(filepath.Join(data, tfcli.RecordFile)).Backend
		workspace = cmp.Or(environ.Get(workspaceVariable), strings.TrimSpace(fsutil.Load(filepath.Join(data, tfcli.SelectionFile))))
	}
	if backend.Type == tfcli.Local {
		return record, nil, d.refuseLocalState()
	}
	record = savedplan.Description{
		Outcome: savedplan.Empty, Earlier: d.request.Earlier, Flags: savedplan.FlagsOf(made.line, d.Workspace), Env: d.jobDigest(),
		State: stateaddr.Of(backend, stateaddr.Context{Workspace: workspace, Environ: environ, Dir: made.Dir, Checkout: d.Workspace}),
	}
	if made.hasChanges {
		record.Outcome = savedplan.Changes
	}
	if backend.IsHosted() {
		if made.hasChanges {
			record.Outcome = savedplan.Speculative
		}
		return record, nil, nil
	}
	if record.Prior = plan.Prior; !plan.Readable {
		if state, err = decodeState(d.ask(ctx, made.Invocation, tfcli.Command("state pull").With(made.keyFlags...))); err != nil {
			return record, nil, err
		}
		record.Prior = state.Prior()
	}
	if !made.hasChanges { // otherwise, Terraform compares it
		record.StateVersion = state.Version()
	}
	if d.Tool == provider.OpenTofu {
		record.Encrypts = d.readConfiguration(made.Invocation).EncryptsState
	}
	if record.Prior.Empty && record.State.Workspace == tfcli.DefaultWorkspace && environ.Get(workspaceVariable) == "" {
		err = d.checkNoOtherWorkspace(ctx, made)
	}
	return record, readingOf(state), err
}

// readConfiguration returns what is known of the code that a command runs. Terraform reports its errors.
func (d *directory) readConfiguration(i tfcli.Invocation) *config.Configuration {
	environ := process.Env(i.Environ)
	c, _ := config.Read(i.Dir, config.Options{Tool: d.Tool, DataDir: environ.Get("TF_DATA_DIR"), Inputs: config.Inputs{Environ: environ}})
	return cmp.Or(c, &config.Configuration{})
}

// checkNoOtherWorkspace refuses to fill the default workspace of a directory whose resources are in others.
func (d *directory) checkNoOtherWorkspace(ctx context.Context, made madePlan) error {
	list, _ := d.silently().ask(ctx, made.Invocation, tfcli.Command("workspace list")) // some backends have no workspaces
	others := slices.DeleteFunc(tfcli.Log(list).Workspaces(), func(name string) bool { return name == tfcli.DefaultWorkspace })
	if len(others) == 0 {
		return nil
	}
	return refuse("its default workspace is empty, and it has others", "%s has the workspaces %s, and this plan would create its resources "+
		"again in the empty default workspace.\nSet %s in both jobs, and give each workspace a pipeline with its own --name. "+
		"To deploy the default workspace, set %[3]s=%s", d.Name, strings.Join(others, ", "), workspaceVariable, tfcli.DefaultWorkspace)
}

// show returns the JSON of the plan.
func (d *directory) show(ctx context.Context, made madePlan) (text json.RawMessage, err error) {
	line := tfcli.Command("show", d.planFile()).With(tfcli.Switch("json"), tfcli.Switch("no-color"))
	out, err := d.ask(ctx, made.Invocation, line.With(made.keyFlags...))
	if err != nil {
		return nil, err
	}
	err = tfcli.DecodeOutput(out, &text)
	return text, err
}

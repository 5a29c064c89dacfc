package directories

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

// transcript passes on what the programs of a step print, and keeps it for the decisions that only their messages allow.
type transcript struct {
	to    io.Writer
	mutex sync.Mutex
	text  bytes.Buffer
}

// Write never fails, because an apply must go on if the reader of its log has died.
func (t *transcript) Write(text []byte) (int, error) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	_, _ = t.to.Write(text)
	return t.text.Write(text)
}

func (t *transcript) Log() tfcli.Log {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return tfcli.Log(t.text.String())
}

// terragruntFlags make Terragrunt's output that of Terraform, plus its own warnings and errors. They win over the job's TG_* variables.
var terragruntFlags = []string{"--no-color", "--non-interactive", "--log-level=warn", "--log-disable=false", "--log-format=bare"}

// command returns the process that runs a command of Terraform for the directory.
func (d *directory) command(line tfcli.CommandLine) *exec.Cmd {
	args := line.Args()
	if isUnit(d.Directory) {
		args = slices.Concat([]string{"run", "--tf-forward-stdout", "--no-auto-init=false"}, terragruntFlags, []string{"--"}, args)
	}
	return newCommand(d.Program, tfcli.Invocation{Dir: d.path(d.Name), Args: args, Environ: d.environ})
}

func newCommand(program string, i tfcli.Invocation) *exec.Cmd {
	cmd := exec.Command(program, i.Args...)
	cmd.Dir = i.Dir
	cmd.Env = process.Env(i.Environ).With("PWD", i.Dir).With("TF_IN_AUTOMATION", "1").With("TF_INPUT", "0")
	return cmd
}

// run runs a process to its end, and returns its exit code. If the context ends first, the process gets one interrupt, and time to save
// and unlock its state. Standard output goes to the log, unless cmd has another.
func run(ctx context.Context, cmd *exec.Cmd, log io.Writer) (code int, err error) {
	output, finish, err := process.Collect(log)
	if err != nil {
		return 0, err
	}
	defer finish()
	if cmd.Stderr = output; cmd.Stdout == nil {
		cmd.Stdout = output
	}
	return process.ExitCode(step.Run(ctx, cmd))
}

// query runs a process that only reads, and returns its standard output. What else it prints reaches the log only if it fails.
func (d *directory) query(ctx context.Context, what string, cmd *exec.Cmd) ([]byte, error) {
	var stdout, stderr bytes.Buffer
	cmd.Stdout = &stdout
	code, err := run(ctx, cmd, &stderr)
	if err == nil && code != 0 {
		_, _ = stderr.WriteTo(d.log)
		err = fmt.Errorf("%s exited with code %d", what, code)
	}
	return stdout.Bytes(), err
}

// ask runs a further command that only reads, where and as a plan has run. It spares Terragrunt's work, and the output of its hooks.
func (d *directory) ask(ctx context.Context, as tfcli.Invocation, line tfcli.CommandLine) ([]byte, error) {
	environ := process.Env(as.Environ).Without("TF_CLI_ARGS", tfcli.InvocationVariable+"=")
	return d.query(ctx, line.Command, newCommand(string(d.Tool), tfcli.Invocation{Dir: as.Dir, Args: line.Args(), Environ: environ}))
}

// runNoted runs a plan or an apply, and returns how Terraform was started. That is zero if Terragrunt has not come so far.
func (d *directory) runNoted(ctx context.Context, line tfcli.CommandLine) (started tfcli.Invocation, code int, err error) {
	cmd := d.command(line.WithDefaults(tfcli.Switch("no-color"), tfcli.Option("input", "false")).With(d.request.Flags...))
	if !isUnit(d.Directory) {
		code, err = run(ctx, cmd, d.log)
		return tfcli.Invocation{Dir: cmd.Dir, Args: cmd.Args[1:], Environ: cmd.Env}, code, err
	}
	note := filepath.Join(d.scratch, "invocation.json")
	cmd.Env = process.Env(cmd.Env).With(tfcli.InvocationVariable, note)
	if code, err = run(ctx, cmd, d.log); fsutil.LoadJSON(note, &started) {
		d.markInitialized(append(d.Units, d.Name)...)
	}
	return started, code, err
}

func (d *directory) markInitialized(dirs ...string) {
	for _, dir := range dirs {
		_ = os.WriteFile(d.initMark(dir), nil, 0o600) // at worst, it is initialized again
	}
}

// initialize runs init in a root module, once in a run. Terragrunt does that by itself.
func (d *directory) initialize(ctx context.Context) error {
	if isUnit(d.Directory) || fsutil.Exists(d.initMark(d.Name)) {
		return nil
	}
	// In a workspace that does not exist, some backends would create an empty state, from which a plan creates every resource again.
	workspace := d.environ.Get(workspaceVariable)
	checksWorkspace := workspace != "" && workspace != tfcli.DefaultWorkspace && !(tfcli.Backend{Type: d.Backend}).IsHosted()
	cmd := d.command(tfcli.Command("init").With(tfcli.Switch("no-color"), tfcli.Option("input", "false")))
	if checksWorkspace {
		cmd.Env = process.Env(cmd.Env).With(workspaceVariable, tfcli.DefaultWorkspace)
	}
	if _, err := d.query(ctx, "init", cmd); err != nil {
		return d.explainInit(err)
	}
	if checksWorkspace {
		list, err := d.ask(ctx, tfcli.Invocation{Dir: cmd.Dir, Environ: cmd.Env}, tfcli.Command("workspace list"))
		if err != nil {
			return err
		}
		if !tfcli.Log(list).ListsWorkspace(workspace) {
			return d.refuseMissingWorkspace()
		}
	}
	d.markInitialized(d.Name)
	return nil
}

// hasWorkingDirectory has Terragrunt make and initialize a unit's copy before its plan or apply would, and reports whether that has worked.
// It fails if the unit allows its mocks only for other commands. Any other error recurs in the next command.
func (d *directory) hasWorkingDirectory(ctx context.Context) bool {
	if !isUnit(d.Directory) {
		return true
	}
	_, err := d.silently().query(ctx, "init", d.command(tfcli.Command("init").With(tfcli.Switch("no-color"), tfcli.Option("input", "false"))))
	return err == nil
}

// silently returns the directory for a command whose failure is no error.
func (d *directory) silently() *directory {
	quiet := *d
	quiet.log = &transcript{to: io.Discard}
	return &quiet
}

// explainInit adds advice to an error that may be that of init.
func (d *directory) explainInit(err error) error {
	switch {
	case d.log.Log().LacksWorkspace():
		return d.refuseMissingWorkspace()
	case tfcli.Backend{Type: d.Backend}.WritesAtInit():
		return fmt.Errorf("%w. If %s is new, note that the first init writes an empty state on %s, which a job that can only read cannot do. "+
			"After the merge, approve the run on the default branch, whose apply job initializes it", err, d.Name, d.Backend)
	}
	return err
}

func (d *directory) refuseMissingWorkspace() error {
	workspace := d.environ.Get(workspaceVariable)
	return refuse("its workspace does not exist", "%s has no workspace %q. If it should have one, run with write access, and without %s:\n"+
		"    cd %s && %s init && %[5]s workspace new %s\nOtherwise leave it out with --root=-//%[1]s",
		d.Name, workspace, workspaceVariable, shell.Word(d.Name), d.Program, shell.Word(workspace))
}

// pullState returns the state as the backend has it now.
func (d *directory) pullState(ctx context.Context) (state tfcli.State, err error) {
	if err := d.initialize(ctx); err != nil {
		return state, err
	}
	if state, err = decodeState(d.query(ctx, "state pull", d.command(tfcli.Command("state pull")))); err == nil {
		d.markInitialized(append(d.Units, d.Name)...)
	}
	return state, err
}

// decodeState takes the result of `state pull`.
func decodeState(out []byte, err error) (state tfcli.State, _ error) {
	if err != nil {
		return state, err
	}
	if err := tfcli.DecodeOutput(out, &state); !errors.Is(err, tfcli.ErrNoJSON) { // an empty backend prints nothing
		return state, err
	}
	return state, nil
}

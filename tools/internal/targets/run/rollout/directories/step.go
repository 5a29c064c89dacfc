package directories

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gofrs/flock"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/survey"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/unsaved"
)

// StepVariable makes the helper the launcher of a directory. It names a file with the directory's description.
const StepVariable = "TFMIRROR_DIRECTORY"

const workspaceVariable = "TF_WORKSPACE"

// description is what a step knows of its directory.
type description struct {
	survey.Directory
	Workspace string // of Bazel, absolute
	Tool      provider.Tool
	Shared    string // as in step.Request

	Units          []string // in which Terragrunt runs a command on its behalf
	PossibleUnits  []string // in which it may do so
	Nested         []string // the deployed directories inside it
	HasBrokenStack bool
}

// directory is one step in a root module or a unit.
type directory struct {
	description
	request step.Request
	environ process.Env
	scratch string // private
	log     *transcript
	locks   []*flock.Flock
}

// refusal is an error with a reason for the summary, which a pull request shows. The error itself goes only to the log.
type refusal struct {
	reason string
	error
}

func refuse(reason, format string, args ...any) error {
	return refusal{reason, fmt.Errorf(format, args...)}
}

// ServeStep answers the request on standard input. environ has StepVariable.
func ServeStep(ctx context.Context, stdin io.Reader, stdout, stderr io.Writer, environ process.Env) error {
	return step.Serve(ctx, stdin, stdout, func(ctx context.Context, request step.Request) (*step.Response, error) {
		d := &directory{request: request, environ: environ.Without(StepVariable + "="), log: &transcript{to: stderr}}
		if err := fsutil.ReadJSON(environ.Get(StepVariable), &d.description); err != nil {
			return nil, err
		}
		response, err := d.serve(ctx)
		if refused, isRefusal := errors.AsType[refusal](err); isRefusal {
			response.Refusal = refused.reason
		}
		if err != nil && (response.Unsaved != "" || response.NotStarted || response.Refusal != "") {
			fmt.Fprintln(stderr, err)
		} else if err != nil {
			return nil, err
		}
		return &response, nil
	})
}

func (d *directory) serve(ctx context.Context) (response step.Response, err error) {
	response.NotStarted = d.request.Action.Applies()
	if d.scratch, err = os.MkdirTemp("", "tf-step-"); err != nil {
		return response, err
	}
	defer os.RemoveAll(d.scratch)
	defer d.unlock()
	if err := d.lockDirectories(ctx); err != nil {
		return response, err
	}
	if d.request.Action == step.Outputs {
		return d.read(ctx)
	}
	if file := unsavedName(d.Directory, d.environ); fsutil.Exists(d.path(file)) {
		return step.Response{Unsaved: file}, fmt.Errorf("an earlier run could not save its state, which is in %s", file)
	}
	if err := d.checkDeployable(); err != nil {
		return response, err
	}
	switch d.request.Action {
	case step.Plan:
		return d.plan(ctx)
	case step.Check, step.Apply:
		return d.apply(ctx)
	}
	return response, fmt.Errorf("unsupported action %q", d.request.Action)
}

// path returns the absolute path of a name that is relative to the workspace.
func (d *directory) path(name string) string { return filepath.Join(d.Workspace, name) }

func unsavedName(d survey.Directory, environ process.Env) string {
	return unsaved.Directory{Dir: d.Name, Program: d.Program, Workspace: jobWorkspace(environ)}.Name()
}

func jobWorkspace(environ process.Env) string {
	return cmp.Or(environ.Get(workspaceVariable), tfcli.DefaultWorkspace)
}

// checkDeployable refuses what is known to be wrong before any command has run.
func (d *directory) checkDeployable() error {
	if d.HasBrokenStack {
		return refuse("its stack cannot be generated", "the stack in %s cannot be generated. A warning above has the cause", d.Stack)
	}
	if d.Backend == tfcli.Local {
		return d.refuseLocalState()
	}
	for _, command := range []string{"init", "plan", "apply"} {
		line, err := tfcli.Parse([]string{command}, d.environ.Get)
		if err != nil {
			return err
		}
		if line.Has("destroy", "state", "state-out", "migrate-state", "force-copy", "json") {
			return refuse("TF_CLI_ARGS* has an unsupported flag", "-destroy, -state, -state-out, -migrate-state, -force-copy and -json "+
				"cannot apply to several directories. Remove them from TF_CLI_ARGS and TF_CLI_ARGS_%s", command)
		}
	}
	return nil
}

func (d *directory) refuseLocalState() error {
	return refuse("its state is local", "%s has a local state, which would be lost with the runner. Give it a remote backend, "+
		"or leave it out with --root=-//%[1]s", d.Name)
}

// lockDirectories keeps other steps of the run out of this directory. Terragrunt also runs `output` in the directories of a unit's
// dependencies. Several steps may read a directory at once, unless it has to be initialized first.
func (d *directory) lockDirectories(ctx context.Context) error {
	exclusive := map[string]bool{}
	for _, name := range slices.Concat(d.Units, d.PossibleUnits, []string{d.Name}) {
		onlyReads := name != d.Name || d.request.Action == step.Outputs
		exclusive[lockName(name)] = !onlyReads || !fsutil.Exists(d.initMark(name))
	}
	return d.lock(ctx, exclusive)
}

func lockName(dir string) string { return digest.Of(dir) + ".lock" }

// initMark returns a file that exists once a step of this run has initialized a directory.
func (d *directory) initMark(dir string) string {
	return filepath.Join(d.Shared, digest.Of(dir)+".init")
}

// lock takes some locks of the run until the step ends. Every step takes them in the same order, so none can deadlock.
func (d *directory) lock(ctx context.Context, exclusive map[string]bool) error {
	for _, name := range slices.Sorted(maps.Keys(exclusive)) {
		lock := flock.New(filepath.Join(d.Shared, name))
		take := lock.TryRLockContext
		if exclusive[name] {
			take = lock.TryLockContext
		}
		if _, err := take(ctx, lockRetry); err != nil {
			return err
		}
		d.locks = append(d.locks, lock)
	}
	return nil
}

const lockRetry = 10 * time.Millisecond

func (d *directory) unlock() {
	for _, lock := range d.locks {
		_ = lock.Close() // the end of the process does it too
	}
}

// read answers step.Outputs.
func (d *directory) read(ctx context.Context) (step.Response, error) {
	state, err := d.pullState(ctx)
	if err != nil {
		return step.Response{}, err
	}
	return step.Response{Reading: readingOf(state)}, nil
}

func readingOf(state tfcli.State) *step.Reading {
	return &step.Reading{Version: state.Version(), HasResources: state.HasResources(), Outputs: state.Outputs}
}

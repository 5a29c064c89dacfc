package migration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/runner"
)

// Snapshot is the content of one workspace of a backend.
type Snapshot struct {
	tfcli.State
	text   json.RawMessage
	exists bool // the workspace
}

// Equal reports whether two states have the same content. Their lineage and serial do not survive every migration.
func (s Snapshot) Equal(other Snapshot) bool {
	return reflect.DeepEqual(s.Resources, other.Resources) && reflect.DeepEqual(s.Outputs, other.Outputs)
}

// Remote is an initialized backend in a temporary data directory, and one of its workspaces.
type Remote struct {
	runner    *runner.Runner
	workspace string
	locking   []tfcli.Flag
}

// NewRemote returns the workspace of the backend that a runner's data directory is initialized with. line has the user's -lock flags.
func NewRemote(r *runner.Runner, workspace string, line tfcli.CommandLine) Remote {
	return Remote{runner: r, workspace: workspace, locking: line.Only("lock", "lock-timeout", "ignore-remote-version")}
}

func (r Remote) selectWorkspace(name string) error {
	return fsutil.Save(filepath.Join(r.runner.DataDir, tfcli.SelectionFile), name)
}

func (r Remote) run(ctx context.Context, line tfcli.CommandLine) error {
	out, err := r.runner.Command(ctx, line.With(tfcli.Switch("no-color")), r.runner.Providers.Locked()...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %s: %w\n%s", r.runner.Target.Tool, line.Command, err, out)
	}
	return nil
}

func (r Remote) workspaces(ctx context.Context) ([]string, error) {
	if tfcli.ReadInitializedBackend(filepath.Join(r.runner.DataDir, tfcli.RecordFile)).Type == "http" { // it refuses the command
		return []string{tfcli.DefaultWorkspace}, nil
	}
	out, err := r.runner.Query(ctx, "workspace list")
	var names []string
	for line := range strings.Lines(string(out)) {
		name := strings.TrimSpace(strings.TrimPrefix(line, "*"))
		isEntry := strings.HasPrefix(line, "* ") || strings.HasPrefix(line, "  ")
		if isEntry && len(strings.Fields(name)) == 1 {
			names = append(names, name)
		}
	}
	return names, err
}

// Read returns the state. It does not create a missing workspace, as `state pull` would.
func (r Remote) Read(ctx context.Context) (Snapshot, error) {
	if r.workspace != tfcli.DefaultWorkspace {
		names, err := r.workspaces(ctx)
		if err != nil || !slices.Contains(names, r.workspace) {
			return Snapshot{}, err
		}
	}
	if err := r.selectWorkspace(r.workspace); err != nil {
		return Snapshot{}, err
	}
	s := Snapshot{exists: true}
	out, err := r.runner.Query(ctx, "state pull")
	if err != nil {
		return s, err
	}
	err = tfcli.DecodeOutput(out, &s.text)
	if errors.Is(err, tfcli.ErrNoJSON) {
		return s, nil
	}
	if err != nil {
		return s, err
	}
	return s, json.Unmarshal(s.text, &s.State)
}

// Write replaces a state that has no resources. If it was empty, terraform checks under its lock that it still is.
func (r Remote) Write(ctx context.Context, state, replaced Snapshot) error {
	if !replaced.exists {
		if err := r.run(ctx, tfcli.Command("workspace new", r.workspace)); err != nil {
			return err
		}
	}
	file := filepath.Join(r.runner.Target.Scratch, "migrated.tfstate")
	if err := fsutil.Save(file, string(state.text)); err != nil {
		return err
	}
	push := tfcli.Command("state push", file).With(r.locking...)
	if !replaced.IsEmpty() {
		push = push.With(tfcli.Switch("force"))
	}
	return r.run(ctx, push)
}

// checkUnlocked fails while a run holds the state's lock. `state pull` ignores it, and would miss what that run creates. Of the
// commands that take the lock, this one needs no configuration and writes nothing.
func (r Remote) checkUnlocked(ctx context.Context) error {
	untaint := tfcli.Command("untaint", "terraform_data.absent_from_every_state").With(tfcli.Switch("allow-missing"))
	return r.run(ctx, untaint.With(r.locking...))
}

// Others returns the other workspaces of the backend. The default one always exists, and counts only if it has a state.
func (r Remote) Others(ctx context.Context) ([]string, error) {
	names, err := r.workspaces(ctx)
	names = slices.DeleteFunc(names, func(name string) bool { return name == r.workspace })
	if err != nil || !slices.Contains(names, tfcli.DefaultWorkspace) {
		return names, err
	}
	state, err := Remote{runner: r.runner, workspace: tfcli.DefaultWorkspace}.Read(ctx)
	if err == nil && state.IsEmpty() {
		names = slices.DeleteFunc(names, func(name string) bool { return name == tfcli.DefaultWorkspace })
	}
	return names, r.selectWorkspace(r.workspace)
}

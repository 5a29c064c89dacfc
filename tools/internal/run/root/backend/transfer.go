package backend

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/runner"
	"rules_tf_mirror/tools/internal/run/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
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
	if tfcli.ReadRecord(filepath.Join(r.runner.DataDir, tfcli.RecordFile)).Type == "http" { // it refuses the command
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

// CheckUnlocked fails while a run holds the state's lock. `state pull` ignores it, and would miss what that run creates. Of the
// commands that take the lock, this one needs no configuration and writes nothing.
func (r Remote) CheckUnlocked(ctx context.Context) error {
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

// Open initializes the backend of a source in a temporary directory, and reads its state. modules are those of the configuration.
func (b *Binding) Open(ctx context.Context, source Source, line tfcli.CommandLine, modules []config.Record) (Remote, Snapshot, error) {
	if source.backend.Type == tfcli.Cloud {
		old, workspace, err := stateaddr.Reach(source.Address.Reference(), b.Checkout)
		if err != nil {
			return Remote{}, Snapshot{}, err
		}
		source.backend = inheritAccess(old, source.backend)
		source.workspace = workspace
	}
	remote, err := b.initElsewhere(ctx, source, line)
	if err != nil {
		return remote, Snapshot{}, err
	}
	state, err := remote.Read(ctx)
	if err == nil || b.t.Tool != provider.OpenTofu {
		return remote, state, err
	}
	if err := b.copyConfiguration(remote.runner, modules); err != nil { // for its encryption block
		return remote, state, err
	}
	state, err = remote.Read(ctx)
	return remote, state, err
}

func (b *Binding) initElsewhere(ctx context.Context, source Source, line tfcli.CommandLine) (_ Remote, err error) {
	r := *b.runner
	if r.Dir, err = os.MkdirTemp(b.t.Scratch, "source-"); err != nil {
		return Remote{}, err
	}
	r.DataDir = filepath.Join(r.Dir, stage.DataFolder)
	r.Environ = r.Environ.Without("TF_WORKSPACE=")
	remote := NewRemote(&r, source.workspace, line)
	name, text, err := tfcli.FormatOverride(source.backend, b.t.Tool)
	if err != nil {
		return remote, err
	}
	if err := fsutil.Save(filepath.Join(r.Dir, config.GeneratedPrefix+name), text); err != nil {
		return remote, err
	}
	if err := remote.selectWorkspace(source.workspace); err != nil {
		return remote, err
	}
	// When the backend is ready, this may yet fail for a missing workspace, an encrypted state or the state's providers.
	flags := append(fromConfig(line, b.t.Caller), tfcli.Option("plugin-dir", b.t.Store.EmptyMirror()), tfcli.Option("input", "false"))
	errInit := remote.run(ctx, tfcli.Command("init").With(flags...))
	record := tfcli.ReadRecord(filepath.Join(r.DataDir, tfcli.RecordFile))
	if !record.Found {
		return remote, errors.Join(errInit, errors.New("give the settings that the old backend lacks with -from-config=NAME=VALUE"))
	}
	reached := b.source(source.Origin, record.Backend, source.workspace).Address
	isAstray := source.Origin == Named && record.Type != tfcli.Local && reached.IsKnown()
	if isAstray && !strings.EqualFold(reached.Location, source.Address.Location) {
		return remote, fmt.Errorf("its settings lead to %s instead. Correct them with -from-config=NAME=VALUE", reached)
	}
	return remote, nil
}

// copyConfiguration puts the root module into a runner's directory, where an override file replaces its backend.
func (b *Binding) copyConfiguration(r *runner.Runner, modules []config.Record) error {
	entries, err := os.ReadDir(b.Dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		name := entry.Name()
		if !config.IsConfiguration(name, b.t.Tool) || strings.HasPrefix(name, config.GeneratedPrefix) {
			continue
		}
		if err := fsutil.CopyFile(filepath.Join(b.Dir, name), filepath.Join(r.Dir, name), 0o600); err != nil {
			return err
		}
	}
	modules = slices.Clone(modules)
	for i := range modules {
		modules[i].Dir = fsutil.Absolute(b.Dir, modules[i].Dir)
	}
	return fsutil.Save(filepath.Join(r.DataDir, stage.ModulesFile), string(stage.FormatRecords(modules)))
}

package migration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/runner"
)

// Open initializes the backend of a source in a temporary directory, and reads its state. modules are those of the configuration.
func Open(
	ctx context.Context, b *backend.Binding, source Source, line tfcli.CommandLine, modules []config.ModuleEntry,
) (Remote, Snapshot, error) {
	if source.backend.Type == tfcli.Cloud {
		old, workspace, err := stateaddr.Reach(source.Address.Reference(), b.Checkout)
		if err != nil {
			return Remote{}, Snapshot{}, err
		}
		source.backend = inheritAccess(old, source.backend)
		source.workspace = workspace
	}
	remote, err := initElsewhere(ctx, b, source, line)
	if err != nil {
		return remote, Snapshot{}, err
	}
	state, err := remote.Read(ctx)
	if err == nil || b.Target.Tool != provider.OpenTofu {
		return remote, state, err
	}
	if err := copyConfiguration(b, remote.runner, modules); err != nil { // for its encryption block
		return remote, state, err
	}
	state, err = remote.Read(ctx)
	return remote, state, err
}

func initElsewhere(ctx context.Context, b *backend.Binding, source Source, line tfcli.CommandLine) (_ Remote, err error) {
	r := *b.Runner
	if r.Dir, err = os.MkdirTemp(b.Target.Scratch, "source-"); err != nil {
		return Remote{}, err
	}
	r.DataDir = filepath.Join(r.Dir, stage.DataFolder)
	r.Environ = r.Environ.Without("TF_WORKSPACE=")
	remote := NewRemote(&r, source.workspace, line)
	name, text, err := tfcli.FormatOverride(source.backend, b.Target.Tool)
	if err != nil {
		return remote, err
	}
	if err := fsutil.Save(filepath.Join(r.Dir, filekind.GeneratedPrefix+name), text); err != nil {
		return remote, err
	}
	if err := remote.selectWorkspace(source.workspace); err != nil {
		return remote, err
	}
	// When the backend is ready, this may yet fail for a missing workspace, an encrypted state or the state's providers.
	flags := append(fromConfig(line, b.Target.Caller), tfcli.Option("plugin-dir", b.Target.Store.EmptyMirror()), tfcli.Option("input", "false"))
	errInit := remote.run(ctx, tfcli.Command("init").With(flags...))
	record := tfcli.ReadInitializedBackend(filepath.Join(r.DataDir, tfcli.RecordFile))
	if !record.Found {
		return remote, errors.Join(errInit, errors.New("give the settings that the old backend lacks with -from-config=NAME=VALUE"))
	}
	reached := NewSource(b, source.Origin, record.Backend, source.workspace).Address
	isAstray := source.Origin == Named && record.Type != tfcli.Local && reached.IsKnown()
	if isAstray && !strings.EqualFold(reached.Location, source.Address.Location) {
		return remote, fmt.Errorf("its settings lead to %s instead. Correct them with -from-config=NAME=VALUE", reached)
	}
	return remote, nil
}

// copyConfiguration puts the root module into a runner's directory, where an override file replaces its backend.
func copyConfiguration(b *backend.Binding, r *runner.Runner, modules []config.ModuleEntry) error {
	entries, err := os.ReadDir(b.Dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		name := entry.Name()
		if !filekind.IsConfiguration(name, b.Target.Tool) || strings.HasPrefix(name, filekind.GeneratedPrefix) {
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

// fromConfig returns -from-config as flags for the init of the old backend.
func fromConfig(line tfcli.CommandLine, caller string) []tfcli.Flag {
	flags := slices.Clone(line.Only(fromConfigFlag))
	for i, f := range flags {
		if isFile := !strings.Contains(f.Value, "="); isFile {
			f.Value = fsutil.Absolute(caller, f.Value)
		}
		flags[i] = tfcli.Option("backend-config", f.Value)
	}
	return flags
}

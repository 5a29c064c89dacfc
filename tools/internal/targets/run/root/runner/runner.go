// Package runner builds the terraform processes of a run, with their variables and environment.
package runner

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"time"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/root/install"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Runner starts terraform in a prepared working directory.
type Runner struct {
	Target       *target.Root
	Dir, DataDir string
	Environ      process.Env
	Variables    Variables
	Providers    *install.Providers
	// Grace is how long a command may go on after its context is canceled. With zero it is killed at once.
	Grace time.Duration
}

// Command prepares a process. It must not need to start the unused providers.
func (r *Runner) Command(ctx context.Context, line tfcli.CommandLine, unused ...provider.Address) *exec.Cmd {
	cmd := exec.CommandContext(ctx, r.Target.Program, line.WithDefaults(r.Variables.flags(line, r.Target.Tool)...).Args()...)
	cmd.Dir = r.Dir
	if r.Grace > 0 {
		cmd.Cancel = nil
		cmd.WaitDelay = r.Grace
	}
	env := r.Environ.Without("TF_CLI_ARGS", "TF_PLUGIN_CACHE_DIR=").ForPlugins().With(target.UserDataVariable, r.Target.UserDataDir())
	env = env.With(target.ParentsVariable, env.Get(target.ParentsVariable)+digest.Of(r.Dir))
	env = append(env, "PWD="+r.Target.Spell(r.Dir), "TF_DATA_DIR="+r.DataDir, "TF_IN_AUTOMATION=1")
	if absent := slices.Concat(r.Providers.Absent(line.Command), unused); len(absent) > 0 {
		env = env.With(tfcli.ReattachVariable, tfcli.WithPlaceholders(env.Get(tfcli.ReattachVariable), absent))
	}
	switch t := r.Target; {
	case len(t.BuiltData) > 0, len(t.Executables) > 0 && t.SharesRunfiles():
		env = append(env, t.Launcher.RunfilesEnv()...)
	case len(t.Executables) > 0: // each must look beside itself, and libraries prefer these variables
		env = env.Without("RUNFILES_", "JAVA_RUNFILES=")
	}
	cmd.Env = env
	return cmd
}

// Query runs a command that needs only the backend, and returns its standard output.
func (r *Runner) Query(ctx context.Context, command string, flags ...tfcli.Flag) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := r.Command(ctx, tfcli.Command(command).With(flags...).With(tfcli.Switch("no-color")), r.Providers.Locked()...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w\n%s", r.Target.Tool, command, err, &stderr)
	}
	return out, nil
}

// IsRelease reports whether the tool says that it has a version.
func (r *Runner) IsRelease(ctx context.Context, version string) bool {
	cmd := r.Command(ctx, tfcli.Command("version").With(tfcli.Switch("json")))
	cmd.Env = append(cmd.Env, "CHECKPOINT_DISABLE=1")
	var answer struct {
		Version string `json:"terraform_version"`
	}
	out, err := cmd.Output()
	return err == nil && json.Unmarshal(out, &answer) == nil && version != "" && answer.Version == version
}

// PullState reads the state of the selected workspace from the backend.
func (r *Runner) PullState(ctx context.Context) (state tfcli.State, err error) {
	out, err := r.Query(ctx, "state pull")
	if err != nil {
		return state, err
	}
	if err := tfcli.DecodeOutput(out, &state); !errors.Is(err, tfcli.ErrNoJSON) {
		return state, err
	}
	return state, nil
}

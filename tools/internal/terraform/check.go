package terraform

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/process"
	"rules_tf_mirror/tools/internal/stage"
)

// moduleTest is a test of a module with its providers, in a private copy and without a network.
type moduleTest struct {
	*session
	dir     string   // of the module
	environ []string // of terraform
}

// newModuleTest copies the staged module and installs its providers.
func (s *session) newModuleTest(ctx context.Context) (*moduleTest, error) {
	staged, err := s.target.Runfile(s.Stage)
	if err != nil {
		return nil, err
	}
	dir, err := stage.Copy(staged, s.Module, filepath.Join(s.home, stage.Sources))
	if err != nil {
		return nil, err
	}
	t := &moduleTest{s, dir, append(s.environment(), "PWD="+dir)}
	args := []string{"init", "-no-color", "-backend=false", "-input=false", "-lockfile=readonly"}
	if _, err := os.Stat(filepath.Join(staged, stage.Providers)); err == nil { // some modules have none
		args = append(args, "-plugin-dir="+filepath.Join(staged, stage.Providers))
	}
	var out bytes.Buffer
	if err := t.run(ctx, &out, args...); err != nil {
		return nil, fmt.Errorf("%s init failed: %w\n%s%s", s.Tool, err, out.Bytes(), stage.Hint(out.Bytes()))
	}
	return t, nil
}

// environment returns an environment in which nothing of the user's machine counts. Under `bazel test` the TF_*
// variables are those of --test_env and env, so they stay. Under `bazel run` they are the shell's.
func (s *session) environment() []string {
	environ := process.Environ("TF_DATA_DIR=", "TF_PLUGIN_CACHE_DIR=", "TERRAFORM_CONFIG=")
	if os.Getenv("BUILD_WORKSPACE_DIRECTORY") != "" {
		environ = slices.DeleteFunc(environ, func(variable string) bool {
			name, _, _ := strings.Cut(variable, "=")
			return strings.HasPrefix(name, "TF_") && !strings.HasPrefix(name, "TF_LOG") && !slices.Contains(s.Env, name)
		})
	}
	defaults := []string{"TF_CLI_CONFIG_FILE=" + os.DevNull, "TF_IN_AUTOMATION=1", "TF_INPUT=0", "CHECKPOINT_DISABLE=1"}
	return slices.Concat(defaults, environ, []string{"HOME=" + s.home})
}

// run runs terraform in the module's directory.
func (t *moduleTest) run(ctx context.Context, out io.Writer, args ...string) error {
	cmd := exec.CommandContext(ctx, t.Program, args...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = t.dir, t.environ, out, out
	return cmd.Run()
}

// show runs terraform, prints its output, and returns that too. An interrupted test gets to destroy what it has created.
func (t *moduleTest) show(args ...string) (out []byte, code int, err error) {
	var copied bytes.Buffer
	cmd := exec.Command(t.Program, args...)
	cmd.Dir, cmd.Env, cmd.Stdout = t.dir, t.environ, io.MultiWriter(t.Stdout, &copied)
	cmd.Stderr = cmd.Stdout
	t.Foreground(true) // Bazel signals the whole process group
	defer t.Foreground(false)
	if code, err = process.ExitCode(cmd.Run()); code != 0 && !slices.Contains(args, "-json") {
		fmt.Fprint(t.Stdout, stage.Hint(copied.Bytes()))
	}
	return copied.Bytes(), code, err
}

func (s *session) validate(ctx context.Context) (int, error) {
	t, err := s.newModuleTest(ctx)
	if err != nil {
		return 0, err
	}
	_, code, err := t.show(append([]string{"validate", "-no-color"}, s.arguments...)...)
	return code, err
}

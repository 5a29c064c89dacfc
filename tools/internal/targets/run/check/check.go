package check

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
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan/schemacache"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// moduleTest is a test of a module with its providers, in a private copy and without a network.
type moduleTest struct {
	*session
	dir     string   // of the module
	environ []string // of terraform
}

// runStaged copies the staged module, installs its providers and runs a command as show does.
func (s *session) runStaged(ctx context.Context, args []string) (out []byte, code int, err error) {
	staged, err := s.target.Runfile(s.Stage)
	if err != nil {
		return nil, 0, err
	}
	sources, plugins := filepath.Join(s.home, staging.Sources), filepath.Join(staged, staging.Providers)
	dir, err := staging.Copy(staged, s.Module, sources)
	if err != nil {
		return nil, 0, err
	}
	environ := append(s.environment(), "PWD="+dir)
	initFlags, err := s.prepareLoading(dir, environ, args)
	if err != nil {
		return nil, 0, err
	}
	cache := schemacache.Start(ctx, schemacache.Options{
		Args: args, Environ: environ, Dir: dir, Sources: sources, PluginDir: plugins,
		Schemas: filepath.Join(staged, staging.Schemas), Scratch: s.home, Log: s.Stderr, Inert: metadataOff,
	})
	defer cache.Close()
	t := &moduleTest{s, dir, cache.Environ()}
	if err := t.init(ctx, plugins, initFlags); err != nil {
		return nil, 0, err
	}
	out, code, err = t.show(args...)
	return out, code, errors.Join(err, t.keepLeftState())
}

// keepLeftState saves the state of real resources that tofu could not destroy. tofu succeeds then, and Bazel would not show its log.
func (t *moduleTest) keepLeftState() error {
	const name = "errored_test.tfstate"
	if !t.RequiresNetwork || !fsutil.Exists(filepath.Join(t.dir, name)) {
		return nil
	}
	err := fsutil.CopyFile(filepath.Join(t.dir, name), filepath.Join(os.Getenv("TEST_UNDECLARED_OUTPUTS_DIR"), name), 0o600)
	return errors.Join(fmt.Errorf("the test has left resources. Until it runs again, %s is in test.outputs, beside its log", name), err)
}

func (t *moduleTest) init(ctx context.Context, plugins string, flags []string) error {
	args := append([]string{"init", "-no-color", "-backend=false", "-input=false", "-lockfile=readonly"}, flags...)
	if _, err := os.Stat(plugins); err == nil { // some modules have none
		args = append(args, "-plugin-dir="+plugins)
	}
	var out bytes.Buffer
	// tofu would add its own registry's entry for a provider of registry.terraform.io/hashicorp, which nothing needs.
	if err := t.run(ctx, &out, args...); err != nil && !tfcli.Log(out.String()).OnlyLockDiffers() {
		if err := stage.CheckPlatform(ctx, t.Tool, t.Program, t.dir, plugins); err != nil {
			return err
		}
		return fmt.Errorf("%s init failed: %w\n%s%s", t.Tool, err, out.Bytes(), staging.Hint(out.Bytes()))
	}
	return nil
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
	if !s.RequiresNetwork {
		environ = withoutCloudRole(environ, s.Env)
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
		fmt.Fprint(t.Stdout, staging.Hint(copied.Bytes()))
	}
	return copied.Bytes(), code, err
}

func (s *session) validate(ctx context.Context) (int, error) {
	_, code, err := s.runStaged(ctx, append([]string{"validate", "-no-color"}, s.arguments...))
	return code, err
}

package check

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/staging"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

// custom runs a tf_check in a private copy of the staged module. It leaves init to the checks that want it.
func (s *session) custom(context.Context) (int, error) {
	staged, err := s.target.Runfile(s.Stage)
	if err != nil {
		return 0, err
	}
	dir, err := staging.Copy(staged, s.Module, filepath.Join(s.home, staging.Sources))
	if err != nil {
		return 0, err
	}
	cliConfig, err := s.writeOfflineConfig(filepath.Join(staged, staging.Providers))
	if err != nil {
		return 0, err
	}
	environ := process.Env(s.environment()).With("TF_CLI_CONFIG_FILE", cliConfig).With("TF_MODULE_DIR", dir)
	if !s.Check.NeedsProviders { // its files are unchanged, so they have the real backend
		environ = environ.With("TF_CLI_ARGS_init", "-backend=false "+environ.Get("TF_CLI_ARGS_init"))
	}
	cmd, err := s.Check.Command(usercheck.Site{
		Launcher: s.target, Dir: dir, Environ: environ, Program: s.Program, Scratch: s.home,
	}, s.arguments...)
	if err != nil {
		return 0, err
	}
	cmd.Stdout = s.Stdout
	cmd.Stderr = s.Stderr
	s.Foreground(true) // Bazel signals the whole process group, and an interrupted check gets to clean up
	defer s.Foreground(false)
	code, err := process.ExitCode(cmd.Run())
	if err != nil {
		return 0, fmt.Errorf("cannot start the check %s: %w", s.Check.Name, err)
	}
	return code, nil
}

// writeOfflineConfig returns a CLI configuration with which init, in any directory, installs providers from one mirror alone.
func (s *session) writeOfflineConfig(mirror string) (string, error) {
	if _, err := os.Stat(mirror); err != nil { // the module has no providers
		mirror = filepath.Join(s.home, staging.Providers)
		if err := os.Mkdir(mirror, 0o755); err != nil {
			return "", err
		}
	}
	text := hclwrite.NewEmptyFile()
	installation := text.Body().AppendNewBlock("provider_installation", nil).Body()
	installation.AppendNewBlock("filesystem_mirror", nil).Body().SetAttributeValue("path", cty.StringVal(mirror))
	file := filepath.Join(s.home, "offline.tfrc")
	return file, os.WriteFile(file, text.Bytes(), 0o644)
}

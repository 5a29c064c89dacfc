package check

import (
	"cmp"
	"context"
	"os/exec"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/run/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// linkFiles links the files of a check into a new folder. root stands for the workspace, and module is the path from
// there.
func (s *session) linkFiles() (root, module string, err error) {
	src := filepath.Join(s.home, stage.Sources)
	for _, name := range s.Files {
		path, err := s.target.Runfile(name)
		if err == nil {
			err = fsutil.Link(path, filepath.Join(src, filepath.FromSlash(name)))
		}
		if err != nil {
			return "", "", err
		}
	}
	repository, module, _ := strings.Cut(s.Module, "/")
	return filepath.Join(src, repository), cmp.Or(module, "."), nil
}

// lint runs tflint on a module. Paths in its messages are those of the workspace.
func (s *session) lint(ctx context.Context) (int, error) {
	root, module, err := s.linkFiles()
	if err != nil {
		return 0, err
	}
	config, rulesets := s.tflintSettings()
	args := append([]string{config, "--chdir=" + module, "--format=compact"}, s.arguments...)
	cmd := exec.CommandContext(ctx, s.Program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = root, s.Stdout, s.Stderr
	cmd.Env = append(s.environment(), rulesets)
	return process.ExitCode(cmd.Run())
}

// tflint runs tflint for people, where they stand.
func (s *session) tflint() (int, error) {
	config, rulesets := s.tflintSettings()
	return s.runInTerminal(append([]string{config}, s.arguments...), rulesets)
}

// tflintSettings returns an argument and a variable. They name the configuration and the rulesets, which are beside the
// program as tflint wants them (R-TOOL-26).
func (s *session) tflintSettings() (config, rulesets string) {
	dir := filepath.Dir(s.Program)
	return "--config=" + filepath.Join(dir, "tflint.hcl"), "TFLINT_PLUGIN_DIR=" + dir
}

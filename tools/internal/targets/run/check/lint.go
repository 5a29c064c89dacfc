package check

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"path"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// linkFiles links the files of a check into a new folder. root stands for the workspace, and module is the path from
// there.
func (s *session) linkFiles() (root, module string, err error) {
	src := filepath.Join(s.home, staging.Sources)
	for _, name := range s.Files {
		file, err := s.target.Runfile(name)
		if err == nil {
			err = fsutil.Link(file, filepath.Join(src, filepath.FromSlash(name)))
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
	dir := filepath.Join(root, module)
	if err := s.installRemoteModules(dir); err != nil {
		return 0, err
	}
	own := ownLintConfig(dir)
	if own != "" {
		if err := s.checkRulesets(own, path.Join(module, filepath.Base(own))); err != nil {
			return 0, err
		}
	}
	config, rulesets := s.tflintSettings(own)
	args := append([]string{config, "--chdir=" + module, "--format=compact"}, s.arguments...)
	cmd := exec.CommandContext(ctx, s.Program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = root, s.Stdout, s.Stderr
	cmd.Env = append(s.environment(), rulesets)
	return process.ExitCode(cmd.Run())
}

// installRemoteModules only warns of a module that cannot be staged: unless call_module_type is "all", tflint needs no remote module.
func (s *session) installRemoteModules(dir string) error {
	if s.Stage == "" {
		return nil
	}
	staged, err := s.target.Runfile(s.Stage)
	if err != nil {
		return err
	}
	if problem := staging.ReadProblem(staged); problem != nil {
		fmt.Fprintf(s.Stderr, "Warning: tflint gets no remote modules: %v\n", problem)
		return nil
	}
	return staging.InstallModules(staged, dir)
}

// tflint runs tflint for people, where they stand.
func (s *session) tflint() (code int, err error) {
	var own string
	if dir := lintedDirectory(s.arguments); dir != "" {
		if dir, err = filepath.Abs(dir); err != nil {
			return 0, err
		}
		own = ownLintConfig(dir)
	}
	config, rulesets := s.tflintSettings(own)
	return s.runInTerminal(append([]string{config}, s.arguments...), rulesets)
}

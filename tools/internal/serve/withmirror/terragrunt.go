package withmirror

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/tgcache"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// Terragrunt is the name of the shim, which fills Terragrunt's cache, and then becomes the user's own Terragrunt.
const Terragrunt = "terragrunt"

// IsTerragrunt reports whether a command has that file name.
func IsTerragrunt(command string) bool {
	return strings.TrimSuffix(filepath.Base(command), ".exe") == Terragrunt
}

// installShim returns the shim's path, which is empty unless units are served, or --locked has to refuse Terragrunt.
func installShim(s wrapper.Settings) (string, error) {
	if !s.ServesUnits && !s.OnlyLocked {
		return "", nil
	}
	name := Terragrunt
	if strings.HasSuffix(s.Program, ".exe") {
		name += ".exe"
	}
	return onpath.Program{Name: name, Params: map[string]wrapper.Settings{"wrapper": s}, Advice: s.HowToRenew()}.Install()
}

// FindTerragrunt returns the user's own Terragrunt, and an environment without any shim on PATH. A version manager that falls back to
// the next Terragrunt there would otherwise start the shim again.
func FindTerragrunt(command string, environ process.Env) (string, process.Env, error) {
	isShim := func(program string) bool { return onpath.IsOurs(filepath.Dir(program)) }
	var dirs, programs []string
	for _, dir := range filepath.SplitList(environ.Get("PATH")) {
		program, err := exec.LookPath(filepath.Clean(dir) + string(filepath.Separator) + Terragrunt)
		if err == nil && isShim(program) {
			continue
		}
		dirs = append(dirs, dir)
		if err == nil && !isShim(fsutil.RealPath(program)) {
			programs = append(programs, program)
		}
	}
	if isPath := command != filepath.Base(command); isPath && !isShim(command) {
		programs = slices.Insert(programs, 0, command)
	}
	if len(programs) == 0 {
		return "", nil, fmt.Errorf("%s: %w. with_mirror does not supply Terragrunt; install it", Terragrunt, exec.ErrNotFound)
	}
	program, err := exec.LookPath(programs[0])
	return program, environ.With("PATH", strings.Join(dirs, string(os.PathListSeparator))), err
}

// FillUnits gives the units that Terragrunt's arguments need their locked sources, and returns Terragrunt's environment.
func FillUnits(
	ctx context.Context, s wrapper.Settings, program string, args []string, environ process.Env, log io.Writer,
) (process.Env, error) {
	dir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	command, usesSources := tgcache.ParseCommand(args, dir, environ.Get)
	environ = environ.With(wrapper.TerragruntDir, command.WorkingDir).With(wrapper.TerragruntUse, string(command.Use))
	if !usesSources {
		return environ, nil
	}
	if !s.ServesUnits {
		return nil, wrapper.ErrUnitsNotServed
	}
	checkout := s.Locate(fsutil.RealPath(command.WorkingDir), dir).Checkout
	s, stale := s.In(checkout, func(holder string) bool { return command.Runs(filepath.Join(checkout, holder)) })
	if stale != nil && command.Use == tfcli.UsesConfiguration { // the wrapper would stop it too, but only after a download
		return nil, stale
	}
	command.GenerateStacks(ctx, program, environ)
	return environ, s.UnitCache(ctx, checkout, stale, log).Fill(ctx, command)
}

// Settings returns those of the wrapper and the shim.
func (m Mirror) Settings() wrapper.Settings { return m.settings }

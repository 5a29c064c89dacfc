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

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/serve/tgcache"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// Terragrunt is the name of the shim, which fills Terragrunt's cache, and then becomes the locked Terragrunt or the user's own.
const Terragrunt = fact.Terragrunt

// IsTerragrunt reports whether a command has that file name.
func IsTerragrunt(command string) bool {
	return strings.TrimSuffix(filepath.Base(command), ".exe") == Terragrunt
}

// HasShim reports whether Terragrunt is locked, or its units are served, or --locked has to refuse it.
func HasShim(s wrapper.Settings) bool {
	_, isLocked := lockedTerragrunt(s)
	return isLocked || s.ServesUnits || s.OnlyLocked
}

func lockedTerragrunt(s wrapper.Settings) (stage.Program, bool) {
	i := slices.IndexFunc(s.Programs, func(p stage.Program) bool { return p.Name == Terragrunt })
	if i < 0 {
		return stage.Program{}, false
	}
	return s.Programs[i], true
}

// installShim returns the shim's path, which is empty unless HasShim.
func installShim(s wrapper.Settings) (string, error) {
	if !HasShim(s) {
		return "", nil
	}
	name := Terragrunt
	if strings.HasSuffix(s.Program, ".exe") {
		name += ".exe"
	}
	shim := onpath.Program{Name: name, Params: map[string]wrapper.Settings{"wrapper": s}, Advice: s.HowToRenew()}
	if locked, _ := lockedTerragrunt(s); locked.Path != "" && s.Fetcher() == nil {
		shim.Needs = []string{locked.Path}
	}
	return shim.Install()
}

// FetchTerragrunt returns the locked Terragrunt, or "" if none is locked or the command is the path of another. The shim stays on its
// PATH, so that a hook gets the same version.
func FetchTerragrunt(ctx context.Context, s wrapper.Settings, command string, log io.Writer) (string, error) {
	locked, isLocked := lockedTerragrunt(s)
	if !isLocked || isOtherProgram(command) {
		return "", nil
	}
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	if s.OnDemand != nil { // a stale shell starts no Bazel
		s, _ = s.In(s.Locate(fsutil.RealPath(dir), dir).Checkout, func(string) bool { return false })
	}
	return locked.Path, s.FetchProgram(ctx, locked, log)
}

func isShim(program string) bool { return onpath.IsOurs(filepath.Dir(program)) }

func isOtherProgram(command string) bool {
	return command != filepath.Base(command) && !isShim(command)
}

// FindTerragrunt returns the user's own Terragrunt, and an environment without any shim on PATH. A version manager that falls back to
// the next Terragrunt there would otherwise start the shim again.
func FindTerragrunt(command string, environ process.Env) (string, process.Env, error) {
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
	if isOtherProgram(command) {
		programs = slices.Insert(programs, 0, command)
	}
	if len(programs) == 0 {
		return "", nil, fmt.Errorf("%s: %w. Set terragrunt_version of tf.download and lock, or install it", Terragrunt, exec.ErrNotFound)
	}
	program, err := exec.LookPath(programs[0])
	return program, environ.With("PATH", strings.Join(dirs, string(os.PathListSeparator))), err
}

// FillUnits gives the units that Terragrunt's arguments need their locked sources, and returns Terragrunt's environment.
func FillUnits(
	ctx context.Context, s wrapper.Settings, program string, args []string, environ process.Env, log io.Writer,
) (process.Env, error) {
	if !s.ServesUnits && !s.OnlyLocked {
		return environ, nil
	}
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

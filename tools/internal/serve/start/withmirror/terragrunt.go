package withmirror

import (
	"context"
	"os"
	"sync"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// Terragrunt is the name of the shim, which fills Terragrunt's cache, and then becomes the locked Terragrunt or the user's own.
const Terragrunt = fact.Terragrunt

// IsTerragrunt reports whether the file name of command is terragrunt or terragrunt.exe.
func IsTerragrunt(command string) bool { return programName(command) == Terragrunt }

// FillUnits copies the locked sources into Terragrunt's cache for the units that args select, after generating their stacks. It returns the
// arguments and the environment with which to start Terragrunt; the environment describes Terragrunt's command to the wrapper. In a stale
// shell, it fails for a command that uses the configuration.
func FillUnits(
	ctx context.Context, s wrapper.Settings, program string, args []string, environ process.Env, terminal process.Terminal,
) ([]string, process.Env, error) {
	for _, v := range noTerragruntCaches { // a program between with_mirror and the shim may have set them again
		environ = environ.With(v.name, v.value)
	}
	isCompletion := environ.Get("COMP_LINE") != "" // Terragrunt only prints words, and a changed copy would no longer protect a saved plan
	if isCompletion {
		return args, environ, nil
	}
	dir, err := os.Getwd()
	if err != nil {
		return nil, nil, err
	}
	command, usesSources := tgcache.ParseCommand(args, dir, environ.Get)
	command.NeedsMirror = s.MayLackSources
	environ = environ.With(wrapper.TerragruntDir, command.WorkingDir).With(wrapper.TerragruntUse, string(command.Use))
	environ = environ.With(wrapper.TerragruntCommand, command.Name)
	environ = environ.With(wrapper.TerragruntToolFlag, tgcache.ToolFlag(args)).With(wrapper.TerragruntConfig, command.ConfigFile)
	if !usesSources && !command.Generates() {
		return args, environ, nil
	}
	checkout := s.Locate(fsutil.RealPath(command.WorkingDir), dir).Checkout
	s, stale := s.In(checkout)
	if stale != nil && command.Use == tfcli.UsesConfiguration { // the wrapper would stop it too, but only after a download
		return nil, nil, stale
	}
	cache := s.UnitCache(ctx, checkout, s.RecordsIn(ctx, checkout), stale, terminal.Stderr)
	cache.Local = cache.LocalDir(command.WorkingDir)
	environ = environ.With(wrapper.TerragruntLocal, cache.Local)
	isGenerated, err := cache.GenerateStacks(ctx, command, terminal, program, environ)
	if isGenerated {
		args = tgcache.WithoutGeneration(args)
	}
	if err != nil || !usesSources || terminal.Stops.ExitCode() != 0 { // after a signal, Terragrunt will not start
		return args, environ, err
	}
	cache.UsesStore = command.UsesStore(ctx, program, environ)
	cache.MergesAutoinclude = sync.OnceValue(func() bool { return command.MergesAutoinclude(ctx, program, environ) })
	return args, environ, cache.Fill(ctx, command)
}

// Settings returns the settings with which the wrapper and the shims were installed.
func (m Mirror) Settings() wrapper.Settings { return m.settings }

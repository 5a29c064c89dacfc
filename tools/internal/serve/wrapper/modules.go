package wrapper

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/served"
	"rules_tf_mirror/tools/internal/serve/stage"
)

// withModules installs the locked remote modules for init or get, and returns the command that leaves them in place.
func (c command) withModules(ctx context.Context) (command, error) {
	if !c.ServesModules {
		return c, nil
	}
	modules := served.Modules{Tool: c.Tool, Workspace: c.Workspace, Mirror: c.Mirror}
	if c.OnDemand != nil {
		modules.Fetch = func(m stage.RemoteModule) (stage.RemoteModule, error) {
			return c.OnDemand.Module(ctx, m, c.terminal.Stderr)
		}
	}
	result, err := modules.Install(served.Command{
		Dir: c.dir, DataDir: c.environ.Get("TF_DATA_DIR"), Line: c.line, Inputs: c.options().Inputs,
	})
	if err != nil {
		return c, err
	}
	for _, warning := range result.Warnings {
		c.warn("%s", warning)
	}
	return c.withFlags(result.Flags...), nil
}

// withFlags adds flags that win over the user's.
func (c command) withFlags(flags ...tfcli.Flag) command {
	c.args = slices.Concat(c.args, tfcli.CommandLine{Flags: flags}.Args())
	c.line = c.line.With(flags...)
	return c
}

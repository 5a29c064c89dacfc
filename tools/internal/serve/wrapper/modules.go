package wrapper

import (
	"context"

	"rules_tf_mirror/tools/internal/serve/locate"
	"rules_tf_mirror/tools/internal/serve/served"
	"rules_tf_mirror/tools/internal/serve/stage"
)

// withModules installs the locked remote modules for init or get, and returns the command that leaves them in place.
func withModules(ctx context.Context, c command, place locate.Place) (command, error) {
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
		Dir: place.Dir, DataDir: c.environ.Get("TF_DATA_DIR"), Line: c.line, Inputs: c.options().Inputs,
	})
	if err != nil {
		return c, err
	}
	for _, warning := range result.Warnings {
		c.warn("%s", warning)
	}
	return c.withFlags(result.Flags...), nil
}

func runGet(ctx context.Context, c command, place locate.Place) (int, error) {
	c, err := withModules(ctx, c, place)
	if err != nil {
		return 0, err
	}
	return c.stepAside(ctx, nil)
}

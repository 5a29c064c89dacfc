package wrapper

import (
	"context"

	"rules_tf_mirror/tools/internal/serve/served"
)

// withModules installs the locked remote modules for init or get, and returns the command that leaves them in place.
func withModules(ctx context.Context, c command, dir directory) (command, error) {
	if !c.ServesModules {
		return c, nil
	}
	if c.line.Enabled("upgrade") || c.line.Enabled("update") {
		c.progress("The lock decides the versions. To upgrade them, run: bazel run //:providers_lock -- --upgrade")
	}
	result, err := dir.locked.Install(ctx, forModules(c))
	report(c, result)
	return c.withFlags(result.Flags...), err
}

func runGet(ctx context.Context, c command, dir directory) (int, error) {
	c, err := withModules(ctx, c, dir)
	if err != nil {
		return 0, err
	}
	return c.stepAside(ctx, nil)
}

// refreshModules replaces the copies that are not of the locked modules.
func refreshModules(ctx context.Context, c command, dir directory) (directory, error) {
	watch := dir.locked.Watch(c.environ.Get("TF_DATA_DIR"))
	watched := c.options()
	watched.Install = watch.Installed
	dir = dir.withConfigRead(watched)
	if records := dir.config().Records; !watch.IsOutdated(records) {
		return dir, nil
	}
	result, err := dir.locked.Refresh(ctx, forModules(c))
	report(c, result)
	return dir.withConfigRead(c.options()), err
}

func forModules(c command) served.Command {
	return served.Command{DataDir: c.environ.Get("TF_DATA_DIR"), Line: c.line, Inputs: c.options().Inputs}
}

func report(c command, result served.Result) {
	for _, change := range result.Changes {
		c.say("%s", change)
	}
	for _, warning := range result.Warnings {
		c.warn("%s", warning)
	}
}

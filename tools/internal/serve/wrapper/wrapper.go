// Package wrapper is the terraform or tofu that with_mirror puts on PATH. It sees one command in one directory, prepares what
// the real tool would otherwise download or hash, and gets out of the way. It takes four steps:
//
//  1. Locate the checkout, and the directory or unit (package locate). Read its files (directory.go).
//  2. Select a version of each provider (select.go, which asks package selection).
//  3. Refresh the modules, the packages, the links and the lock file (modules.go, fetch.go, lock.go).
//  4. Run the tool (init.go, plan.go, hide.go).
//
// Three rules hold:
//
//  1. The real tool can take over at any point. Links, .terraform.lock.hcl, modules.json and plan files are those that it would
//     have left.
//  2. No check is lost. The tool skips its checks for a provider in TF_REATTACH_PROVIDERS, so the wrapper makes them. If one
//     fails, the wrapper steps aside, and the tool prints its own error.
//  3. Standard output, the exit code, standard input and signals are the tool's. Only init may word its progress differently.
package wrapper

import (
	"context"

	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/serve/locate"
	"rules_tf_mirror/tools/internal/support/process"
)

// Run runs one command of the tool, and returns its exit code unless the tool replaces this process.
func Run(ctx context.Context, s Settings, args []string, environ process.Env, terminal process.Terminal) (int, error) {
	c := command{Settings: s, terminal: terminal, args: args, environ: environ}
	if !c.parse() {
		return c.becomeTool()
	}
	place := locate.Find(c.dir, s.Workspace, callerDir(environ))
	if err := checkUnitSource(ctx, c, place); err != nil {
		return 0, err
	}
	switch c.line.Command {
	case "init":
		return runInit(ctx, c, place)
	case "get":
		return runGet(ctx, c, place)
	case "fmt", "version":
		return c.becomeTool()
	}
	dir := readDirectory(c, place)
	if err := restoreLinked(ctx, c, dir); ctx.Err() != nil {
		return 0, ctx.Err()
	} else if err != nil {
		c.say("%v", err) // the tool decides whether this command needs the provider
	}
	return run(ctx, c, dir)
}

// run is the last step of every command but init.
func run(ctx context.Context, c command, dir directory) (int, error) {
	switch {
	case !c.FastPlans:
	case fastplan.OnlyReads(c.line):
		return runPlan(ctx, c, dir)
	case harmlessFlags[c.line.Command] != nil:
		return runHiding(ctx, c, dir)
	}
	return c.becomeTool()
}

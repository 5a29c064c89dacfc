package cli

import (
	"context"
	"fmt"
	"os"
	"runtime"

	"github.com/spf13/cobra"

	"rules_tf_mirror/tools/internal/serve/start"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/shortcommand"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci"
	"rules_tf_mirror/tools/internal/targets/run/rollout/directories"
)

// deployCommand is tfdeploy: the steps of `tfmirror roots ci`, for directories without a target.
type deployCommand struct {
	ciCommand
	short    start.Command
	warnings fmt.Stringer // of evaluating the checkout
	source   directories.Source

	roots, ignore []string
}

// newDeployCommand returns tfdeploy for a run of its script.
func newDeployCommand(env *environment, short start.Command, warnings fmt.Stringer) *cobra.Command {
	c := &deployCommand{short: short, warnings: warnings}
	c.common, c.commonCmd = newRoots(env)
	c.common.workspace = short.Workspace
	f := c.commonCmd.Flags()
	f.StringArrayVar(&c.roots, "root", nil,
		"deploy only the directories that match `PATTERN`, such as //live/dev/... A leading hyphen excludes them (repeatable)")
	f.StringArrayVar(&c.ignore, "ignore", nil,
		"say that no script passes the files which match `GLOB` to Terraform, such as services/** (repeatable)")
	c.pipeline = pipeline{
		kind: ci.Directories, usage: shortcommand.Deploy, defaultName: directories.DefaultName,
		planFlags: []string{"root", "ignore"}, selection: c.selection, prepare: c.enterMirror, runRoots: c.runDirectories,
	}
	cmd := c.newCommand(shortcommand.Deploy)
	cmd.PersistentFlags().Bool("quiet", false, "print errors only")
	return cmd
}

func (c *deployCommand) selection([]string) ci.Selection {
	settings := directories.Settings(c.short.Workspace, os.Environ())
	if dir := fsutil.Relative(fsutil.Canonical(c.short.Workspace), fsutil.Canonical(".")); dir != "." && len(c.roots) > 0 {
		settings = append(settings, "in "+dir) // patterns may be relative to it
	}
	return ci.Selection{Patterns: c.roots, Ignore: c.ignore, Settings: settings}
}

// enterMirror takes the variables of `with_mirror --locked` for all programs of the run. If only Bazel can answer, this process becomes the
// script again, with the secrets that it was started with.
func (c *deployCommand) enterMirror(ctx context.Context, cmd *cobra.Command) (err error) {
	env, asMirror := c.common.env, c.short
	if c.source.Flags, err = terraformFlags(c.commonCmd); err != nil {
		return err
	}
	if c.source.Jobs = c.common.Jobs; !cmd.Flags().Changed("jobs") {
		c.source.Jobs = defaultJobs(runtime.GOMAXPROCS(0))
	} else if c.source.Jobs < 1 {
		return errNoJobs
	}
	asMirror.Command = []string{shortcommand.WithMirror}
	var settings wrapper.Settings
	if c.short.Origin == shortcommand.Built {
		settings, err = env.settingsOfTarget(ctx, asMirror)
	} else if settings, err = asMirror.WithoutBazel(ctx); err != nil {
		return env.resumeScript(c.short.Request, err, c.environ)
	}
	if err != nil {
		return err
	}
	fmt.Fprint(env.stderr, c.warnings)
	settings = asShortCommand(settings)
	settings.OnlyLocked, settings.Shell.OnlyLocked = true, true
	if settings, err = env.withLockfileCheckedFor(ctx, asMirror, settings); err != nil {
		return err
	}
	mirror, err := env.openMirror(ctx, settings, withMirrorFlags{}, nil)
	if err != nil {
		return err
	}
	environ := wrapper.WithSharedDir(mirror.variables.Apply(mirror.environ))
	c.source.Workspace, c.source.Tool, c.source.Environ = c.short.Workspace, settings.Tool, environ
	c.source.Diff = c.common.Diff
	c.source.Quiet, _ = cmd.Flags().GetBool("quiet")
	c.source.Console = c.common.console()
	if c.source.Helper, err = os.Executable(); err != nil {
		return err
	}
	return process.Env{"PATH=" + environ.Get("PATH")}.Export() // programs are looked up in that of this process
}

func (c *deployCommand) runDirectories(ctx context.Context, r ci.Request) error {
	return c.source.Run(ctx, r)
}

// serveDirectory runs the helper as the launcher of a directory, which tfdeploy has started.
func (env *environment) serveDirectory(ctx context.Context) error {
	env.foreground(true) // the step handles its signals
	if err := directories.ServeStep(ctx, env.stdin, env.stdout, env.stderr, os.Environ()); err != nil {
		return fail(codeNotRun, err)
	}
	return nil
}

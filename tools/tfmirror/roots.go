package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"

	"github.com/spf13/cobra"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/run/rollout"
	"rules_tf_mirror/tools/internal/run/rollout/graph"
)

// Exit codes of `tfmirror roots` besides codeNotRun.
const (
	codePending     = 2 // as terraform's -detailed-exitcode
	codeInterrupted = 130
)

// rootsCommand has the flags of `tfmirror roots`.
type rootsCommand struct {
	rollout.Command
	env *environment

	workspace, manifest, modules string
	buildFlags, startupFlags     []string
}

// newRootsCommand returns `tfmirror roots`, which //tf:roots runs.
func newRootsCommand(env *environment) *cobra.Command {
	c := &rootsCommand{env: env}
	cmd := &cobra.Command{
		Use:   "roots list|plan|apply|destroy [PATTERN…]",
		Short: "List, plan, apply or destroy many root modules in dependency order",
		Long: "Run it as `bazel run @rules_tf_mirror//tf:roots -- plan`. Patterns are Bazel's, and default to //...\n" +
			"destroy needs a pattern.\n\n" +
			"Exit codes: 0 success, 1 an error or an incomplete apply, 2 pending changes (with --detailed-exitcode), 130 interrupted.",
		RunE: func(cmd *cobra.Command, args []string) error {
			err := c.parse(cmd, args)
			if err == nil {
				err = c.run(cmd.Context())
			}
			if _, hasCode := errors.AsType[*failure](err); err != nil && !hasCode {
				return fail(codeNotRun, err)
			}
			return err
		},
	}
	// A drift check must not take a usage error for changes.
	cmd.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return fail(codeNotRun, err) })
	f := cmd.Flags()
	f.StringVar(&c.Changed, "changed", "", "select the roots affected by changes since the merge base with `REVISION`")
	f.BoolVar(&c.JSON, "json", false, "print the result as JSON")
	f.IntVar(&c.Jobs, "jobs", 0, "run `N` roots at a time (default: the number of CPUs)")
	f.StringVar(&c.Out, "out", "", "write the plans, their JSON and a Markdown summary to `DIR`")
	f.StringVar(&c.From, "from", "", "apply: use the plans that --out wrote to `DIR`")
	f.BoolVar(&c.AutoApprove, "auto-approve", false, "apply, destroy: do not prompt; with --from, this approves only the saved plans")
	f.BoolVar(&c.DetailedExitCode, "detailed-exitcode", false, "exit with 2 if changes are pending")
	f.StringArrayVar(&c.Overrides, "override-check", nil, "proceed although the plan check `NAME` fails; //pkg:root=NAME is for one root")
	f.BoolVar(&c.AllowRebuilt, "allow-rebuilt", false, "apply: proceed although Bazel has built other bytes than at planning")
	f.StringArrayVar(&c.buildFlags, "build-flag", nil, "pass `FLAG` to the build of the roots, such as --config=ci")
	f.StringArrayVar(&c.startupFlags, "startup-flag", nil, "pass `FLAG` to Bazel before the command, such as --bazelrc=ci.bazelrc")
	f.StringSliceVar(&c.Tags, "tags", nil, "select the roots with one of these `TAGS`, and none of those that begin with a hyphen")
	for name, value := range map[string]*string{"workspace": &c.workspace, "manifest": &c.manifest, "modules": &c.modules} {
		f.StringVar(value, name, "", "set by //tf:roots")
		f.Lookup(name).Hidden = true
	}
	return cmd
}

func (c *rootsCommand) parse(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		c.Verb, c.Patterns = args[0], args[1:]
	}
	foreign, known := map[string][]string{
		"list":    {"allow-rebuilt", "auto-approve", "detailed-exitcode", "from", "out", "override-check"},
		"plan":    {"allow-rebuilt", "auto-approve", "from"},
		"apply":   nil,
		"destroy": {"changed", "detailed-exitcode", "from", "out"},
	}[c.Verb]
	if i := slices.IndexFunc(foreign, cmd.Flags().Changed); i >= 0 {
		return fmt.Errorf("%s does not take --%s", c.Verb, foreign[i])
	}
	for _, name := range []string{"changed", "from", "out"} { // an unset variable in CI must not widen the run
		if flag := cmd.Flag(name); flag.Changed && flag.Value.String() == "" {
			return fmt.Errorf("--%s is empty", name)
		}
	}
	if cmd.Flags().Changed("tags") && (len(c.Tags) == 0 || slices.Contains(c.Tags, "") || slices.Contains(c.Tags, "-")) {
		return errors.New("--tags has an empty tag")
	}
	c.Quiet, _ = cmd.Flags().GetBool("quiet")
	if !cmd.Flags().Changed("jobs") {
		c.Jobs = runtime.GOMAXPROCS(0)
	}
	switch {
	case !known || c.workspace == "":
		return errors.New("usage: bazel run @rules_tf_mirror//tf:roots -- list|plan|apply|destroy [PATTERN…]")
	case c.Verb == "destroy" && len(c.Patterns) == 0:
		return errors.New("destroy needs a pattern, such as //live/dev:all")
	case c.Jobs < 1:
		return errors.New("--jobs must be at least 1")
	case c.From != "" && c.Changed != "":
		return errors.New("--from applies the roots that were planned. Remove --changed")
	}
	return nil
}

func (c *rootsCommand) run(ctx context.Context) (err error) {
	if c.Bazel, err = graph.FindBazel(c.env.args[0], c.workspace); err != nil {
		return err
	}
	c.Bazel.BuildFlags = c.buildFlags
	c.Bazel.Startup = append(c.Bazel.Startup, c.startupFlags...)
	c.Bazel.Stderr = c.env.stderr
	c.Caller = os.Getenv("BUILD_WORKING_DIRECTORY")
	c.Options = c.readOptions
	c.Console = rollout.Console{Stdin: c.env.stdin, Stdout: c.env.stdout, Stderr: c.env.stderr, Say: c.env.say, Foreground: c.env.foreground}
	switch err := c.Run(ctx); {
	case errors.Is(err, rollout.ErrInterrupted):
		return fail(codeInterrupted, nil)
	case errors.Is(err, rollout.ErrPending):
		return fail(codePending, nil)
	default:
		return err
	}
}

// readOptions reads the files of --manifest and --modules.
func (c *rootsCommand) readOptions() (o config.Options, err error) {
	request, err := c.env.readRequest(c.manifest)
	if err != nil {
		return o, fail(codeNotRun, err)
	}
	text, err := os.ReadFile(c.modules)
	if err != nil {
		return o, err
	}
	var facts fact.Facts
	if err := json.Unmarshal(text, &facts); err != nil {
		return o, err
	}
	return config.Options{Tool: request.Tool, Remote: module.Known(facts, request.Tool), Inputs: config.Inputs{Environ: os.Environ()}}, nil
}

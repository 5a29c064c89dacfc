package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/serve/start/bundle"
	"rules_tf_mirror/tools/internal/serve/start/withmirror"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/shortcommand"
	"rules_tf_mirror/tools/internal/targets/run/rollout/directories"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

// version is the release of tfmirror, which Main sets.
var version = "dev"

// Exit codes. If several apply, the one further down wins.
const (
	codeInput      = 2 // wrong usage or input
	codeDifference = 1 // a check found a difference
	codeNetwork    = 3 // the network or a registry failed, or no release satisfies a constraint
	codeRefused    = 4 // verification refused
)

// exitCodes says what the exit codes mean, for the help of commands.
const exitCodes = `Exit codes (if several apply, the first in this list is used):
  4  verification failed
  3  network or registry failure, or no release satisfies a constraint
  1  a check found a difference
  2  invalid usage or input
  0  success`

// worse returns the exit code that wins.
func worse(a, b int) int {
	rank := []int{0, codeInput, codeDifference, codeNetwork, codeRefused}
	return rank[max(slices.Index(rank, a), slices.Index(rank, b))]
}

// codeOf returns the exit code for an error of an entry.
func codeOf(kind fact.Kind) int {
	switch kind {
	case fact.BadAddress, fact.BadConstraint, fact.BadConfig, fact.NoCredentials, fact.Local:
		return codeInput
	}
	if kind.Refused() {
		return codeRefused
	}
	return codeNetwork
}

// failure ends a command with an exit code. Without a text nothing is printed.
type failure struct {
	code int
	err  error
}

// Error returns the text for standard error.
func (f *failure) Error() string {
	if f.err == nil {
		return ""
	}
	return f.err.Error()
}

// Unwrap returns the cause.
func (f *failure) Unwrap() error { return f.err }

func fail(code int, err error) error { return &failure{code, err} }

func usagef(format string, args ...any) error { return fail(codeInput, fmt.Errorf(format, args...)) }

// environment is the command line, the standard streams and the network, which tests replace.
type environment struct {
	args           []string
	stdin          io.Reader
	stdout, stderr io.Writer
	network        http.RoundTripper // nil: the real one
	afterWrite     func()            // is called between the writes of a lock; may be nil
	foreground     func(bool)        // is told whether another program has the terminal
	stops          process.Stops     // the signals that have arrived
	sources        string            // the digest of the sources of this program; may be empty
	paths          workspacePaths    // for messages
}

// say writes a line for people to standard error.
func (env *environment) say(format string, args ...any) {
	fmt.Fprintln(env.stderr, "tfmirror: "+printable.Message(env.paths.relative(fmt.Sprintf(format, args...))))
}

// warn writes each warning once.
func (env *environment) warn(texts []string) {
	for _, text := range fact.Warnings(texts) {
		env.say("warning: %s", text)
	}
}

const rootHelp = `tfmirror locks and verifies Terraform or OpenTofu, providers and remote modules.
It is the binary behind rules_tf_mirror, and you normally run it through Bazel:

  bazel run //:providers_lock
  bazel run @tf_toolchains//:with_mirror -- terraform init`

// newRootCommand returns tfmirror with all its commands.
func newRootCommand(env *environment) *cobra.Command {
	root := &cobra.Command{
		Use:           "tfmirror",
		Long:          rootHelp,
		Version:       version,
		Args:          cobra.NoArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE: func(*cobra.Command, []string) error {
			return usagef("no command given. To list the commands, run: tfmirror --help")
		},
	}
	root.SetIn(env.stdin)
	root.SetOut(env.stdout)
	root.SetErr(env.stderr)
	root.SetFlagErrorFunc(explainFlagError)
	root.CompletionOptions.DisableDefaultCmd = true
	root.PersistentFlags().Bool("quiet", false, "print errors only")
	addGroup(root, "Commands behind the main targets:", newLockCommand(env), newWithMirrorCommand(env), newBundleCommand(env))
	addGroup(root, "Commands behind the optional targets:", newSyncCommand(env), newRootsCommand(env))
	addGroup(root, "Commands for scripts without Bazel:",
		newFetchCommand(env), newGatherCommand(env), newHashCommand(env), newInstallCommand(env))
	addGroup(root, "Commands that rules_tf_mirror runs internally:",
		newResolveCommand(env), newRunCommand(env), newToolCommand(env), newModuleCommand(env), newParseCommand(env),
		newStageCommand(), newPackCommand(), newSchemaCommand(), newExtractCommand(), newUnpackCommand(), newUndoCommand(env),
		newIsUnusedCommand())
	return root
}

// addGroup adds commands under a heading of the help.
func addGroup(root *cobra.Command, heading string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: heading, Title: heading})
	for _, command := range commands {
		command.GroupID = heading
		root.AddCommand(command)
	}
}

// execute runs one command line and returns its exit code.
func execute(ctx context.Context, env *environment) int {
	err := runCommand(ctx, env)
	if err == nil {
		return 0
	}
	var failed *failure
	if !errors.As(err, &failed) {
		failed = &failure{codeInput, err} // cobra's own errors are about usage
	}
	if ctx.Err() == nil {
		env.printError(failed.Error())
	}
	return failed.code
}

// printError writes a message of several lines to standard error, unless it is empty.
func (env *environment) printError(message string) {
	if message = strings.TrimSpace(message); message != "" {
		fmt.Fprintln(env.stderr, "tfmirror: "+printable.Lines(env.paths.relative(message)))
	}
}

// runCommand finds out whether a Bazel target was started, and executes its arguments, or those of the command line.
func runCommand(ctx context.Context, env *environment) error {
	if len(env.args) > 2 && env.args[1] == params.StartedAs {
		env.args = env.args[2:]
	}
	if len(env.args) > 1 && env.args[1] == shortcommand.Flag {
		return env.runShortCommand(ctx)
	}
	if len(env.args) == 2 && env.args[1] == step.Command && os.Getenv(directories.StepVariable) != "" {
		return env.serveDirectory(ctx)
	}
	target, err := params.Find(env.args[0], os.Getenv)
	if err != nil {
		return fail(codeNotRun, err) // it may be a target that plans
	}
	if target != nil && target.Wrapper() != nil {
		return env.wrap(ctx, target.Path(), target.Wrapper())
	}
	isUndo := len(env.args) > 1 && env.args[1] == withmirror.UndoCommand
	if dir, isBundle := bundle.Running(); isBundle && target == nil && !isUndo {
		return env.runBundle(ctx, dir)
	}
	var own []string
	if target != nil {
		hub.SetAlias(target.HubName())
		hub.SetLockAlias(target.LockTarget())
		if own, err = target.Arguments(); err != nil {
			return err
		}
		if dir := target.CallerDir(); dir != "" {
			// Paths on the command line are relative to where the user stands.
			if err := os.Chdir(dir); err != nil {
				return fail(codeNotRun, err)
			}
		}
	}
	root := newRootCommand(env)
	if target != nil {
		root.SetHelpFunc(printTargetHelp)
	}
	root.SetArgs(append(own, env.args[1:]...))
	return root.ExecuteContext(ctx)
}

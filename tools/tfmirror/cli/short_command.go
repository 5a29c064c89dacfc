package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/serve/start"
	"rules_tf_mirror/tools/internal/serve/start/evaluation"
	"rules_tf_mirror/tools/internal/serve/start/withmirror"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// runShortCommand runs the helper as what a script in .rules_tf_mirror/bin has become. It goes on as the wrapper in the same process,
// since a start of the helper costs more than either's work.
func (env *environment) runShortCommand(ctx context.Context) error {
	request, err := shortcommand.ParseRequest(env.args[2:])
	if err != nil {
		return fail(codeNotRun, err)
	}
	if request.Bazel != "" {
		request.Bazel, _ = filepath.Abs(request.Bazel) // a missing working directory fails below
	}
	var warnings bytes.Buffer // after a refusal, Bazel prints them
	c := start.Command{Request: request, Stderr: env.stderr, Checkout: evaluation.Request{
		Workspace: request.Workspace, Bazel: request.Bazel, Cache: os.Getenv(shortcommand.CacheVariable), Sources: env.sources,
		Parse: answerParse, Warn: func(text string) { fmt.Fprintln(&warnings, printable.Lines(text)) },
	}}
	if c.Command[0] == shortcommand.Lock {
		command, err := lockCommandOf(ctx, c)
		if reason := err; reason != nil {
			if request, err = env.prepareForBazel(ctx, request); err != nil {
				return err
			}
			return env.resumeScript(request, reason, os.Environ())
		}
		_, _ = warnings.WriteTo(env.stderr) // like every other message
		return env.runLockCommand(ctx, c, command)
	}
	if c.Command[0] == shortcommand.Deploy {
		cmd := newDeployCommand(env, c, &warnings)
		cmd.SilenceUsage, cmd.SilenceErrors, cmd.CompletionOptions.DisableDefaultCmd = true, true, true
		cmd.SetOut(env.stdout)
		cmd.SetArgs(c.Command[1:])
		return cmd.ExecuteContext(ctx)
	}
	if c.ChecksCache() {
		if err := c.CheckCache(); err != nil {
			return env.resumeScript(request, err, os.Environ())
		}
		return nil
	}

	var settings wrapper.Settings
	if c.Origin == shortcommand.Built {
		if settings, err = env.settingsOfTarget(ctx, c); err != nil {
			return fail(codeNotRun, err)
		}
	} else if settings, err = c.WithoutBazel(ctx); err != nil {
		return env.resumeScript(request, err, os.Environ())
	}
	_, _ = warnings.WriteTo(env.stderr)
	settings = asShortCommand(settings)
	if c.Command[0] == shortcommand.WithMirror {
		return env.runShortWithMirror(ctx, c, settings)
	}
	return env.becomeLockedProgram(ctx, c, settings)
}

// asShortCommand marks the settings as those of a script, and has messages use their names for our targets.
func asShortCommand(s wrapper.Settings) wrapper.Settings {
	hub.SetAlias(s.HubName)
	hub.SetLockAlias(s.LockTarget)
	s.Shell.IsShortCommand = true
	return s
}

// resumeScript has the script ask Bazel. It prints only the first line of the reason, because Bazel words any advice.
func (env *environment) resumeScript(request shortcommand.Request, reason error, environ []string) error {
	line, _, _ := strings.Cut(strings.ReplaceAll(reason.Error(), request.Workspace+"/", ""), "\n")
	debuglog.Print("Bazel is needed", "command", request.Command[0], "because", line)
	if request.ShowsReason() {
		env.say("Bazel is needed: %s", line)
	}
	script := request.Refusal()
	return env.replace(script[0], script, environ)
}

// settingsOfTarget takes the steps of withTarget, with the flags that Bazel has written beside this executable.
func (env *environment) settingsOfTarget(ctx context.Context, c start.Command) (s wrapper.Settings, _ error) {
	target, err := params.Open(env.args[0]+params.Suffix, os.Getenv)
	if err != nil {
		return s, err
	}
	hub.SetAlias(target.HubName())
	hub.SetLockAlias(target.LockTarget())
	args, err := target.Arguments()
	if err != nil {
		return s, err
	}
	var flags withMirrorFlags
	var cmd cobra.Command
	flags.addTargetFlags(&cmd)
	if err := cmd.ParseFlags(args); err != nil || flags.program == "" {
		return s, errors.New("another Bazel command has just replaced " + env.args[0] + ". Run this command again")
	}
	flags.origin.Workspace, flags.origin.Client = c.Workspace, c.Bazel
	if s, err = flags.settings(c.Workspace); err != nil {
		return s, err
	}
	return c.FromBazel(s)
}

// withLockfileCheckedFor is withLockfileChecked if Bazel has answered. Package evaluation leaves a deleted lock file to Bazel.
func (env *environment) withLockfileCheckedFor(ctx context.Context, c start.Command, s wrapper.Settings) (wrapper.Settings, error) {
	if !s.OnlyLocked { // as in withTarget
		hub.FollowShortCommand()
	}
	if c.Origin != shortcommand.Built {
		return s, nil
	}
	return env.withLockfileChecked(ctx, s)
}

func (env *environment) becomeLockedProgram(ctx context.Context, c start.Command, settings wrapper.Settings) error {
	settings, err := env.withLockfileCheckedFor(ctx, c, settings)
	if err != nil {
		return fail(codeNotRun, err)
	}
	mirror, err := env.openMirror(ctx, settings, withMirrorFlags{}, nil)
	if fsutil.IsDisk(err) && c.NeedsNoWrapper(settings) {
		mirror, err = openOnFullDisk(ctx, settings)
	}
	if err != nil {
		return fail(codeNotRun, err)
	}
	program, isOffered := mirror.Program(c.Command[0])
	if !isOffered {
		return fail(codeNotRun, fmt.Errorf("this repository no longer locks %s. To update %s, run tools/install of rules_tf_mirror again",
			c.Command[0], shortcommand.Dir))
	}
	if err := mirror.variables.Apply(mirror.environ).With(shortcommand.NameVariable, c.Command[0]).Export(); err != nil {
		return fail(codeNotRun, err)
	}
	env.args = append([]string{program}, c.Command[1:]...)
	return env.runWrapper(ctx, program, mirror.Settings())
}

func openOnFullDisk(ctx context.Context, settings wrapper.Settings) (m openedMirror, err error) {
	if m.Mirror, err = withmirror.OpenWithoutWriting(settings); err != nil {
		return m, err
	}
	m.environ = os.Environ()
	m.variables, err = m.Variables(ctx, m.environ)
	return m, err
}

// runShortWithMirror takes the arguments of the target with_mirror.
func (env *environment) runShortWithMirror(ctx context.Context, c start.Command, settings wrapper.Settings) error {
	flags := withMirrorFlags{usage: shortcommand.WithMirror}
	cmd := flags.newCommand(func(ctx context.Context, command []string) (err error) {
		if flags.listsPrivate {
			return env.printPrivateChecksums(c.Workspace)
		}
		settings.Quiet, settings.OnlyLocked, settings.Shell.OnlyLocked = flags.quiet, flags.onlyLocked, flags.onlyLocked
		if settings, err = env.withLockfileCheckedFor(ctx, c, settings); err != nil {
			return err
		}
		return env.withMirror(ctx, settings, flags, command)
	})
	return env.executeAlone(ctx, cmd, flags.usage, c.Command[1:])
}

var errWrites = errors.New("this run may write the lock file")

// lockCommandOf fails if tflock needs Bazel. That includes every run that writes, because Bazel owns the lock file's format.
func lockCommandOf(ctx context.Context, c start.Command) (evaluation.LockCommand, error) {
	var flags lockFlags
	cmd := lockCommandWith(nil, &flags)
	cmd.Flags().Bool("quiet", false, "")
	cmd.InitDefaultHelpFlag()
	isInvalid := cmd.ParseFlags(c.Command[1:]) != nil || cmd.Flags().NArg() > 0
	wantsHelp, _ := cmd.Flags().GetBool("help")
	run := evaluation.LockRun{Target: c.LockTarget}
	switch {
	case flags.mergeStep != lockfile.OnlyStep: // it precedes every other flag
		return evaluation.LockCommand{}, errWrites
	case isInvalid, wantsHelp, flags.version, flags.isView():
		run.IsView = true
	case flags.check != "":
		run.IsCheck, run.Base = true, flags.base
	case !flags.outdated && !flags.dryRun:
		return evaluation.LockCommand{}, errWrites
	}
	if c.Origin == shortcommand.Outdated {
		return evaluation.LockCommand{}, start.ErrOutdated
	}
	return evaluation.ForLockTarget(ctx, c.Checkout, run)
}

func (env *environment) runLockCommand(ctx context.Context, c start.Command, command evaluation.LockCommand) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	environ := process.Env(os.Environ()).With("BUILD_WORKSPACE_DIRECTORY", c.Workspace).With("BUILD_WORKING_DIRECTORY", dir)
	if err := environ.Export(); err != nil { // as under `bazel run`
		return err
	}
	env.stdin = bytes.NewReader(command.Manifest)
	root := newRootCommand(env)
	root.SetHelpFunc(printTargetHelp)
	root.SetArgs(slices.Concat(command.Args, []string{"--directory=" + dir}, c.Command[1:]))
	return root.ExecuteContext(ctx)
}

// saveExecutable tells the next script that Bazel has built its target. That script hides Bazel's progress while the executable exists,
// and MODULE.bazel is older than the record.
func saveExecutable(executable string) {
	record := os.Getenv(shortcommand.ExecutableVariable)
	if record != "" && os.MkdirAll(filepath.Dir(record), 0o700) == nil {
		_ = fsutil.Write(record, []byte(executable+"\n"), 0o600) // without a writable cache, every command shows Bazel's progress
	}
}

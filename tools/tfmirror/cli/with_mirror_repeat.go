package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"rules_tf_mirror/tools/internal/serve/lastrun"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/serve/withmirror"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// errNeedsBazel is never printed: the script asks Bazel instead.
var errNeedsBazel = errors.New("the last run does not meet the condition of the short command")

// doubtError is errNeedsBazel although no known input has changed.
type doubtError struct{ fingerprint string }

func (doubtError) Error() string { return errNeedsBazel.Error() }

// repeatRun runs a short command with the with_mirror target that this process was started as. It then goes on as the wrapper, since a
// start of the helper costs more than either's work. After any failure up to there, the script asks Bazel, whose run reports the cause.
func (env *environment) repeatRun(ctx context.Context) error {
	if len(env.args) == 2 {
		return nil
	}
	request, err := shortcommand.ParseRequest(env.args[2:])
	if err != nil {
		return fail(codeNotRun, err)
	}
	var messages bytes.Buffer // a run through Bazel would print them again
	held := *env
	held.stdout, held.stderr = io.Discard, &messages
	mirror, err := held.reopenMirror(ctx, request)
	program, isOffered := mirror.Program(request.Command[0])
	if err != nil || !isOffered {
		doubt, _ := errors.AsType[doubtError](err)
		script := request.Refusal(doubt.fingerprint)
		return env.replace(script[0], script, os.Environ())
	}
	_, _ = messages.WriteTo(env.stderr) // like every other message
	if err := mirror.variables.Apply(mirror.environ).With(shortcommand.NameVariable, request.Command[0]).Export(); err != nil {
		return fail(codeNotRun, err)
	}
	env.args = append([]string{program}, request.Command[1:]...)
	return env.runWrapper(ctx, program, mirror.Settings())
}

// reopenMirror takes the steps of withTarget for a saved run.
func (env *environment) reopenMirror(ctx context.Context, request shortcommand.Request) (openedMirror, error) {
	saved, err := lastrun.Load(request.LastRun)
	if err != nil {
		return openedMirror{}, err
	}
	flags, err := flagsOfTarget(env.args[0])
	if err != nil {
		return openedMirror{}, err
	}
	hub.FollowShortCommand()
	flags.origin.Workspace, flags.origin.Client = saved.Workspace, saved.Bazel
	if request.Condition == shortcommand.IfCurrent {
		flags.origin.Client = cmp.Or(request.Bazel, saved.Bazel)
	}
	settings, err := flags.settings(saved.Workspace)
	if err != nil {
		return openedMirror{}, err
	}
	// The index and the lock have been read, so a Bazel command or a pull that replaces them from now on cannot mix two states.
	r := repetition{Request: request, saved: saved, index: flags.index}
	if settings, err = r.checkUnlessUrgent(ctx, settings, env.stderr); err != nil {
		return openedMirror{}, err
	}
	if settings, err = env.withLockfileChecked(ctx, settings); err != nil {
		return openedMirror{}, err
	}
	return env.openMirror(ctx, settings, flags, nil)
}

// flagsOfTarget returns the flags that Bazel has last written beside the executable of with_mirror.
func flagsOfTarget(executable string) (flags withMirrorFlags, _ error) {
	target, err := params.Open(executable+params.Suffix, os.Getenv)
	if err != nil {
		return flags, err
	}
	hub.SetAlias(target.HubName())
	hub.SetLockAlias(target.LockTarget())
	args, err := target.Arguments()
	if err != nil {
		return flags, err
	}
	var cmd cobra.Command
	flags.addTargetFlags(&cmd)
	flags.addSaveFlags(&cmd)
	if err := cmd.ParseFlags(args); err != nil {
		return flags, err
	}
	if flags.program == "" { // the tool was unavailable, so the target only reports why
		return flags, errNeedsBazel
	}
	return flags, nil
}

// repetition decides whether a saved run will do for a request.
type repetition struct {
	shortcommand.Request
	saved lastrun.Saved
	index string
}

// check fails unless the run meets the condition.
func (r repetition) check(s wrapper.Settings) error {
	var isMet bool
	switch r.Condition {
	case shortcommand.IfSaved:
		isMet = true
	case shortcommand.IfPresent:
		isMet = withmirror.IsPresent(s, r.Command[0])
	case shortcommand.IfUnchanged:
		isMet = r.saved.IsUnchanged(r.saved.Bazel)
	case shortcommand.IfCurrent:
		if isMet = r.saved.IsUnchanged(r.Bazel); isMet && r.saved.Doubt != "" {
			return doubtError{r.saved.Fingerprint}
		}
	}
	if !isMet {
		return errNeedsBazel
	}
	return nil
}

// checkUnlessUrgent is check, except that an urgent command does not fail while Bazel cannot answer. The settings then say so.
func (r repetition) checkUnlessUrgent(ctx context.Context, s wrapper.Settings, stderr io.Writer) (wrapper.Settings, error) {
	err := r.check(s)
	if err == nil || r.Condition != shortcommand.IfCurrent || !r.isUrgent(s) {
		return s, err
	}
	if r.Unreadable == "" { // the script does not know where a mirror_json is
		r.Unreadable = s.Shell.FindConflict(s.Workspace)
	}
	var obstacle string
	switch {
	case r.Unreadable != "": // waiting would not help, so Terragrunt runs the units that the last result can serve
		obstacle = "Bazel cannot read " + r.Unreadable
		s.MayLackSources = !r.hasSamePackages(s)
	case withmirror.UsesSources(r.Command, os.Environ()) && !r.hasSamePackages(s), !s.OnDemand.IsBusy(ctx):
		return s, err
	default:
		obstacle = "Bazel is busy"
	}
	s.IsLastResult = true
	s.Printer(io.Discard, stderr).Print(printer.Note, "%s, so this command uses its last result, which may be outdated", obstacle)
	return s, nil
}

func (r repetition) isUrgent(s wrapper.Settings) bool {
	return withmirror.IsPresent(s, r.Command[0]) && withmirror.IsUrgent(s, r.Command, os.Environ())
}

// hasSamePackages reports whether the checkout still locks what the last result has. Otherwise Terragrunt might download a locked source
// that this result lacks, unverified.
func (r repetition) hasSamePackages(s wrapper.Settings) bool {
	whole, withoutFacts := lockedDigests(s, r.index)
	savedWhole, savedWithoutFacts, _ := strings.Cut(r.saved.Locked, ",")
	return whole == savedWhole || r.Unreadable != "" && withoutFacts == savedWithoutFacts
}

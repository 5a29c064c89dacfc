package start

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/packages/store"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/serve/start/evaluation"
	"rules_tf_mirror/tools/internal/serve/start/withmirror"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shortcommand"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// ErrOutdated says that the short command's script has found only a helper with other checksums than the installer has recorded.
var ErrOutdated = errors.New("no repository cache has the tfmirror of this checkout")

// Command is one run of a short command, such as .rules_tf_mirror/bin/terraform.
type Command struct {
	shortcommand.Request
	Checkout evaluation.Request
	Stderr   io.Writer
}

// WithoutBazel returns the settings for the command without starting Bazel. It derives them from the committed files, and saves them as the
// last result. If that fails, or the program has yet to be downloaded, it returns the earlier last result if that will do (see
// useLastResult). An error means that only Bazel can answer.
func (c Command) WithoutBazel(ctx context.Context) (wrapper.Settings, error) {
	current, err := c.evaluate()
	if err == nil && c.outdoesLastResult(current) {
		c.save(lastResult{Settings: current})
	}
	if err == nil && (c.Command[0] == shortcommand.WithMirror || withmirror.IsPresent(current, c.Command[0])) {
		return current, nil
	}
	if last, isUsed := c.useLastResult(ctx); isUsed { // Bazel would have to answer, or to download the program
		return last, nil
	}
	if err == nil && c.isCompletion() {
		err = errors.New("the Tab key must not wait for a download")
	}
	return current, err
}

// evaluate derives the settings from the committed files. It fails if this helper is outdated, or if programs cannot run from the cache
// directory.
func (c Command) evaluate() (wrapper.Settings, error) {
	switch {
	case c.Origin == shortcommand.Outdated:
		return wrapper.Settings{}, ErrOutdated
	case !onpath.CanRunPrograms():
		return wrapper.Settings{}, errors.New("programs cannot run from the cache directory")
	}
	return evaluation.Settings(c.Checkout)
}

// CheckCache returns an error unless the settings can be derived without Bazel, and the repository cache of the GitHub actions has every
// locked archive. After a success, no later command needs Bazel.
func (c Command) CheckCache() error {
	s, err := c.evaluate()
	if err != nil {
		return err
	}
	cache := *s.Store
	cache.Archives = store.Archives{c.Checkout.Cache}
	if names := cache.MissingArchives(s.Mirror, s.Programs); len(names) > 0 {
		return errors.New("the repository cache lacks " + printable.Few(names))
	}
	return nil
}

// outdoesLastResult reports whether current should replace the saved last result. It should not while Bazel has yet to download one of
// current's programs, and the last result can still run a program of that name.
func (c Command) outdoesLastResult(current wrapper.Settings) bool {
	for _, p := range append([]stage.Program{{Name: string(current.Tool)}}, current.Programs...) {
		if !withmirror.IsPresent(current, p.Name) {
			if last, err := c.load(); err == nil && withmirror.IsPresent(last.Settings, p.Name) {
				return false
			}
		}
	}
	return true
}

// FromBazel takes the settings of the target that Bazel has built, saves them as the last result, and returns them. Where possible, it
// first switches their packages to the store, as WithoutBazel has them.
func (c Command) FromBazel(s wrapper.Settings) (_ wrapper.Settings, err error) {
	if caches := evaluation.Caches(c.Checkout); s.OnDemand != nil && len(caches) > 0 && onpath.CanRunPrograms() {
		if s, err = s.WithStore(store.Store{Archives: caches, Platform: s.OnDemand.Platform, Tool: s.Tool}); err != nil {
			return s, err
		}
	}
	c.save(lastResult{Settings: s, Fingerprint: evaluation.Fingerprint(c.Workspace)})
	return s, nil
}

// useLastResult returns the settings that an earlier short command has saved, if this command may run with them although they may be
// outdated. Completion and fmt always may, and version or help may if the checkout is unchanged or unreadable. An urgent command, such as
// output, may if Bazel is busy or cannot read a file, and prints a note.
func (c Command) useLastResult(ctx context.Context) (s wrapper.Settings, isUsed bool) {
	last, err := c.load()
	if err != nil || !withmirror.IsPresent(last.Settings, c.Command[0]) {
		return s, false
	}
	s = last.Settings
	if s.Shell, err = last.Settings.Shell.Again(); err != nil {
		return s, false
	}
	if s.OnDemand != nil && c.Bazel != "" {
		s.OnDemand.Client = c.Bazel
	}
	unreadable := s.Shell.FindUnreadable()
	hasSamePackages := s.Shell.HasPackagesOf(last.Settings.Shell, unreadable != "")
	switch {
	case c.isCompletion(), c.isFormat(): // the locked versions hardly matter
		return s, true
	case c.isQuick() && (unreadable != "" || hasSamePackages && last.Fingerprint == evaluation.Fingerprint(c.Workspace)):
		return s, true
	case !withmirror.IsUrgent(s, c.Command, os.Environ()):
		return s, false
	}

	var obstacle string
	switch {
	case unreadable != "": // waiting would not help, so Terragrunt runs the units that the last result can serve
		obstacle = "Bazel cannot read " + unreadable
		s.MayLackSources = !hasSamePackages
	case withmirror.UsesSources(c.Command, os.Environ()) && !hasSamePackages: // Terragrunt might download a locked source, unverified
		return s, false
	case !s.OnDemand.IsBusy(ctx):
		return s, false
	default:
		obstacle = "Bazel is busy"
	}
	s.IsLastResult = true
	s.Printer(io.Discard, c.Stderr).Print(printer.Note, "%s, so this command uses its last result, which may be outdated", obstacle)
	return s, true
}

// NeedsNoWrapper reports whether the command is Terraform's fmt or an urgent command such as output, for which no child has to find
// Terraform on PATH.
func (c Command) NeedsNoWrapper(s wrapper.Settings) bool {
	return c.Command[0] == string(s.Tool) && (c.isFormat() || withmirror.IsUrgent(s, c.Command, os.Environ()))
}

// isCompletion reports whether a shell has started the command for tab completion.
func (Command) isCompletion() bool { return os.Getenv("COMP_LINE") != "" }

// isFormat reports whether the command only formats files: fmt, or Terragrunt's `hcl fmt` or `hcl format`. Terragrunt's plain fmt does not
// count, because it may run init.
func (c Command) isFormat() bool {
	if args := c.Command[1:]; withmirror.IsTerragrunt(c.Command[0]) {
		return len(args) > 1 && args[0] == "hcl" && (args[1] == "fmt" || args[1] == "format")
	}
	return c.subcommand() == "fmt"
}

// isQuick reports whether the command asks only for the version or for help, as editors and prompts do all the time. It reads no provider,
// module or state.
func (c Command) isQuick() bool {
	return slices.Contains([]string{"version", "-v", "-version", "--version", "-help", "--help"}, c.subcommand())
}

// subcommand returns the program's first argument other than -chdir=DIR, or "".
func (c Command) subcommand() string {
	return xslices.Find(c.Command[1:], func(arg string) bool { return !strings.HasPrefix(arg, "-chdir=") })
}

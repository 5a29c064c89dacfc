package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/printable"
)

// addInstalledFlag declares --installed, which the lock target and sync share.
func addInstalledFlag(f *pflag.FlagSet, value *locktarget.Installed) {
	f.Var(installedFlag{value}, "installed",
		"choose what a directory that is not locked yet gets. The `MODE` keep selects the versions that init has installed in this "+
			"checkout, and ignore those of a fresh checkout. If they differ, the repository's first lock requires this flag")
}

// installedFlag is the value of --installed.
type installedFlag struct{ value *locktarget.Installed }

var installedModes = map[locktarget.Installed]string{locktarget.KeepInstalled: "keep", locktarget.IgnoreInstalled: "ignore"}

func (f installedFlag) String() string { return installedModes[*f.value] }

func (installedFlag) Type() string { return "string" }

func (f installedFlag) Set(text string) error {
	for mode, name := range installedModes {
		if name == text {
			*f.value = mode
			return nil
		}
	}
	return errors.New("expected --installed=keep or --installed=ignore")
}

// withInstalledQuestion adds to a FirstLockError the versions that differ, and the command for each answer. It returns any other error as
// it is. commandWith returns the user's command with one more flag.
func withInstalledQuestion(err error, tool provider.Tool, commandWith func(flag string) string) error {
	first, isFirst := errors.AsType[*locktarget.FirstLockError](err)
	if !isFirst {
		return err
	}
	rows := [][]string{{"source", "installed", "fresh", "directories"}}
	for rest := first.Differences; len(rest) > 0; {
		d := rest[0]
		var dirs []string
		for len(rest) > 0 && rest[0].Source == d.Source && rest[0].Installed == d.Installed && rest[0].Fresh == d.Fresh {
			dirs, rest = append(dirs, rest[0].Dir), rest[1:]
		}
		rows = append(rows, []string{
			module.Shown(pin.Short(d.Source, tool)), shortVersion(d.Source, d.Installed), cmp.Or(shortVersion(d.Source, d.Fresh), "unknown"),
			printable.Line(printable.Few(dirs)),
		})
	}
	return fmt.Errorf("%w:\n  %s\nIf you deploy from this checkout, keep the installed versions:\n    %s\n"+
		"If you deploy from fresh checkouts, as CI does, ignore them:\n    %s",
		err, strings.Join(printable.Align(rows), "\n  "), commandWith("--installed=keep"), commandWith("--installed=ignore"))
}

// commandPlus returns the user's command of the lock target with one more flag.
func (f *lockFlags) commandPlus(flag string) string {
	return f.commandWith(slices.Concat(f.typed, []string{flag}))
}

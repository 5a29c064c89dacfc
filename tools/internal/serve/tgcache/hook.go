package tgcache

import (
	"errors"
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/serve/refill"
	"rules_tf_mirror/tools/internal/support/printable"
)

// ErrHookEdits stops a command and leaves the copy as it is, because a refill would undo the work of a hook that runs only once.
var ErrHookEdits = errors.New("the unit's copy differs from the locked source, and restoring it could undo the edits " +
	"of an init-from-module hook")

// hasDownloadHook reports whether a hook runs when Terragrunt downloads the source.
func hasDownloadHook(unit terragrunt.Unit) bool {
	return slices.ContainsFunc(unit.HookCommands, func(command terragrunt.Value) bool { return command.Text == "init-from-module" })
}

func mayHaveDownloadHook(unit terragrunt.Unit) bool {
	isUnknown := func(command terragrunt.Value) bool { return command.Unknown.IsSet() }
	return hasDownloadHook(unit) || slices.ContainsFunc(unit.HookCommands, isUnknown) || unit.Unread.IsSet()
}

// touchedByHook returns the differing files that are neither as the last stamp lists them, nor as Git has checked them out.
func (c unitCopy) touchedByHook(old stamp, difference refill.Difference) []string {
	names := difference.Names()
	if c.wasKilled(old) { // that refill had found no edits
		names = difference.Extra
	}
	sinceStamp := names
	if len(names) > 0 && len(old.Files) > 0 {
		sinceStamp = refill.Copy{Dir: c.top, IsConfiguration: func(string) bool { return true }}.Compare(old.Files).Names()
	}
	return slices.DeleteFunc(without(names, old.Own), func(name string) bool {
		return !slices.Contains(sinceStamp, name) || c.isAsCloned(name)
	})
}

// keepEdits returns the result for a copy that cannot be refilled. outdated are its files of another revision. The command stops
// only if there are some, and the unit has a hook that the user can change.
func keepEdits(unit terragrunt.Unit, edited, outdated []string) (err error) {
	const advice = "Make that hook a before_hook of init, so that the unit gets its locked source first"
	const unread = "an include or a hook cannot be evaluated, and may have changed the copy. It differs from the locked source in "
	switch {
	case !hasDownloadHook(unit):
		err = notLocked(unread + printable.Few(slices.Concat(edited, outdated)))
	case len(outdated) == 0:
		err = notLocked(fmt.Sprintf("an init-from-module hook may have changed %s. %s", printable.Few(edited), advice))
	default:
		err = fmt.Errorf("%w: %s.\n%s", ErrHookEdits, printable.Few(edited), advice)
	}
	if !unit.IsStored() {
		return err
	}
	return fmt.Errorf("%w.\nTo restore those files, save any local state, and delete the unit's cached copy. %s, "+
		"and generate the stack again", err, storeAdvice)
}

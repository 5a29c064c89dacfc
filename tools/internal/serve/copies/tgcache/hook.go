package tgcache

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

// ErrHookEdits fails a command and leaves the copy as it is, because a refill would undo the work of a hook that runs only once.
var ErrHookEdits = errors.New("the unit's copy differs from the locked source, and restoring it could undo the edits " +
	"of an init-from-module hook")

// downloadCommand is what a hook names if it runs when Terragrunt downloads the source.
const downloadCommand = "init-from-module"

// hasHook reports whether a unit is known to have a hook for the command.
func hasHook(unit terragrunt.Unit, command string) bool {
	return slices.ContainsFunc(unit.HookCommands, func(v terragrunt.Value) bool { return v.Text == command })
}

// mayHaveHook reports whether a unit has a hook for the command, or may have one because a hook's commands or an include cannot be
// evaluated.
func mayHaveHook(unit terragrunt.Unit, command string) bool {
	isUnknown := func(v terragrunt.Value) bool { return v.Unknown.IsSet() }
	return hasHook(unit, command) || slices.ContainsFunc(unit.HookCommands, isUnknown) || unit.Unread.IsSet()
}

func mayHaveDownloadHook(unit terragrunt.Unit) bool { return mayHaveHook(unit, downloadCommand) }

// judgeRefill decides, before the refill of a copy in which Terraform is about to start, whether the command may continue afterwards. names
// are the files that differ. unprepared are the files that Terragrunt would have treated differently in the locked source.
//
// Terragrunt may have to download on every run, so the result is nil if the refill only exchanges the files of one revision for those of
// another. It is ErrRefilled if anything else may have prepared the copy: there are unprepared, edited or added files, or the command is
// not init and the unit may have a hook for it or for init. If only an init-from-module hook can have added files, it is ErrNotLocked.
func (c unitCopy) judgeRefill(unit terragrunt.Unit, old unitStamp, fresh string, names, unprepared []string) error {
	stop := func(names ...[]string) error {
		return fmt.Errorf("%w: %s.\nRun the command again, without any flag that makes Terragrunt download the source. If Terragrunt must "+
			"download it, as for a Git filter, set the source's ref to the locked commit, and let no hook change its files before init",
			ErrRefilled, printable.Few(slices.Compact(slices.Sorted(slices.Values(slices.Concat(names...))))))
	}
	names = slices.Concat(names, c.rules(fresh, old.Own).Compare(inplace.Fingerprint(fresh)).Extra) // which the refill sets aside too
	unchanged := inplace.Copy{Dir: c.top}.Matching(old.Files)
	isUnexplained := func(name string) bool { return !c.isAsCloned(name) && unchanged[name] == "" }
	command := c.cache.Line.Command
	isHooked := mayHaveHook(unit, "init") || mayHaveHook(unit, command)
	added := c.addedFiles(old, fresh)
	switch {
	case len(unprepared) > 0, slices.ContainsFunc(names, isUnexplained): // as by the generate block of a file in --config
		return stop(names, unprepared)
	case command != "init" && isHooked: // Terragrunt has skipped init with its hooks, or has run them on other files
		return stop(names)
	case len(added) == 0:
		return nil
	case mayHaveDownloadHook(unit) && !isHooked: // no run repeats it
		return notLocked("an init-from-module hook may have made these files from another commit: " + printable.Few(added))
	}
	return stop(names, added) // the next run makes them from the locked files
}

// addedFiles returns the files of the copy that are neither from the download, the last package or fresh, nor the unit's own. It also
// returns the files in c.ofHook. States, Terragrunt's files and the files that its manifests list count as the unit's own.
func (c unitCopy) addedFiles(old unitStamp, fresh string) []string {
	isOwn := c.rules(fresh, nil).IsOwn
	return slices.DeleteFunc(fsutil.ListFiles(c.top), func(name string) bool {
		_, isDownloaded := c.clone[name]
		isOfSource := isDownloaded || old.Files[name] != "" || fsutil.Exists(filepath.Join(fresh, name))
		return !slices.Contains(c.ofHook, name) && (isOfSource || isOwn(name) || c.isCopied(name))
	})
}

// touchedByHook returns the files in difference that an init-from-module hook may have changed: they are neither as the last stamp lists
// them, nor as Git has checked them out, nor former files of the unit. After a killed refill, it considers only the extra files.
func (c unitCopy) touchedByHook(old unitStamp, difference inplace.Difference) []string {
	names := difference.Names()
	if c.wasKilled(old) { // that refill had found no edits
		names = difference.Extra
	}
	sinceStamp := names
	if len(names) > 0 && len(old.Files) > 0 {
		sinceStamp = inplace.Copy{Dir: c.top, IsConfiguration: func(string) bool { return true }}.Compare(old.Files).Names()
	}
	return slices.DeleteFunc(without(names, old.Own), func(name string) bool {
		return !slices.Contains(sinceStamp, name) || c.isAsCloned(name)
	})
}

// keepEdits returns the error for a copy that is not refilled, because a hook may have edited the files in edited. outdated are its files
// of another revision. The error is ErrHookEdits, which fails the command, only if there are such files and the unit is known to have an
// init-from-module hook, which the user can change. Otherwise it is ErrNotLocked. For a stored source, it adds the advice to delete the
// cached copy.
func keepEdits(unit terragrunt.Unit, edited, outdated []string) (err error) {
	const advice = "Make that hook a before_hook of init, so that the unit gets its locked source first"
	const unread = "an include or a hook cannot be evaluated, and may have changed the copy. It differs from the locked source in "
	switch {
	case !hasHook(unit, downloadCommand):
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

package tgunits

import (
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/support/xslices"
)

// A unit whose source cannot be evaluated is deployed all the same, with whatever Terragrunt downloads. It must keep what it has run.

// unknownSources returns Units.UnknownSources. Below `# tf:terragrunt listed`, the user's own requirements decide.
func unknownSources(units []*unit) map[string]map[string]string {
	all := map[string]map[string]string{}
	for _, u := range units {
		isUnknown := u.evaluation != nil && u.source.Dir == "" && u.source.Source == "" && u.file.Err == nil
		if !isUnknown || !u.isMatched || u.hasLockFile() || u.Settings().ListsProviders {
			continue
		}
		if all[u.Path] = u.source.Lock.VersionsFor(nil); u.generated != nil {
			all[u.Path] = u.generated.leftover
		}
	}
	return all
}

// unlockedDirectories returns Units.Unlocked. Terragrunt downloads the tip of a branch for such a unit, so that is where it starts once it
// can be locked.
func unlockedDirectories(units []*unit, all Units, o Options) map[string]bool {
	dirs := xslices.Set(slices.Concat(all.Omitted, all.Listed))
	for _, c := range all.Consumers { // a mistake in a stack fails the run, and leaves its file as it is
		if dir := path.Dir(c.Unit.Stack); c.Unit.Stack != "" && len(c.Config.Errors) > 0 && !o.wasUnlocked(dir) {
			delete(dirs, dir)
		}
	}
	for _, u := range units {
		isUnknown := u.source.Dir == "" && u.source.Source == "" && u.localSource == "" && u.file.Err == nil
		// Its own module is locked, so only the mark tells a later run that no typo hides a source which has been locked.
		lacksInclude := u.isOwnModule() && u.evaluation != nil && firstMistake(u.evaluation.unknown) != nil
		if isUnknown && (u.isMatched && !u.isOwnModule() || lacksInclude) && all.Deployed[u.Path] {
			dirs[u.Path] = true
		}
	}
	return dirs
}

// wasUnlocked reports whether Units.Unlocked had a directory at the last lock.
func (o Options) wasUnlocked(dir string) bool { return o.Book[dir] != nil && o.Book[dir].IsUnlocked }

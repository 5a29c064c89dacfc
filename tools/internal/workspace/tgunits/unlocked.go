package tgunits

import (
	"slices"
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
func unlockedDirectories(units []*unit, all Units) map[string]bool {
	dirs := map[string]bool{}
	for _, dir := range slices.Concat(all.Omitted, all.Listed) {
		dirs[dir] = true
	}
	for _, u := range units {
		isUnknown := u.source.Dir == "" && u.source.Source == "" && u.localSource == "" && u.file.Err == nil && !u.isOwnModule()
		if isUnknown && u.isMatched && all.Deployed[u.Path] {
			dirs[u.Path] = true
		}
	}
	return dirs
}

package pin

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/wantedby"
)

// Pins are sparse, so a directory without one has the version of the entry for its constraint. A directory that joins the lock has never
// run that version. It has run the one in its untracked lock file, or in that of its remote source.

// newcomers returns the targets under a pattern that no lock has given a provider: mirror_json would name them, and does not. There are
// none in a merge, or while a directory that it names is gone, because that may only have been renamed.
func (c chooser) newcomers() map[*Target]bool {
	if c.Merge != nil {
		return nil
	}
	isNamed, gone := c.Now.directoriesWithProviders()
	found := map[*Target]bool{}
	for _, t := range c.Targets {
		delete(gone, t.LockDir())
		if !t.hasConfig() {
			continue
		}
		isUnnamed := t.IsMatched && t.Label == "" && !isNamed[t.LockDir()]
		for _, want := range slices.Concat(slices.Collect(maps.Values(t.Config.Wants))...) {
			dir := c.Now.directoryOf(want.Reason())
			delete(gone, dir)
			if isUnnamed && dir == t.LockDir() {
				found[t] = true
			}
		}
	}
	for dir := range gone {
		if !c.Absent[dir] {
			return nil
		}
	}
	return found
}

// directoriesWithProviders returns those that mirror_json names with a provider, and of these the ones whose files require it.
func (s *State) directoriesWithProviders() (named, requiring map[string]bool) {
	named, requiring = map[string]bool{}, map[string]bool{}
	for _, item := range s.MirrorJSON.Items {
		if item.Entry == "" {
			continue
		}
		for _, reason := range item.WantedBy {
			if reason.Kind == wantedby.Required {
				requiring[s.Moves.Present(s.directoryOf(reason))] = true
			} else {
				named[LockDirOf(DirectoryOf(s.Moves.Present(reason.Place)))] = true
			}
		}
	}
	maps.Copy(named, requiring)
	return named, requiring
}

// ofNewcomer puts the version that a newcomer has run in the place of another directory's.
func (s situation) ofNewcomer(t *Target, use Use) situation {
	ran := only(t.Config.Locked[use.Source])
	if len(t.Config.Locked) == 0 {
		ran = t.lockedInSource(use)
	}
	if s.inFile == "" && s.Newest(ran) != "" {
		s.untracked = ran
		s.pinned = nil
		s.old = ""
	}
	return s
}

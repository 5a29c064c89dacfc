package pin

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// A directory without a pin needs no --moved when it is renamed: it keeps its entry's version. Messages must not call that version new.

// Gone has the versions of the directories that mirror_json names and that no longer exist, except those that --deleted names.
type Gone struct{ versions versionSets }

// Gone returns the versions that new directories may have brought along. No directory gets a version from the result.
func (in Input) Gone() Gone {
	dirs := maps.Clone(in.Now.byDirectory())
	for _, t := range in.Targets {
		delete(dirs, t.LockDir())
		if !t.hasConfig() {
			continue
		}
		// A local module or a directory of tests need not be a target.
		for _, wants := range t.Config.Wants {
			for _, want := range wants {
				delete(dirs, in.Now.directoryOf(want.Reason()))
			}
		}
		for _, call := range t.Config.Calls {
			delete(dirs, in.Now.directoryOf(call.Caller))
		}
	}
	gone := Gone{versionSets{}}
	for dir, had := range dirs {
		if in.Absent[dir] || in.Units[dir] || in.isDeleted(dir) {
			continue
		}
		for source, versions := range had {
			gone.versions.add(source, versions...)
		}
	}
	return gone
}

// Had reports whether a use has the version that it had before, whichever of the directories its own was.
func (g Gone) Had(use Use) bool {
	return slices.Equal(filter(g.versions[use.Source], use.Allows), only(use.Version))
}

// isDeleted reports whether --deleted names a directory or one of its parents.
func (in Input) isDeleted(holder string) bool {
	return slices.ContainsFunc(in.Deleted, func(dir string) bool {
		return strings.HasPrefix(holder+"/", path.Clean(strings.TrimPrefix(dir, "//"))+"/")
	})
}

package pin

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// This file finds the versions of directories that have disappeared, and so may have been renamed. A directory without a pin needs no
// --moved when it is renamed, because it keeps the version of its entry. Nothing records such a rename.
//
// The rule: a directory is gone if mirror_json names it, no target is in it or reads it, and nothing else explains its absence.
//
// The guarantee: no directory gets a version from a gone directory. The result only keeps a message from calling a version new, and keeps
// a renamed directory from recalling the versions of an earlier directory with its name (Input.mayBeRenamed).
//
// For example, the unit dev has a pin of widget 1.1.0, and the unit prod has the entry's 1.0.0. The user renames prod to live. mirror_json
// does not name live, so live seems to get its first version. But the gone prod had 1.0.0, so there is no warning about a first version.

// Gone has the versions of all gone directories together, by source.
type Gone struct{ versions versionSets }

// Gone returns the versions that new directories may have brought along under another name.
func (in Input) Gone() Gone {
	gone := Gone{versionSets{}}
	for dir, had := range in.unusedDirectories() {
		// A sparse checkout may leave the directory out, a unit that cannot be read may have no target, and --deleted rules out a rename.
		if isExplained := in.Absent[dir] || in.Units[dir] || in.isDeleted(dir); isExplained {
			continue
		}
		for source, versions := range had {
			gone.versions.add(source, versions...)
		}
	}
	return gone
}

// unusedDirectories returns the versions of each directory that mirror_json names, and that no target is in or reads.
func (in Input) unusedDirectories() map[string]versionSets {
	dirs := maps.Clone(in.Now.byDirectory())
	for _, t := range in.Targets {
		delete(dirs, t.LockDir())
		if !t.hasConfig() {
			continue
		}
		// A local module or a directory of tests need not be a target. It still exists if one of the target's requirements comes from it.
		for _, wants := range t.Config.Wants {
			for _, want := range wants {
				delete(dirs, in.Now.directoryOf(want.Reason()))
			}
		}
		for _, call := range t.Config.Calls {
			delete(dirs, in.Now.directoryOf(call.Caller))
		}
	}
	return dirs
}

// Had reports whether a use has the only version that it allows among those of the gone directories. Its directory has then kept its
// version, whichever of the gone directories it was.
func (g Gone) Had(use Use) bool {
	return slices.Equal(filter(g.versions[use.Source], use.Allows), only(use.Version))
}

// isDeleted reports whether --deleted names the path of a directory or unit, or one of its parents.
func (in Input) isDeleted(holder string) bool {
	return slices.ContainsFunc(in.Deleted, func(dir string) bool {
		return strings.HasPrefix(holder+"/", path.Clean(strings.TrimPrefix(dir, "//"))+"/")
	})
}

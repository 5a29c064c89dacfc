package pin

import (
	"path"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// This file answers the reader of configurations before there is a Plan. What a directory requires depends on the versions of its remote
// modules, so the first reading already needs a version for each call.
//
// The rule: a call has the version or commit of its pin, or else the one that the facts have for its constraint or ref.
//
// The guarantee: the answer comes from the stored files alone, and sends no request. It follows no renamed or edited call. A Plan does
// that, and reads the directory again with the versions that it has chosen.
//
// For example, the entry for acme/net/aws ~> 1.0 selects 1.0.0, and "pin of dev: module.net" has 1.1.0. dev is then read with the
// requirements of net 1.1.0, and prod with those of 1.0.0.

// Recorded returns a function that tells what the remote module of a call requires, in the version that some files record for the calling
// directory. The function returns nil if the facts do not describe that version. workspace is the absolute path of the workspace.
func Recorded(f Files, workspace string) config.RemoteFunc {
	s := NewState(f, nil)
	return func(call config.RemoteCall) *config.Remote {
		if call.HasUnknownVersion {
			return s.recordedCall(call)
		}
		holder, _ := filepath.Rel(workspace, call.Root)
		if filekind.IsUnitFile(call.Caller.Place) {
			holder = path.Join(f.MirrorDir, call.Caller.Place)
		}
		holder = filepath.ToSlash(holder)
		if commit := s.pinAt(place{holder: LockDirOf(holder), source: branchOf(call.Source, f.Tool)}); commit != "" {
			call.Source = module.AtCommit(sourceOf(sourceQuestion{call.Source, f.Tool}).String(), commit)
		}
		r := ParseModule(call.Source, call.Version, f.Tool)
		pinned := only(s.pinAt(place{holder, r.Source, call.Site}))
		version, _ := Choose(r, Candidates{Pinned: pinned, Entries: s.entries})
		return module.KnownVersion(f.Facts, f.Tool, call.Source, version)
	}
}

// recordedCall returns the constraint under which a call is locked whose version argument cannot be evaluated, so that the call keeps its
// entry. That is the constraint of the entry that names the call, or else the empty constraint of a hand-written entry for any version.
// The result is nil if there is neither entry.
func (s *State) recordedCall(call config.RemoteCall) *config.Remote {
	anyVersion := ParseModule(call.Source, "", s.Tool)
	if named := s.mentions[s.placeOf(anyVersion, call.Caller)]; len(named) > 0 {
		return &config.Remote{Constraint: named[0].Constraint}
	}
	if isHandWritten := len(s.items[anyVersion]) == 0 && anyVersion.Selected(s.Facts) != ""; isHandWritten {
		return &config.Remote{}
	}
	return nil
}

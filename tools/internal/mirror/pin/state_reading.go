package pin

import (
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Recorded returns a function that tells what the remote module of a call requires, in the version that the calling directory has. What a
// directory requires depends on those versions, so the first reading needs them before there is a Plan.
//
// The function sends no request, and returns nil if the facts do not describe that version. workspace is an absolute path.
func Recorded(f Files, workspace string, recordOf func(dir string, call config.RemoteCall) *tfversions.Record) config.RemoteFunc {
	s := NewState(f, nil)
	return func(call config.RemoteCall) *config.Remote {
		dir := fsutil.Relative(workspace, call.Root)
		if filekind.IsUnitFile(call.Caller.Place) {
			dir = call.Caller.Directory(f.MirrorDir)
		}
		return s.remoteIn(recordOf(dir, call), call)
	}
}

// remoteIn returns what the facts say about the module of a call, in the version or commit that the record r gives the call. Without such a
// block, the entries or the plain name of the ref decide. The result is nil if the facts lack that version.
func (s *State) remoteIn(r *tfversions.Record, call config.RemoteCall) *config.Remote {
	source, required := sourceOf(sourceQuestion{call.Source, s.Tool}), ParseModule(call.Source, call.Version, s.Tool)
	current := r.All().Of(source.Package).Where(tfversions.Block.IsCurrent)
	switch {
	case call.HasUnknownVersion:
		return s.ofUnknownVersion(current, call)
	case source.IsRegistry():
		locked := current.Find(source.Package, call.Site, required.Allows).Versions()
		version, _ := Choose(required, Candidates{Pinned: locked, Entries: s.entries})
		return module.KnownVersion(s.Facts, s.Tool, call.Source, version)
	case len(current) > 0 && current[0].Version != revisionOf(s.Facts, source.Package):
		return module.KnownVersion(s.Facts, s.Tool, module.AtCommit(source.String(), current[0].Version), "")
	}
	return module.KnownVersion(s.Facts, s.Tool, call.Source, "")
}

// ofUnknownVersion returns a Remote that has only the constraint to assume for a call whose version argument cannot be evaluated, so that
// the call keeps its version. The constraint is the version in the call's block, or else empty if a hand-written entry allows any version.
// The result is nil without either.
func (s *State) ofUnknownVersion(blocks tfversions.Blocks, call config.RemoteCall) *config.Remote {
	anyVersion := ParseModule(call.Source, "", s.Tool)
	site := call.Caller.Detail[max(0, strings.LastIndex(call.Caller.Detail, "module.")):]
	if found := blocks.Find(anyVersion.Source, site, func(string) bool { return true }); len(found) == 1 && !call.LacksInputs {
		return &config.Remote{Constraint: found[0].Version}
	}
	if anyVersion.Selected(s.Facts) != "" {
		return &config.Remote{}
	}
	return nil
}

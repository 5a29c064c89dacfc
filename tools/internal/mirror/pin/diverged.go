package pin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// DivergedSources warns of each source without versions, such as a Git branch, that the two sides of a merge have locked at different
// commits. The lockfile of one side decides, and no record says which commit is newer.
func (in Input) DivergedSources() (warnings []string) {
	if in.Merge == nil {
		return nil
	}
	called := map[string]bool{}
	for _, t := range filter(in.Targets, (*Target).hasConfig) {
		for _, call := range t.Config.Calls {
			if call.Found != nil && !fact.IsRegistryModule(call.Found.Package) {
				called[call.Found.Package] = true
			}
		}
	}
	for _, source := range slices.Sorted(maps.Keys(called)) {
		kept := in.Now.revisionOf(source)
		lost := in.Merge.lostRevision(source, kept)
		if lost == "" || in.Upgrade.replaces(Module, source, in.Now.Tool) {
			continue
		}
		warnings = append(warnings, fmt.Sprintf("both sides of the merge have changed module %s. It stays at %.12s, "+
			"which may be older than the other side's %.12s. To take what the source has now, run:\n    bazel run %s -- %s",
			module.Shown(source), kept, lost, hub.LockTarget(), shell.Quote("--upgrade="+source)))
	}
	return warnings
}

// lostRevision returns the revision of the side that was not kept, if each side has brought its own. Otherwise it returns "".
func (m *Merge) lostRevision(source, kept string) string {
	base, ours, theirs := m.Base.revisionOf(source), m.Ours.revisionOf(source), m.Theirs.revisionOf(source)
	isChanged := func(side string) bool { return side != "" && side != base }
	switch {
	case !isChanged(ours), !isChanged(theirs), ours == theirs:
		return ""
	case kept == ours:
		return theirs
	case kept == theirs:
		return ours
	}
	return "" // it was upgraded since
}

// revisionOf returns the locked commit of a source without versions, the hash of its content if it is not from Git, or "".
func (s *State) revisionOf(source string) string {
	p, _, _ := s.Facts.ModulePackage(source) // verifying reports a malformed fact
	return cmp.Or(p.Commit, p.Content)
}

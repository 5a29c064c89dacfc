package pin

import (
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// DivergedSources warns of each source without versions that the two sides of a merge have locked with different content, unless
// directories have their own commits of it. Nothing orders the contents of an archive or a tag, and the callers of a hand-written entry
// cannot leave its commit. So the lockfile that the user has kept decides.
func (p *Plan) DivergedSources() (warnings []string) {
	if p.Merge == nil {
		return nil
	}
	called := map[string]bool{}
	for _, c := range except(filter(p.Consumers, (*Consumer).hasConfig), p.survey.libraries.isCalled) {
		for _, call := range c.resolvedCalls() {
			if source := call.Found.Package; !hasVersions(source) &&
				(p.HandWritten || !sourceOf(sourceQuestion{source, p.Now.Tool}).LooksLikeBranch()) {
				called[source] = true
			}
		}
	}
	for _, source := range slices.Sorted(maps.Keys(called)) {
		kept := revisionOf(p.Now.Facts, source)
		lost := p.Merge.lostRevision(source, kept)
		if lost == "" || p.Upgrade.replaces(Module, source, p.Now.Tool) || p.Upgrade.Sources[source] != "" || p.answers.hasFailure(source) {
			continue
		}
		warnings = append(warnings, fmt.Sprintf("both sides of the merge have changed module %s. It stays at %.12s, "+
			"which may be older than the other side's %.12s. To upgrade to the source's current content, run:\n    %s",
			module.Shown(source), kept, lost, hub.LockCommand(shell.Quote("--upgrade="+source))))
	}
	return warnings
}

package pin

import (
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// DivergedSources returns a warning for each called module outside registries, such as an archive or a tag, that the two sides of a merge
// have locked with different content. Nothing orders such contents, so the MODULE.bazel.lock that the user has kept decides.
//
// A branch gets no warning, because each directory has its own commit of it. The exception is a hand-written mirror, where callers cannot
// leave the entry's commit.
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

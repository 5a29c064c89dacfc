package environment

import (
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
)

// Unsynced returns the environments that a directive describes for the roots in a directory, and that have no rule yet. It returns none
// unless sync has written those roots. buildFile is as for IsRetired.
func Unsynced(dir string, buildFile func(dir string) *rule.File, list Lister) (missing []Environment) {
	var targets []string
	isSynced := false
	for _, r := range buildFile(dir).Rules {
		mark, isMarked := MarkOf(r)
		isSynced = isSynced || isMarked || IsDefaultRoot(r)
		targets = append(targets, r.Name(), mark.Target)
	}
	owner, values, isMisspelled := nearestDirectives(dir, buildFile)
	if !isSynced || isMisspelled {
		return nil
	}
	for _, value := range values {
		directive, err := Parse(owner, value)
		if value == "" || err != nil {
			continue
		}
		for _, e := range directive.Expand(dir, list) {
			if e.Defect == "" && !slices.Contains(targets, e.Target) {
				targets = append(targets, e.Target)
				missing = append(missing, e)
			}
		}
	}
	return missing
}

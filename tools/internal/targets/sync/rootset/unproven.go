package rootset

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// unprovenSyntax matches the comment by which releases without an inventory marked a root that may have left a state.
var unprovenSyntax = lazyregexp.New(`^# Sync fails until a root has the state (".*") again, or abandoned_states names it\.\s*$`)

// repeatQuestions fails for the roots with that comment, until the code has the answer.
func repeatQuestions(roots []*Root, e Evaluator, findings *buildtree.Findings) {
	for _, r := range roots {
		if r.Rule == nil || r.Environment == nil {
			continue
		}
		location := unprovenLocation(r.Rule.Comments())
		accountsForIt := func(other *Root) bool {
			evaluated := e.Evaluate(other)
			return slices.Contains(evaluated.Abandoned, location) || evaluated.State.Outline().Location == location
		}
		if r.isUnproven = location != "" && !slices.ContainsFunc(roots, accountsForIt); !r.isUnproven {
			continue
		}
		findings.Errors = append(findings.Errors, fmt.Sprintf("sync cannot tell whether %s continues the root that had the state %s.\n"+
			"If it does, give it that address, marked `# keep`. If it is new, or you have migrated the state, add to it:\n"+
			"    abandoned_states = [%[2]q],", r.Label(), location))
	}
}

func unprovenLocation(comments []string) string {
	for _, comment := range comments {
		if groups := unprovenSyntax.FindStringSubmatch(comment); groups != nil {
			location, _ := strconv.Unquote(groups[1]) // an invalid one names nothing
			return location
		}
	}
	return ""
}

// dropAnswered removes the comment once its question is answered.
func dropAnswered(r *Root, call *build.Rule) {
	if comments := call.Call.Comment(); !r.isUnproven {
		comments.Before = slices.DeleteFunc(comments.Before, func(c build.Comment) bool { return unprovenSyntax.MatchString(c.Token) })
	}
}

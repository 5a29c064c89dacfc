package buildtree_test

import (
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestConflictReplacesOnlyItsOwnSyntaxError(t *testing.T) {
	c := NewCheckout(t, Files{
		"merged/BUILD.bazel": "<<<<<<< ours\na = 1\n=======\na = 2\n>>>>>>> theirs\n",
		"typo/BUILD.bazel":   "a = = 1\n",
	})
	findings := &buildtree.Findings{}
	tree, err := buildtree.Load(c.Context(), buildtree.Options{Dir: c.Dir, Tool: provider.Terraform}, findings)
	Check(t, err)
	before := slices.Clone(findings.Problems)
	if len(before) != 2 {
		t.Fatalf("got %q, want two syntax errors", before)
	}
	buildtree.FindConflicts(tree, findings)
	if got := findings.Problems; len(got) != 2 || got[0] != before[1] || got[1] == before[0] {
		t.Errorf("got %q, want the second of %q and the conflict", got, before)
	}
}

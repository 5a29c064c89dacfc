package tgunits

import (
	"os/exec"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestIgnoredFilesOutsideNarrowRequirements(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	top := fsutil.RealPath(t.TempDir())
	check(fsutil.Write(filepath.Join(top, ".gitignore"), []byte("*.secret\n"), 0o644))
	for _, name := range []string{"live/terragrunt.hcl", "live/a.secret", "settings/a.yaml", "settings/a.secret", "settings/new.yaml"} {
		check(fsutil.Write(filepath.Join(top, name), nil, 0o644))
	}
	check(exec.Command("git", "-C", top, "init", "-q").Run())
	check(exec.Command("git", "-C", top, "add", ".gitignore", "live", "settings/a.yaml").Run())
	only := &buildtree.Requirements{Patterns: buildtree.Patterns{"live"}}
	tree, err := buildtree.Load(t.Context(), buildtree.Options{Dir: top, Tool: provider.Terraform, OnlyFor: only}, &buildtree.Findings{})
	check(err)
	_, ignored, err := newEvaluator(t.Context(), tree)
	check(err)
	search, hasSearched := ignored.search, false
	ignored.search = func() pathSet {
		hasSearched = true
		return search()
	}
	for name, want := range map[string]struct{ isIgnored, searches bool }{
		"live/a.secret": {true, false}, "settings/a.yaml": {false, false}, "settings/a.secret": {true, true}, "settings/new.yaml": {false, true},
	} {
		hasSearched = false
		if got := ignored.has(tree.Abs(name)); got != want.isIgnored || hasSearched != want.searches {
			t.Errorf("%s: ignored %t, searched %t; want %+v", name, got, hasSearched, want)
		}
	}
}

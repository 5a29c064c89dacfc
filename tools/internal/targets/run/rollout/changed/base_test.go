package changed

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/git"
)

func TestTagCannotReplaceTheBase(t *testing.T) {
	t.Parallel()
	runner := git.Runner{Dir: t.TempDir()}
	for _, command := range []string{
		"init", "commit --allow-empty -m a", "update-ref refs/remotes/origin/fetched HEAD", "commit --allow-empty -m b",
		"tag origin/fetched", "tag refs/remotes/origin/fetched", "tag origin/missing", "tag refs/remotes/origin/missing",
	} {
		if _, err := runner.Run(t.Context(), strings.Fields(command)...); err != nil {
			t.Fatal(err)
		}
	}
	want, _ := runner.Line(t.Context(), "rev-parse", "HEAD~")
	for _, remote := range []string{"origin/", "refs/remotes/origin/"} {
		if got, err := MergeBase(t.Context(), runner.Dir, remote+"fetched"); err != nil || got != want {
			t.Errorf("%sfetched: got %s, %v; want the remote branch, %s", remote, got, err, want)
		}
		if _, err := MergeBase(t.Context(), runner.Dir, remote+"missing"); err == nil {
			t.Errorf("%smissing: a tag was taken for the remote branch", remote)
		}
	}
}

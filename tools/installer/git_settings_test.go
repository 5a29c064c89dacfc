package main

import (
	"os"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tools/internal/support/git"
)

func TestUsersGitSettingsHideNoFile(t *testing.T) {
	dir := t.TempDir()
	for _, args := range [][]string{{"init"}, {"config", "status.showUntrackedFiles", "no"}, {"config", "core.quotePath", "true"}} {
		if _, err := (git.Runner{Dir: dir}).Run(t.Context(), args...); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range map[string]string{"go.mod": "", ".gitignore": "*.hcl\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if notes := checkoutNotes(t.Context(), dir); len(notes) != 1 {
		t.Errorf("for an untracked source file, the notes are %q", notes)
	}
	const lock = "zürich/.terraform.lock.hcl"
	if ignored, err := ignoredByGit(t.Context(), dir, []string{lock}); !ignored[lock] {
		t.Errorf("ignored: %v, %v; want %s", ignored, err, lock)
	}
}

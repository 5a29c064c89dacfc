package git

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// The workspace is the top of a repository, or a directory in one. A clone below it is not that repository.
func TestSettingsOfClone(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("TMPDIR", home)
	if _, err := (Runner{Dir: home}).Run(t.Context(), "init", "company/repo"); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(home, "company/repo/infra"), 0o755); err != nil {
		t.Fatal(err)
	}
	token, file := Setting{`my.a"b.c.token`, "a \"b\"\n\\"}, filepath.Join(home, "included")
	if err := os.WriteFile(file, []byte(token.Text()), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv("GIT_CONFIG_COUNT", "1")
	t.Setenv("GIT_CONFIG_VALUE_0", file)
	for condition, want := range map[string]bool{
		"gitdir:~/company/": true, "gitdir:~/company/repo/": true, "gitdir:~/company/**/.git": true,
		"gitdir:~/company/repo/.git": false, "gitdir:~/other/": false, "gitdir:~/": true, "gitdir:~/.tfmirror-*/": false,
	} {
		t.Setenv("GIT_CONFIG_KEY_0", "includeIf."+condition+".path")
		for _, workspace := range []string{"company/repo", "company/repo/infra"} {
			settings, err := SettingsOfClone(t.Context(), filepath.Join(home, workspace), "https://git.acme.dev/net")
			if got := slices.Contains(settings, token); err != nil || got != want {
				t.Errorf("%s in %s: %t, %v, want %t", condition, workspace, got, err, want)
			}
		}
	}
	// Only recent releases know this condition, so a real repository in the workspace is the oracle.
	clone := Runner{Dir: filepath.Join(home, "company/repo/clone")}
	if _, err := (Runner{Dir: home}).Run(t.Context(), "init", clone.Dir); err != nil {
		t.Fatal(err)
	}
	for _, condition := range []string{"worktree:~/company/", "worktree:~/company/repo/", "worktree:~/company/repo", "worktree:~/other/"} {
		t.Setenv("GIT_CONFIG_KEY_0", "includeIf."+condition+".path")
		want, _ := clone.Settings(t.Context())
		got, err := SettingsOfClone(t.Context(), filepath.Dir(clone.Dir), "https://git.acme.dev/net")
		if err != nil || slices.Contains(got, token) != slices.Contains(want, token) {
			t.Errorf("%s: %v, %v, want %v", condition, got, err, want)
		}
	}
	if left, err := os.ReadDir(filepath.Join(home, "company/repo/infra")); len(left) > 0 || err != nil {
		t.Errorf("the workspace has %v, %v", left, err)
	}
}

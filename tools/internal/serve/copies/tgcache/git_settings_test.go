package tgcache

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// During a generation, the user's global settings are included from a temporary file. So a run_cmd that calls `git config --global` needs
// --includes to read them, and its writes are lost.
func TestGlobalSettingsRedirectAndKeepTheUsers(t *testing.T) {
	home := t.TempDir()
	for name, alias := range map[string]string{".gitconfig": "home:", "other": "named:"} {
		if err := os.WriteFile(filepath.Join(home, name), []byte("[url \"/user/\"]\ninsteadOf = "+alias+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const catalog, served = "https://git.acme.test/a.b.git", `/tmp/a "b".git`
	base := process.Env{"HOME=" + home, "GIT_CONFIG_NOSYSTEM=1"}
	for alias, environ := range map[string]process.Env{"home:": base, "named:": base.With("GIT_CONFIG_GLOBAL", filepath.Join(home, "other"))} {
		environ, err := withGlobalSettings(environ, [][2]string{{"url." + served + ".insteadOf", catalog}}, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		for url, want := range map[string]string{catalog: served, alias + "x": "/user/x"} {
			cmd := exec.CommandContext(t.Context(), "git", "ls-remote", "--get-url", url)
			cmd.Dir, cmd.Env = home, environ
			if got, err := cmd.Output(); err != nil || strings.TrimSpace(string(got)) != want {
				t.Errorf("%s leads to %q, want %q: %v", url, got, want, err)
			}
		}
	}
}

func TestGlobalSettingsSkipWhatTheUserMayNotRead(t *testing.T) {
	for _, closed := range []string{".config", ".config/git/config", ".gitconfig", "named"} {
		home := t.TempDir()
		for _, name := range []string{".config/git/config", ".gitconfig", "named"} {
			if err := fsutil.Write(filepath.Join(home, name), []byte("[url \"/user/\"]\ninsteadOf = user:\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		environ, want := process.Env{"HOME=" + home, "GIT_CONFIG_NOSYSTEM=1"}, "/user/x"
		if closed == "named" {
			environ, want = environ.With("GIT_CONFIG_GLOBAL", filepath.Join(home, closed)), "user:x"
		}
		if err := os.Chmod(filepath.Join(home, closed), 0); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = os.Chmod(filepath.Join(home, closed), 0o700) })
		if fsutil.Load(filepath.Join(home, ".config/git/config")) != "" && closed == ".config" {
			t.Skip("this user can read every file")
		}
		environ, err := withGlobalSettings(environ, nil, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), "git", "ls-remote", "--get-url", "user:x")
		cmd.Dir, cmd.Env = home, environ
		if got, err := cmd.Output(); err != nil || strings.TrimSpace(string(got)) != want {
			t.Errorf("with a closed %s, the URL is %q, want %q: %v", closed, got, want, err)
		}
	}
}

//go:build unix

package isolate_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
)

var usersVariables = strings.Fields(`TF_CLI_ARGS TF_LOG TG_SOURCE TOFU_CPU_PROFILE TERRAGRUNT_CONFIG TERRAFORM_CONFIG AWS_PROFILE
	GOOGLE_CREDENTIALS GITHUB_ACTIONS GIT_DIR GIT_INDEX_FILE NETRC GNUPGHOME XDG_DATA_HOME HTTPS_PROXY BAZELRC UNHEARD_OF`)

// The test starts itself as a user who has many settings.
func TestUsersSettings(t *testing.T) {
	if home := os.Getenv("TEST_USERS_HOME"); home != "" {
		checkIsolatedFrom(t, home)
		return
	}
	home, temporary := os.Getenv("HOME"), t.TempDir()
	run(t, exec.Command("sh", "-ec", `cd; mkdir -p .config/git shims
		echo '*.tfvars' >.config/git/ignore
		printf '[commit]\ngpgSign = true\n[gpg]\nprogram = false\n' | tee .gitconfig >system
		printf '#!/bin/sh\nexit 1\n' >shims/git; chmod +x shims/git`))
	before := run(t, exec.Command("find", home))

	child := exec.Command("sh", "-c", `umask 077; unset TEST_ISOLATION_DIR; exec "$0" -test.run=TestUsersSettings`, os.Args[0])
	child.Env = append(os.Environ(), "TEST_USERS_HOME="+home, "TMPDIR="+temporary, "GIT_CONFIG_SYSTEM="+home+"/system",
		"XDG_CONFIG_HOME="+home+"/.config", "PATH="+home+"/shims:"+os.Getenv("PATH"), "TOFU=kept", "ONLINE=")
	for _, name := range usersVariables {
		child.Env = append(child.Env, name+"=own")
	}
	run(t, child)

	if after := run(t, exec.Command("find", home)); after != before {
		t.Errorf("the user's home has\n%swant\n%s", after, before)
	}
	if left, err := os.ReadDir(temporary); err != nil || len(left) > 0 {
		t.Errorf("the temporary directory has %v, %v", left, err)
	}
}

func checkIsolatedFrom(t *testing.T, home string) {
	for _, name := range usersVariables {
		if os.Getenv(name) != "" || !slices.Contains(isolate.UserEnviron(), name+"=own") {
			t.Errorf("want %s in UserEnviron alone", name)
		}
	}
	if got := os.Getenv("TOFU"); got != "kept" {
		t.Errorf("TOFU is %q", got)
	}
	if got := syscall.Umask(0o022); got != 0o022 {
		t.Errorf("the umask is %o", got)
	}
	for _, environ := range [][]string{os.Environ(), isolate.Environ(t.TempDir())} {
		commit := exec.Command("sh", "-ec", "git init; : >a.tfvars; git add a.tfvars; git commit -m a")
		commit.Dir, commit.Env = t.TempDir(), environ
		run(t, commit)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	run(t, exec.Command("sh", "-ec", `mkdir -p "$0/read-only"; chmod -R a-w "$0"`, cache))
	if got, err := isolate.UserCacheDir(); !strings.HasPrefix(got, home) {
		t.Errorf("UserCacheDir = %q, %v", got, err)
	}
	if got, err := isolate.UserLookPath("git"); got != filepath.Join(home, "shims", "git") {
		t.Errorf("UserLookPath = %q, %v", got, err)
	}
}

func run(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

//go:build unix

package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// checkWithBuiltHelper runs the built helper's check against the tag base, and fails if that leaves a temporary file.
func (w *team) checkWithBuiltHelper(home string, variables ...string) (code int, output string) {
	w.Helper()
	temporary := w.TempDir()
	args := w.lockCommand("--check", "--base=refs/tags/base", "--lockfile", w.path(bazelLock), "--extension", teamExtension)
	cmd := exec.CommandContext(w.Context(), testtools.Helper(w), args...)
	cmd.Stdin = bytes.NewReader(fact.Encode(w.withTwoReleases()))
	cmd.Env = append(isolate.Environ(home, w.reg.Env()...), append(variables, "TMPDIR="+temporary)...)
	out, _ := cmd.CombinedOutput() // the exit code is returned
	left, err := os.ReadDir(temporary)
	w.must(err)
	w.expectSame("temporary files", 0, len(left))
	return cmd.ProcessState.ExitCode(), string(out)
}

func TestCopyOfTheBaseRunsNoFilterOrHook(t *testing.T) {
	w, home := newPatternTeam(t), t.TempDir()
	w.write(".gitattributes", "secret filter=crypt\n")
	w.write("secret", "encrypted")
	past := time.Now().Add(-time.Hour) // Git filters the checkout's own file again if it is as new as the index
	w.must(os.Chtimes(w.path("secret"), past, past))
	w.promoteProd()
	for _, name := range []string{"smudge", "clean", "post-index-change", "post-checkout", "reference-transaction"} {
		w.must(os.WriteFile(filepath.Join(home, name), []byte("#!/bin/sh\necho $0 >>\"$HOME/log\"\n"), 0o755))
	}
	settings := fmt.Sprintf("[core]\nhooksPath = %s\n[filter \"crypt\"]\nsmudge = %[1]s/smudge\nclean = %[1]s/clean\n", home)
	w.write(".git/global", settings)
	w.write(".git/config", w.read(".git/config")+settings)
	code, output := w.checkWithBuiltHelper(home, "GIT_CONFIG_GLOBAL="+w.path(".git/global"))
	w.expectMentions(output, map[string]int{"prod: terraform: 1.15.8 → 1.16.0": 1})
	w.expectSame("exit code", 0, code)
	w.expectSame("filters and hooks", "", fsutil.Load(filepath.Join(home, "log")))
}

// The signal comes while the copy is being read. A child of git then keeps the check busy for as long as the helper lives.
func TestInterruptedCheckDeletesTheCopyOfTheBase(t *testing.T) {
	w, home := newPatternTeam(t), t.TempDir()
	w.promoteProd()
	const script = `#!/bin/sh
case "$*" in *tfmirror-base-*ls-files*)
  ls -ld "$2" >"$HOME/copy"
  while kill -0 $PPID; do sleep 0.1; done &
  kill -TERM $PPID
esac
PATH=${PATH#*:} exec git "$@"
`
	w.must(os.WriteFile(filepath.Join(home, "git"), []byte(script), 0o755))
	code, _ := w.checkWithBuiltHelper(home, "PATH="+home+":"+os.Getenv("PATH"))
	w.expectSame("exit code", 128+int(syscall.SIGTERM), code)
	if listing := fsutil.Load(filepath.Join(home, "copy")); !strings.HasPrefix(listing, "drwx------") {
		t.Errorf("the copy is not private: %s", listing)
	}
}

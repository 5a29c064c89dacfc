package process

import (
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// What ends terraform is what ends the target.
func TestSignal(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("there are no signals")
	}
	dir := t.TempDir()
	testtools.WriteScript(t, dir+"/program", "#!/bin/sh\nkill -TERM $$\n")
	terminal := Terminal{Foreground: func(bool) {}}
	if code, err := terminal.Run(exec.Command(dir + "/program")); code != 128+int(syscall.SIGTERM) || err != nil {
		t.Errorf("exit code %d, %v", code, err)
	}
}

func TestSocketWithLongTempDir(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("plugins use TCP")
	}
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), strings.Repeat("x", 100)))
	if environ := (&exec.Cmd{Env: Environ()}).Environ(); !slices.Contains(environ, "TMPDIR=/tmp") {
		t.Error("TMPDIR leaves no room for a socket")
	}
}

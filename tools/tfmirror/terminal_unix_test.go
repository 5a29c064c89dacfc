//go:build unix

package main

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// A program that has the terminal decides what a signal means. Ctrl-C reaches it once, from the terminal. A signal to
// the launcher alone is handed on.
func TestSignalToProgram(t *testing.T) {
	t.Parallel()
	const script = "#!/bin/sh\ntrap 'echo INT >> \"$LOG\"' INT\ntrap 'echo TERM >> \"$LOG\"; exit 7' TERM\n" +
		"echo ready > \"$LOG\"\nwhile :; do sleep 0.05; done\n"
	dir := t.TempDir()
	if err := os.Mkdir(dir+"/live.runfiles", 0o755); err != nil {
		t.Fatal(err)
	}
	testtools.WriteScript(t, dir+"/live.runfiles/terraform", script)
	testtools.WriteScript(t, dir+"/live.params.json", `{"run": {"command": "tool", "program": "terraform"}}`)
	cmd := exec.CommandContext(t.Context(), "tfmirror", "run", dir+"/live.params.json")
	cmd.Env = append(os.Environ(), "LOG="+dir+"/log")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	logged := func(want string) func() bool {
		return func() bool {
			text, _ := os.ReadFile(dir + "/log")
			return string(text) == want
		}
	}
	sent := false
	interrupt(t, cmd, func() bool {
		if !sent && logged("ready\n")() {
			sent = true
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) // as a terminal does
		}
		return logged("ready\nINT\n")()
	}, syscall.SIGTERM, 7)
	if !logged("ready\nINT\nTERM\n")() {
		text, _ := os.ReadFile(dir + "/log")
		t.Errorf("the program got other signals:\n%s", text)
	}
}

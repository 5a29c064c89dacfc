//go:build unix

package wrapper_test

import (
	"bufio"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

func TestOutputPassesThroughNoFile(t *testing.T) {
	temporary, err := os.MkdirTemp("/tmp", "") // short enough for sockets
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(temporary)
	b := terraformBed(t).with("TMPDIR=" + temporary)
	b.write("main.tf", oneFile)
	const wantPipes = `[ -p /dev/stdout ] && [ -p /dev/stderr ] || exit 9`
	b.before("init", wantPipes)
	b.want(0, "hidden-init", "init")
	b.before("plan", wantPipes)
	b.want(0, "fast-plan", "plan", "-out=tfplan")

	reader, closed, err := os.Pipe()
	b.must(err, reader.Close())
	defer closed.Close()
	for _, args := range []string{"terraform show -json tfplan", "terraform plan", "terraform init"} {
		cmd := b.withMirror(strings.Fields(args)...)
		cmd.Stdout = closed
		cmd.Stderr = closed
		err := cmd.Run()
		if left, _ := os.ReadDir(temporary); err != nil || len(left) > 0 {
			t.Errorf("%s without a reader: %v, and TMPDIR has %v", args, err, left)
		}
	}
}

// The exit code is 40 and the number of signals.
func TestInterruptInATerminal(t *testing.T) {
	b := terraformBed(t).initialized("live")
	const process, group = 1, -1
	for name, targets := range map[string][]int{
		"a script": {process}, "Ctrl-C": {group}, "Ctrl-C, which a parent passes on": {group, process},
	} {
		b.before("plan", `trap 'n=$((n+1)); echo' INT; echo; until [ "$n" ]; do sleep 0.05; done; sleep 0.6; exit 4$n`)
		terminal, closeTerminal := testtools.OpenTerminal(t, 80)
		cmd := b.withMirror("terraform", "plan")
		cmd.Stdin = terminal
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
		pipe, err := cmd.StdoutPipe()
		b.must(err, cmd.Start())
		output := bufio.NewReader(pipe)
		for _, target := range targets {
			_, err = output.ReadString('\n')
			b.must(err, syscall.Kill(target*cmd.Process.Pid, syscall.SIGINT))
		}
		_, _ = io.ReadAll(output)
		_ = cmd.Wait()
		closeTerminal()
		if code, started := cmd.ProcessState.ExitCode(), b.started(); code != 41 || started != "fast-plan" {
			t.Errorf("%s: %q exits with %d", name, started, code)
		}
	}
}

// Only Terraform 1.16 and later warn. For an older one, the spy does.
func TestInitDoesNotWarnOfHiddenProviders(t *testing.T) {
	b := terraformBed(t).with("TF_CLI_ARGS=")
	b.write("main.tf", oneFile)
	b.before("init", `printf '\nWarning: Unmanaged providers are in effect\n\nA list.\n\nTF_REATTACH_PROVIDERS set.\n' > warning; cat warning`)
	for _, flag := range []string{"-input=false", "-no-color", "-compact-warnings"} {
		r := b.want(0, "hidden-init", "init", flag)
		for _, word := range []string{"Unmanaged", "Warning", "REATTACH"} {
			if strings.Contains(r.Stdout+r.Stderr, word) {
				t.Errorf("init %s prints:\n%s%s", flag, r.Stdout, r.Stderr)
			}
		}
	}
}

//go:build unix

package inuse_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tools/internal/serve/inuse"
)

// tool reads the held directory, leaves a daemon behind, survives the stop signals, and ends with its input.
const tool = `trap 'echo stopping' INT TERM HUP; echo "$0"/* >/dev/null; sleep 60 >/dev/null & echo $!; until read -r line; do :; done`

// TestMain can also act as the wrapper, which becomes the tool.
func TestMain(m *testing.M) {
	if os.Args[0] == "wrapper" {
		inuse.Hold(context.Background(), []inuse.Guard{{Dir: os.Args[1], Turn: os.Args[2]}}, nil)
		// A shell cannot trap a signal that it inherits as ignored, as under nohup. A handled signal has its default action after exec.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGINT, syscall.SIGHUP)
		panic(syscall.Exec("/bin/sh", []string{"sh", "-c", tool, os.Args[1]}, os.Environ()))
	}
	isolate.Run(m)
}

func TestLockLastsAsLongAsTheTool(t *testing.T) {
	for name, end := range map[string]func(*os.Process, io.Writer){
		"exit": func(_ *os.Process, input io.Writer) { fmt.Fprintln(input) },
		"kill": func(p *os.Process, _ io.Writer) { _ = p.Kill() },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			program, _ := os.Executable()
			cmd := &exec.Cmd{Path: program, Args: []string{"wrapper", dir, t.TempDir()}, SysProcAttr: &syscall.SysProcAttr{Setpgid: true}}
			input, errIn := cmd.StdinPipe()
			pipe, errOut := cmd.StdoutPipe()
			if err := errors.Join(errIn, errOut, cmd.Start()); err != nil {
				t.Fatal(err)
			}
			defer cmd.Wait() // until then, the tool is a zombie
			defer syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
			output := bufio.NewScanner(pipe)
			expectHeld := func(when string) {
				if err := inuse.Check(dir); !errors.Is(err, inuse.ErrApplying) || !strings.Contains(err.Error(), fmt.Sprint(cmd.Process.Pid)) {
					t.Fatalf("%s: got %v, want ErrApplying for process %d", when, err, cmd.Process.Pid)
				}
			}
			output.Scan()
			expectHeld("at the start")
			for _, stop := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP} {
				target := cmd.Process.Pid
				if stop == syscall.SIGINT { // which the daemon ignores
					target = -target
				}
				_ = syscall.Kill(target, stop)
				output.Scan()
				expectHeld("after " + stop.String())
			}
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGSTOP)
			expectHeld("while stopped")
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGCONT)
			if entries, err := os.ReadDir(dir); len(entries) > 0 || err != nil {
				t.Errorf("the directory has %v: %v", entries, err)
			}

			end(cmd.Process, input)
			for deadline := time.Now().Add(30 * time.Second); inuse.Check(dir) != nil; time.Sleep(10 * time.Millisecond) {
				if time.Now().After(deadline) {
					t.Fatal("the lock has outlasted the tool")
				}
			}
		})
	}
}

// A container has another path to the directory.
func TestReleaseEndsOnlyItsOwnLock(t *testing.T) {
	guards, link := []inuse.Guard{{}, {Dir: t.TempDir(), Turn: t.TempDir()}}, t.TempDir()+"/link"
	if err := os.Symlink(guards[1].Dir, link); err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	first, second := inuse.Hold(ctx, guards, nil), inuse.Hold(ctx, guards, nil)
	interrupt()
	if first(); !errors.Is(inuse.Check(link), inuse.ErrApplying) {
		t.Error("the second lock has ended with the first")
	}
	if second(); inuse.Check(link) != nil {
		t.Error("a released lock remains")
	}
}

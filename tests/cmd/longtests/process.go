package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"
)

var (
	errStopped = errors.New("it was stopped before its end")
	errHangs   = errors.New("it hangs: no part of it has started or ended within the time of -hang")
)

// process is one run of a test binary.
type process struct {
	test              test
	binary, converter string // converter is test2json
	environ           []string
	hang              time.Duration
}

// run returns the events of the test. The error is errStopped if the context has ended first.
func (p process) run(ctx context.Context) (events []byte, _ error) {
	converter := exec.Command(p.converter, "-t", "-p", p.test.pkg)
	text, errText := converter.StdinPipe()
	converted, errConverted := converter.StdoutPipe()
	if err := errors.Join(errText, errConverted); err != nil {
		return nil, err
	}
	if err := converter.Start(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watchdog := time.AfterFunc(p.hang, func() { cancel(errHangs) })
	defer watchdog.Stop()
	ended := make(chan error, 1)
	go func() {
		defer text.Close()
		ended <- p.runBinary(ctx, text)
	}()
	for lines := bufio.NewReader(converted); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return events, errors.Join(<-ended, converter.Wait())
		}
		events = append(events, line...)
		if e := (event{}); json.Unmarshal(line, &e) == nil && e.Action != "output" { // a loop that waits in vain may print forever
			watchdog.Reset(p.hang)
		}
	}
}

// runBinary starts the binary as go test does. Afterwards, it kills what the test has left in its process group. A Bazel server has left
// that group, but ends when the caller deletes the temporary directory.
func (p process) runBinary(ctx context.Context, output io.Writer) error {
	cmd := exec.CommandContext(ctx, p.binary, "-test.run=^"+p.test.name+"$", "-test.short=false", "-test.v=test2json", "-test.paniconexit0")
	cmd.Dir = p.test.dir
	cmd.Env = append(append(os.Environ(), p.environ...), "PWD="+p.test.dir)
	// With a file as its output, Wait would not wait for the copy, and a daemon of the test could keep the converter waiting.
	output = struct{ io.Writer }{output}
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = output, output, 20*time.Second
	hangs := func() bool { return errors.Is(context.Cause(ctx), errHangs) }
	cmd.Cancel = func() error {
		if hangs() {
			return cmd.Process.Signal(syscall.SIGQUIT) // so that it prints where its goroutines are waiting
		}
		return cmd.Process.Kill()
	}
	killGroup := inOwnGroup(cmd)
	err := cmd.Run()
	killGroup()
	switch {
	case err == nil || ctx.Err() == nil:
		return err
	case hangs():
		return errHangs
	}
	return errStopped
}

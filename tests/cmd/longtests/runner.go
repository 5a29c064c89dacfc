package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// runner builds and runs tests, prints their outcomes, and keeps their events.
type runner struct {
	scratch  string
	hang     time.Duration
	environ  func() ([]string, error)
	programs sync.Map // of func() (string, error), by package

	reporting sync.Mutex
	events    *os.File
	errWrite  error
}

func newRunner(o options) (*runner, error) {
	events, err := os.OpenFile(filepath.Join(o.results, "further.json"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	scratch, err := os.MkdirTemp("", "longtests")
	return &runner{scratch: scratch, hang: o.hang, environ: sync.OnceValues(o.environ), events: events}, err
}

func (r *runner) close() error {
	return errors.Join(r.errWrite, r.events.Close(), os.RemoveAll(r.scratch))
}

// build is a builder. If a program cannot be built, the test fails with that error.
func (r *runner) build(ctx context.Context, t test) func() outcome {
	binary, errBinary := r.link(ctx, t.pkg, "test", "-c", "-vet=off")
	converter, errConverter := r.link(ctx, "cmd/test2json", "build") // `go tool` would compile the standard library with other flags
	environ, errEnviron := r.environ()
	return func() outcome {
		start := time.Now()
		var events []byte
		err := errors.Join(errBinary, errConverter, errEnviron)
		if err == nil {
			events, err = process{test: t, binary: binary, converter: converter, environ: environ, hang: r.hang}.run(ctx)
		}
		return r.report(t, events, err, time.Since(start))
	}
}

// link returns the program that a go command makes of a package. It runs that command once for each package.
func (r *runner) link(ctx context.Context, pkg string, command ...string) (string, error) {
	once, _ := r.programs.LoadOrStore(pkg, sync.OnceValues(func() (string, error) {
		dir := filepath.Join(r.scratch, pkg)
		program := filepath.Join(dir, filepath.Base(dir)+".test") // as go test names it
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return "", err
		}
		cmd := exec.CommandContext(ctx, "go", slices.Concat(command, []string{"-o", program, pkg})...)
		cmd.WaitDelay = time.Second
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("build %s: %w\n%s", pkg, err, out)
		}
		return program, nil
	}))
	return once.(func() (string, error))()
}

// report prints the outcome of a test, with its output if it has failed, and saves its events.
func (r *runner) report(t test, events []byte, err error, elapsed time.Duration) outcome {
	result, output := judge(t, events, err)
	if result == failed { // the test itself may have passed, before its process failed
		last, _ := json.Marshal(event{Action: "fail", Package: t.pkg, Test: t.name})
		events = append(append(events, last...), '\n')
	}
	r.reporting.Lock()
	defer r.reporting.Unlock()
	if result == failed {
		fmt.Printf("%s%s: %v\n", output, t.name, cmp.Or(err, errors.New("the binary has not run it")))
	}
	fmt.Printf("%-8s %4.0f s  %s\n", result, elapsed.Seconds(), t)
	if result != leftOut {
		_, err := r.events.Write(events)
		r.errWrite = errors.Join(r.errWrite, err)
	}
	return result
}

// judge returns the outcome and the output of a test, given its events and the error of its process.
func judge(t test, events []byte, err error) (outcome, string) {
	var output strings.Builder
	result, hasFailedPart := failed, false // unless the events show that it has run
	for line := range bytes.Lines(events) {
		var e event
		_ = json.Unmarshal(line, &e) // the lines come from test2json
		output.WriteString(e.Output)
		switch {
		case e.Action == "fail" && e.Test != "":
			hasFailedPart = true
		case e.Action == "pass" && e.Test == t.name:
			result = passed
		case e.Action == "skip" && e.Test == t.name:
			result = skipped
		}
	}
	switch {
	case errors.Is(err, errStopped) && !hasFailedPart:
		result = leftOut
	case err != nil:
		result = failed
	}
	return result, output.String()
}

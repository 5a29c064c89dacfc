// Package detached runs a process that outlives the CI step that has started it. A runner kills a cancelled step within seconds, and
// terraform may need minutes to save its state.
//
// The step, the process and a later step share a directory. They use no process ID, which may be another's by then.
package detached

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"github.com/gofrs/flock"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// Dir is the shared directory. It exists from Run until Remove.
type Dir string

const (
	lockFile = "lock" // the process shares it with those that it starts
	logFile  = "log"
	stopFile = "stop" // asks the process to stop, and has the number of bytes of the log that were shown
)

const pollInterval = 50 * time.Millisecond

// ErrRunning says that the process has not ended.
var ErrRunning = errors.New("the apply is still running")

func (d Dir) path(name string) string { return filepath.Join(string(d), name) }

// Exists reports whether a process was started, and its end has not been dealt with.
func (d Dir) Exists() bool { return fsutil.Exists(d.path(logFile)) }

// Lease is a file. The process counts as running while any other holds a shared lock on it, since those outlive a killed parent.
func (d Dir) Lease() string { return d.path(lockFile) }

// Remove follows the end of the process.
func (d Dir) Remove() error { return os.RemoveAll(string(d)) }

func (d Dir) isRunning() bool {
	lock := flock.New(d.path(lockFile))
	isFree, err := lock.TryLock()
	_ = lock.Unlock() // also closes the file
	return err == nil && !isFree
}

// Run starts a command that calls Enter, shows its output, and returns its exit code. If ctx ends first, Run asks the process to stop
// and returns ctx's error at once, so that the runner finds no process to kill below the step.
func (d Dir) Run(ctx context.Context, cmd *exec.Cmd, output io.Writer) (code int, err error) {
	if d.isRunning() {
		return 0, ErrRunning
	}
	if err := d.Remove(); err != nil {
		return 0, err
	}
	if err := d.start(cmd); err != nil {
		return 0, err
	}
	done := make(chan error, 1)
	go func() { done <- cmd.Wait() }()
	shown, err := d.follow(ctx, output, 0, func() bool { return len(done) > 0 && !d.isRunning() })
	errSave := fsutil.Save(d.path(stopFile), strconv.FormatInt(shown, 10)) // after the end, it only keeps Stop from repeating the log
	if err != nil {
		return 0, errors.Join(err, errSave)
	}
	return process.ExitCode(<-done)
}

func (d Dir) start(cmd *exec.Cmd) error {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return err
	}
	log, err := os.OpenFile(d.path(logFile), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd.Stdout = log
	cmd.Stderr = log
	detach(cmd)
	return cmd.Start()
}

// Stop asks the process to stop, and shows the rest of its output until it has ended. If ctx ends first, it returns ErrRunning.
func (d Dir) Stop(ctx context.Context, output io.Writer) error {
	shown, _ := strconv.ParseInt(fsutil.Load(d.path(stopFile)), 10, 64) // a step that was killed has left no number
	if err := fsutil.Save(d.path(stopFile), strconv.FormatInt(shown, 10)); err != nil {
		return err
	}
	_, err := d.follow(ctx, output, shown, func() bool { return !d.isRunning() })
	if err != nil && ctx.Err() != nil {
		return ErrRunning
	}
	return err
}

// follow copies the log from an offset, and returns the offset that it has reached.
func (d Dir) follow(ctx context.Context, output io.Writer, offset int64, hasEnded func() bool) (int64, error) {
	log, err := os.Open(d.path(logFile))
	if err != nil {
		return offset, err
	}
	defer log.Close()
	if _, err := log.Seek(offset, io.SeekStart); err != nil {
		return offset, err
	}
	for {
		isLast := hasEnded()
		copied, _ := io.Copy(output, log) // a broken output is no reason to stop an apply
		offset += copied
		if isLast {
			return offset, nil
		}
		select {
		case <-ctx.Done():
			return offset, ctx.Err()
		case <-time.After(pollInterval):
		}
	}
}

// Enter is called by the process. The context ends when the process is asked to stop. leave says that it has ended.
func (d Dir) Enter(ctx context.Context) (_ context.Context, leave func(), err error) {
	lock := flock.New(d.path(lockFile))
	if err := lock.RLock(); err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	leave = func() {
		cancel()
		_ = lock.Unlock() // the end of the process does it too
	}
	isStopped := func() bool { return fsutil.Exists(d.path(stopFile)) || !d.Exists() }
	if isStopped() { // Stop has found the lock free, and does not wait
		cancel()
	}
	go func() {
		defer cancel()
		for ctx.Err() == nil && !isStopped() {
			time.Sleep(pollInterval)
		}
	}()
	return ctx, leave, nil
}

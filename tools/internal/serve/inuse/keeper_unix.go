//go:build unix

package inuse

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// The locks belong to a child process, the keeper, which lives as long as its parent. That parent usually becomes the tool, so signals,
// streams and the exit code need no forwarding. The tool cannot have the locks itself: it would lose a record lock by reading the
// directory, and would pass a flock on to a daemon that a provisioner leaves behind.

// keeperName is the name under which this program is a keeper. Its arguments are the number of its parent, and the paths to lock.
const keeperName = "tfmirror-keeper"

// init lets each program that can call Hold serve as its keeper, including a test.
func init() {
	if len(os.Args) > 2 && os.Args[0] == keeperName {
		parent, _ := strconv.Atoi(os.Args[1])
		keep(parent, os.Args[2:])
		os.Exit(0)
	}
}

// holdShared returns when the keeper has the locks, or when ctx ends. The keeper then still takes those that become available.
func holdShared(ctx context.Context, dirs, files []string) (release func()) {
	program, _ := os.Executable() // without it, Start fails
	keeper := &exec.Cmd{
		Path: program, Args: slices.Concat([]string{keeperName, strconv.Itoa(os.Getpid())}, dirs, files), Env: []string{},
		SysProcAttr: &syscall.SysProcAttr{Setsid: true}, // out of reach of Ctrl-C, Ctrl-Z and a hangup
	}
	output, err := keeper.StdoutPipe()
	if err != nil || keeper.Start() != nil {
		return func() {}
	}
	stop := context.AfterFunc(ctx, func() { _ = output.Close() })
	defer stop()
	_, _ = io.Copy(io.Discard, output)
	return func() {
		_ = keeper.Process.Kill()
		_ = keeper.Wait()
	}
}

// keep closes its output when each lock is taken or has failed, and returns when its parent has ended.
func keep(parent int, paths []string) {
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP) // a supervisor may signal every process of a job
	closeInherited()
	var locking sync.WaitGroup
	for _, path := range paths {
		locking.Go(func() { lockShared(path, parent) })
	}
	go func() {
		locking.Wait()
		_ = os.Stdout.Close()
	}()
	for os.Getppid() == parent {
		time.Sleep(pollInterval)
	}
}

// closeInherited keeps the caller's pipes and locks from outlasting the tool, as under `flock FILE terraform apply`.
func closeInherited() {
	for fd := 3; fd < 256; fd++ {
		if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); err == nil && flags&unix.FD_CLOEXEC == 0 { // Go sets that for its own
			_ = unix.Close(fd)
		}
	}
}

// lockShared takes a record lock, as Bazel does, on a directory or a file. The length of the lock names the keeper and its parent.
// After any error, nothing is kept.
func lockShared(path string, parent int) {
	fd, err := unix.Open(path, unix.O_RDONLY, 0)
	if errors.Is(err, unix.ENOENT) {
		fd, err = unix.Open(path, unix.O_RDONLY|unix.O_CREAT, 0o644)
	}
	if err != nil {
		return
	}
	lock := unix.Flock_t{Type: unix.F_RDLCK, Len: int64(os.Getpid())<<32 | int64(parent)}
	if unix.FcntlFlock(uintptr(fd), unix.F_SETLK, &lock) != nil { // comes first, since a file system may lock without being able to wait
		// EACCES can mean another holder or a lasting refusal. Only the kernel knows which, so it does the waiting.
		_ = unix.FcntlFlock(uintptr(fd), unix.F_SETLKW, &lock)
	}
}

// holderOf only asks, so it needs no right to write to another user's directory. process is the keeper's parent, or 0 if the keeper counts
// processes differently, as in a container.
func holderOf(dir string) (process int, isHeld bool) {
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return 0, false
	}
	defer unix.Close(fd)
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	if err := unix.FcntlFlock(uintptr(fd), unix.F_GETLK, &lock); err != nil || lock.Type == unix.F_UNLCK {
		return 0, false
	}
	if lock.Len>>32 == int64(lock.Pid) {
		process = int(int32(lock.Len))
	}
	return process, true
}

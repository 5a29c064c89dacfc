package inuse

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// giveUp ends a test that would hang.
const giveUp = 20 * time.Second

func setPatience(t *testing.T, d time.Duration) {
	before := patience
	patience = d
	t.Cleanup(func() { patience = before })
}

// hold fails if Hold does not return by itself.
func hold(t *testing.T, dir string, programs ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), giveUp)
	defer cancel()
	t.Cleanup(Hold(ctx, []Guard{{Dir: dir, Turn: t.TempDir()}}, programs))
	if ctx.Err() != nil {
		t.Fatal("Hold hangs")
	}
}

func awaitLock(t *testing.T, path string) {
	t.Helper()
	for deadline := time.Now().Add(giveUp); time.Now().Before(deadline); time.Sleep(pollInterval / 5) {
		if _, isHeld := holderOf(path); isHeld {
			return
		}
	}
	t.Fatalf("%s is not held", path)
}

// failRecordLocks answers each request for a record lock with an error, as a security module or a network file system may. That holds
// for the thread of this test, which ends with it, and for the processes that it starts.
func failRecordLocks(t *testing.T, errno unix.Errno) {
	const load, jumpIfEqual, answer = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ, unix.BPF_RET
	const callNumber, secondArgument = 0, 24 // offsets in seccomp_data, for a little-endian processor
	filter := []unix.SockFilter{
		{Code: load, K: callNumber},
		{Code: jumpIfEqual, K: unix.SYS_FCNTL, Jf: 4},
		{Code: load, K: secondArgument},
		{Code: jumpIfEqual, K: unix.F_SETLK, Jt: 1},
		{Code: jumpIfEqual, K: unix.F_SETLKW, Jf: 1},
		{Code: answer, K: unix.SECCOMP_RET_ERRNO | uint32(errno)},
		{Code: answer, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	runtime.LockOSThread()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		t.Skip("cannot restrict this thread:", err)
	}
	if _, _, err := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program))); err != 0 {
		t.Skip("cannot filter system calls:", err)
	}
}

func TestFailedLockIsNotAwaited(t *testing.T) {
	setPatience(t, 2*giveUp)
	for _, errno := range []unix.Errno{unix.EACCES, unix.EAGAIN, unix.ENOLCK, unix.EINTR} {
		t.Run(unix.ErrnoName(errno), func(t *testing.T) {
			dir := t.TempDir()
			failRecordLocks(t, errno)
			if hold(t, dir); Check(dir) != nil {
				t.Error("the lock has not failed")
			}
		})
	}
}

// cachedProgram returns a program in a cache like Bazel's, and the path of that cache's lock.
func cachedProgram(t *testing.T) (program, lock string) {
	cache := t.TempDir()
	program = filepath.Join(cache, "hash", "entry", "terraform")
	entry := filepath.Dir(program)
	if err := errors.Join(os.MkdirAll(entry, 0o755), os.WriteFile(entry+".recorded_inputs", nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	return program, filepath.Join(cache, "gc_lock")
}

// collectGarbage takes the lock of a cache as Bazel does.
func collectGarbage(t *testing.T, lock string) (end func()) {
	file, err := os.Create(lock)
	if err == nil {
		err = unix.FcntlFlock(file.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})
	}
	if err != nil {
		t.Fatal(err)
	}
	return func() { _ = file.Close() }
}

func TestGarbageCollectionIsAwaited(t *testing.T) {
	setPatience(t, 2*giveUp)
	program, lock := cachedProgram(t)
	collection := time.AfterFunc(4*pollInterval, collectGarbage(t, lock))
	hold(t, t.TempDir(), program)
	if _, isHeld := holderOf(lock); collection.Stop() || !isHeld {
		t.Error("Hold has returned without the lock")
	}
}

// A lock that does not come neither stops the apply, nor costs it the other locks.
func TestKeeperThatDoesNotAnswerGoesOn(t *testing.T) {
	setPatience(t, pollInterval)
	ofStoppedServer, busy := cachedProgram(t)
	end := collectGarbage(t, busy)
	ofHungDisk, unopenable := cachedProgram(t)
	if err := unix.Mkfifo(unopenable, 0o644); err != nil {
		t.Fatal(err)
	}
	ofOtherCache, free := cachedProgram(t)
	dir := t.TempDir()
	hold(t, dir, ofStoppedServer, ofHungDisk, ofOtherCache)
	awaitLock(t, dir)
	awaitLock(t, free)
	end()
	awaitLock(t, busy)
}

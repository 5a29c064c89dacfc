package wrapper

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"rules_tf_mirror/tools/internal/serve/packages/unpacked"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// sharedVariable names a private directory in which the plans of one command of with_mirror share the providers' schemas.
const sharedVariable = "TFMIRROR_SHARED"

// WithSharedDir returns the environment of a command that replaces this process, and whose plans share the providers' schemas.
func WithSharedDir(environ process.Env) process.Env {
	return environ.With(sharedVariable, sharedDirOf(os.Getpid()))
}

// sharedDir returns the directory of a plan. After --env, with_mirror runs no command, so the plans that one process starts share one.
func sharedDir(environ process.Env) string {
	if dir := environ.Get(sharedVariable); dir != "" {
		return dir
	}
	return sharedDirOf(os.Getppid())
}

// sharedDirOf creates the directory of a process, and removes those of the processes that have ended. It returns an empty text if
// that fails, which costs only time.
func sharedDirOf(pid int) string {
	parent, err := unpacked.CacheDir("commands")
	if err != nil {
		return ""
	}
	for _, name := range fsutil.Names(parent) {
		if owner, err := strconv.Atoi(name); err == nil && hasEnded(owner) {
			_ = os.RemoveAll(filepath.Join(parent, name))
		} else {
			// Some processes do not end, such as a shell or the first process of a container. Each change of their environment adds a schema.
			fsutil.RemoveOlder(filepath.Join(parent, name), time.Hour)
		}
	}
	dir := filepath.Join(parent, strconv.Itoa(pid))
	if os.MkdirAll(dir, 0o700) != nil {
		return ""
	}
	return dir
}

func hasEnded(pid int) bool {
	found, err := os.FindProcess(pid)
	if err != nil {
		return true
	}
	defer found.Release()
	return errors.Is(found.Signal(syscall.Signal(0)), os.ErrProcessDone)
}

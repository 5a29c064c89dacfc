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

// WithSharedDir creates a directory for this process, and returns environ with TFMIRROR_SHARED set to it. The command that replaces this
// process passes it on to all its plans, which share the providers' schemas there.
func WithSharedDir(environ process.Env) process.Env {
	return environ.With(sharedVariable, sharedDirOf(os.Getpid()))
}

// sharedDir returns the directory in which a plan shares the providers' schemas with other plans: TFMIRROR_SHARED, or else that of the
// parent process. The variable is unset after --env, where with_mirror runs no command.
func sharedDir(environ process.Env) string {
	if dir := environ.Get(sharedVariable); dir != "" {
		return dir
	}
	return sharedDirOf(os.Getppid())
}

// sharedDirOf creates and returns the cache directory for the schemas of the process pid, and removes the directories of processes that
// have ended. It returns "" if that fails, which costs only time.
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

package withmirror

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"rules_tf_mirror/tools/internal/run/withmirror/unpacked"
	"rules_tf_mirror/tools/internal/run/withmirror/wrapper"
	"rules_tf_mirror/tools/internal/support/process"
)

// WithSharedDir returns the environment of a command whose plans share the providers' schemas. That command replaces this process,
// so the directory is named after the process, and a later command removes it. Losing it costs only time.
func WithSharedDir(environ process.Env) process.Env {
	parent, err := unpacked.CacheDir("commands")
	if err != nil {
		return environ
	}
	entries, _ := os.ReadDir(parent)
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil && (pid == os.Getpid() || hasEnded(pid)) {
			_ = os.RemoveAll(filepath.Join(parent, entry.Name()))
		}
	}
	dir := filepath.Join(parent, strconv.Itoa(os.Getpid()))
	if os.Mkdir(dir, 0o700) != nil {
		return environ
	}
	return environ.With(wrapper.SharedVariable, dir)
}

func hasEnded(pid int) bool {
	found, err := os.FindProcess(pid)
	if err != nil {
		return true
	}
	defer found.Release()
	return errors.Is(found.Signal(syscall.Signal(0)), os.ErrProcessDone)
}

package schemacache

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/go-plugin"
)

// ErrKilled says that a provider has failed because of its machine, as when memory is short. Another attempt may succeed.
var ErrKilled = errors.New("the provider was killed or timed out")

// exitOfKilledChild is the exit code of a shell script whose command got SIGKILL.
const exitOfKilledChild = 128 + int(syscall.SIGKILL)

// endedBySIGKILL reports whether a process was killed by SIGKILL, or has exited with code 137, as a script does whose command was killed.
// It is false for a nil state.
func endedBySIGKILL(state *os.ProcessState) bool {
	if state == nil {
		return false
	}
	status, ok := state.Sys().(syscall.WaitStatus)
	return state.ExitCode() == exitOfKilledChild || ok && status.Signaled() && status.Signal() == syscall.SIGKILL
}

// wasKilledAtStart reports whether a provider could not be connected because it timed out or something else killed it. err is the error of
// go-plugin, and state that of the ended process. SIGKILL alone does not tell: go-plugin itself kills a provider that has printed something
// else than a handshake, and its errors differ only in their texts.
func wasKilledAtStart(err error, state *os.ProcessState) bool {
	says := func(text string) bool { return strings.Contains(err.Error(), text) }
	switch {
	case says("timeout while waiting for plugin to start"):
		return true
	case says("exited before we could connect"), says("Failed to read any lines"):
		return endedBySIGKILL(state)
	}
	return state != nil && state.ExitCode() == exitOfKilledChild
}

// exitsSoon waits up to two seconds for a provider whose connection has broken, and reports whether it has exited. A script ends a moment
// after its command.
func exitsSoon(client *plugin.Client) bool {
	for deadline := time.Now().Add(2 * time.Second); !client.Exited() && time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
	}
	return client.Exited()
}

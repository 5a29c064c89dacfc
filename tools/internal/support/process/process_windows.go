package process

import (
	"io"
	"os"
	"os/exec"
)

// setProcessGroup reports whether Ctrl-C reaches both processes, as it always does here.
func setProcessGroup(*exec.Cmd) bool { return true }

// InterruptIfOrphaned does nothing: one process cannot interrupt another here.
func InterruptIfOrphaned(*os.Process) (disarm func()) { return func() {} }

// KillIfOrphaned does nothing.
func KillIfOrphaned(*os.Process) (disarm func()) { return func() {} }

// startRelay starts none, like relayOutput.
func startRelay(io.Writer) (pipe *os.File, wait func()) { return nil, nil }

// relayOutput does nothing: a broken pipe kills no process here.
func relayOutput(*exec.Cmd) (wait func()) { return func() {} }

// signalGroup does nothing: no child has a group of its own here.
func signalGroup(*os.Process, os.Signal) {}

//go:build unix

package process

import (
	"io"
	"io/fs"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
)

// startCompanion starts a shell command that outlives this process, and that no signal to its group reaches. The command
// reads from the returned pipe, and wait returns when it has ended. Without /bin/sh the pipe is nil.
func startCompanion(script, argument string, output io.Writer) (pipe *os.File, wait func()) {
	input, pipe, err := os.Pipe()
	if err != nil {
		return nil, nil
	}
	defer input.Close()
	cmd := exec.Command("/bin/sh", "-c", script, argument)
	cmd.Env = []string{}
	cmd.Dir = "/"
	cmd.Stdin = input
	cmd.Stdout = output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if cmd.Start() != nil {
		pipe.Close()
		return nil, nil
	}
	return pipe, func() {
		pipe.Close()
		_ = cmd.Wait()
	}
}

// InterruptIfOrphaned interrupts a child once if this process dies before it calls disarm. Linux's parent-death signal
// cannot be disarmed after an interrupt, and can come once for each thread.
func InterruptIfOrphaned(child *os.Process) (disarm func()) {
	return ifOrphaned(`kill -INT "$0"`, child)
}

// KillIfOrphaned kills a child, and its process group if it leads one, if this process dies before it calls disarm.
func KillIfOrphaned(child *os.Process) (disarm func()) {
	return ifOrphaned(`kill -s KILL -- "-$0" || kill -s KILL "$0"`, child)
}

func ifOrphaned(script string, child *os.Process) (disarm func()) {
	pipe, wait := startCompanion("read -r line || "+script, strconv.Itoa(child.Pid), nil)
	if pipe == nil {
		return func() {}
	}
	return sync.OnceFunc(func() {
		_, _ = pipe.WriteString("\n")
		wait()
	})
}

// relayOutput puts a relay between a command and its output pipes. A write to a pipe without a reader would kill
// terraform; the relay discards the rest instead. wait returns when all output has been passed on.
func relayOutput(cmd *exec.Cmd) (wait func()) {
	isOneFile := sameFile(cmd.Stdout, cmd.Stderr)
	var waitOut, waitErr func()
	cmd.Stdout, waitOut = relay(cmd.Stdout)
	if isOneFile { // one relay keeps the order
		cmd.Stderr = cmd.Stdout
		return waitOut
	}
	cmd.Stderr, waitErr = relay(cmd.Stderr)
	return func() {
		waitOut()
		waitErr()
	}
}

func relay(output io.Writer) (input io.Writer, wait func()) {
	if info := stat(output); info != nil && info.Mode()&(fs.ModeNamedPipe|fs.ModeSocket) != 0 {
		if pipe, wait := startRelay(output); pipe != nil {
			return pipe, wait
		}
	}
	return output, func() {}
}

func startRelay(output io.Writer) (pipe *os.File, wait func()) {
	return startCompanion("command -p cat || command -p cat >/dev/null", "relay", output)
}

// stat returns nil for a writer that is not a file.
func stat(w io.Writer) fs.FileInfo {
	file, _ := w.(*os.File)
	info, _ := file.Stat()
	return info
}

func sameFile(a, b io.Writer) bool { return os.SameFile(stat(a), stat(b)) }

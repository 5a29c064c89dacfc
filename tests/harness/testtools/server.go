package testtools

import (
	"bytes"
	"net"
	"os/exec"
	"testing"
)

// startServer starts a command that has the test's context. A failed test logs the end of the server's standard error.
func startServer(t testing.TB, name string, cmd *exec.Cmd) {
	t.Helper()
	var log bytes.Buffer
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cmd.Wait(); t.Failed() { // the context has killed it, unless it has ended by itself
			t.Logf("%s: %v\n%s", name, err, log.Bytes()[max(log.Len()-2000, 0):])
		}
	})
}

func freePorts(t testing.TB, n int) (ports []int) {
	for range n {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		ports = append(ports, listener.Addr().(*net.TCPAddr).Port)
	}
	return ports
}

package testtools

import (
	"bytes"
	"fmt"
	"math/rand/v2"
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

// freePorts returns unused ports for a server that binds them itself, which can take seconds. They lie below the ephemeral ports, which
// the system would meanwhile give to other tests' sockets.
func freePorts(t testing.TB, n int) (ports []int) {
	const lowest, firstEphemeral = 10000, 32768
	for _, offset := range rand.Perm(firstEphemeral - lowest) {
		listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", lowest+offset))
		if err != nil {
			continue
		}
		_ = listener.Close()
		if ports = append(ports, lowest+offset); len(ports) == n {
			return ports
		}
	}
	t.Fatalf("127.0.0.1 has %d free ports, want %d", len(ports), n)
	return nil
}

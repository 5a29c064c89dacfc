package testtools

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"
)

// StartBazelRemote starts the bazel-remote that $BAZEL_REMOTE names, and returns its address, such as
// grpc://127.0.0.1:9092. It is a remote cache and a remote downloader, and gets env as its environment. Without the
// variable the test is skipped, in CI too.
func StartBazelRemote(t testing.TB, env []string) string {
	t.Helper()
	Long(t)
	program := os.Getenv("BAZEL_REMOTE")
	if program == "" {
		t.Skip("BAZEL_REMOTE names no bazel-remote; tests/cmd/bazel_remote/go.mod says how to build it")
	}
	ports := freePorts(t, 2)
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	cmd := exec.Command(program, "--dir="+t.TempDir(), "--max_size=5", "--grpc_address="+address,
		fmt.Sprintf("--http_address=127.0.0.1:%d", ports[1]), "--experimental_remote_asset_api")
	cmd.Env = env
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // it says that the process was killed
	})
	for range 100 {
		if connection, err := net.Dial("tcp", address); err == nil {
			_ = connection.Close()
			return "grpc://" + address
		}
		time.Sleep(100 * time.Millisecond)
	}
	t.Fatalf("%s does not listen on %s", program, address)
	return ""
}

package testtools

import (
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"rules_tf_mirror/tests/harness/isolate"
)

// hasOnlyLoopback reports whether this process can reach no other machine.
func hasOnlyLoopback() bool {
	interfaces, err := net.Interfaces()
	return err == nil && len(interfaces) == 1 && interfaces[0].Flags&net.FlagLoopback != 0
}

// WithoutNetwork runs the body of a top-level test in a child process, whose network namespace has only loopback.
func WithoutNetwork(t *testing.T, body func(*testing.T), flags ...string) {
	Long(t)
	const marker = "TEST_WITHOUT_NETWORK"
	if os.Getenv(marker) != "" {
		if err := enableLoopback(); err != nil {
			t.Skipf("cannot enable the loopback interface: %v", err)
		}
		body(t)
		return
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], append(flags, "-test.v", "-test.run=^"+t.Name()+"$")...)
	cmd.Env = append(isolate.UserEnviron(), marker+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	out, err := cmd.CombinedOutput()
	switch {
	case cmd.Process == nil:
		t.Skipf("cannot create a network namespace: %v", err)
	case err != nil:
		t.Fatalf("%v\n%s", err, out)
	case strings.Contains(string(out), "--- SKIP: "+t.Name()+" "):
		t.Skipf("%s", out)
	}
}

// StartIsolatedS3 is StartS3 for the aws provider. It skips the test unless the network namespace has only loopback.
func StartIsolatedS3(t testing.TB) *S3 {
	Long(t)
	if !hasOnlyLoopback() {
		t.Skip("this needs a network namespace that has only loopback: run it under `unshare -rn`")
	}
	if err := enableLoopback(); err != nil {
		t.Skipf("cannot enable the loopback interface: %v", err)
	}
	return StartS3(t)
}

func enableLoopback() error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	request, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_UP | unix.IFF_LOOPBACK | unix.IFF_RUNNING)
	return unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request)
}

//go:build unix

package roots

import (
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"rules_tf_mirror/tests/harness/testtools"
)

const (
	fastPlans   = "--@rules_tf_mirror//tf:fast_plans"
	noFastPlans = "--no@rules_tf_mirror//tf:fast_plans"
)

// probe notes the proxy's socket, and the process IDs of its provider and itself.
const probe = `terraform {
  required_providers { external = { source = "` + host + `/acme/external" } }
}
data "external" "it" {
  program = ["sh", "-c", <<-END
    find "$TMPDIR" -type s -name 1 >socket
    echo $PPID $$ >pids
    if [ -e block ]; then exec sleep 300; fi
    echo {}
  END
  ]
}`

func testFastPlans(m monorepo) {
	m.publish(testtools.Providers(m.TB), "external")
	m.replace("MODULE.bazel", `mirror = [`, `mirror = ["`+host+`/acme/external:1.0.0", `)
	m.root("fast", probe, "", "")
	temp, err := os.MkdirTemp("/tmp", "")
	m.must(err)
	defer os.RemoveAll(temp)
	m = m.withEnv("TMPDIR="+temp, "TFMIRROR_FAST_PLANS=always") // the provider is small
	for _, c := range []struct {
		script string
		isFast bool
	}{
		{"roots plan //fast:tf --build-flag=" + fastPlans + "=false", false},
		{"bazel run " + noFastPlans + " " + target + " -- plan //fast:tf", false},
		{"bazel run " + target + " -- plan //fast:tf", true},
	} {
		m.sh(0, c.script)
		m.equal(m.read("fast/socket") != "", c.isFast)
	}

	m.sh(0, "bazel run --script_path=../bin/fast "+fastPlans+" //fast:tf")
	m.write("fast/block", "")
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGKILL} {
		m.must(os.Remove(m.Path("fast/pids")))
		cmd := m.command("exec fast plan")
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		m.must(cmd.Start())
		m.await("the data source", func() bool { return m.read("fast/pids") != "" })
		dir, err := os.Stat(filepath.Dir(strings.TrimSpace(m.read("fast/socket"))))
		m.must(err, syscall.Kill(-cmd.Process.Pid, signal))
		m.equal(dir.Mode().Perm(), os.FileMode(0o700))
		_ = cmd.Wait()
		m.awaitEndOfProbe()
		if signal != syscall.SIGKILL {
			m.equal(cmd.ProcessState.ExitCode(), 1)
			left, _ := filepath.Glob(temp + "/*")
			m.equal(left, []string(nil))
		}
	}
	m.run("terminal", testFastPlanAtTerminal)
}

// awaitEndOfProbe waits until the provider and its program have ended, and the state is unlocked.
func (m monorepo) awaitEndOfProbe() {
	for field := range strings.FieldsSeq(m.read("fast/pids")) {
		pid, err := strconv.Atoi(field)
		m.must(err)
		m.await("the end of process "+field, func() bool { return syscall.Kill(pid, 0) != nil })
	}
	m.await("the release of the lock", func() bool { return m.read("fast/.terraform.tfstate.lock.info") == "" })
}

// Ctrl-C reaches terraform once, so it shuts down gracefully.
func testFastPlanAtTerminal(m monorepo) {
	m.requireScript()
	m.must(os.Remove(m.Path("fast/pids")))
	var output strings.Builder
	cmd := m.command("exec script -qec 'exec fast plan' " + os.DevNull)
	cmd.Stdout = &output
	keyboard, err := cmd.StdinPipe()
	m.must(err, cmd.Start())
	m.await("the data source", func() bool { return m.read("fast/pids") != "" })
	_, err = io.WriteString(keyboard, "\x03")
	m.must(err)
	_ = cmd.Wait()
	m.awaitEndOfProbe()
	m.equal(cmd.ProcessState.ExitCode(), 1)
	m.equal(strings.Count(output.String(), "Interrupt received"), 1)
	m.equal(strings.Count(output.String(), "Two interrupts"), 0)
}

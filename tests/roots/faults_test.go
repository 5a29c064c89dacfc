//go:build unix

package roots

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// waits has a resource that waits for the file "go", and one that follows it.
const waits = `resource "terraform_data" "first" {
  input = "first"
  provisioner "local-exec" { command = "echo 1 > started; until test -e go; do sleep 0.05; done" }
}
resource "terraform_data" "second" {
  input      = "second"
  depends_on = [terraform_data.first]
}`

func (m monorepo) await(what string, condition func() bool) {
	m.Helper()
	for deadline := time.Now().Add(3 * time.Minute); !condition(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			m.Fatalf("gave up waiting for %s", what)
		}
	}
}

// However its caller ends, terraform is interrupted once, and saves and unlocks the state.
func testCallerEnds(m monorepo) {
	m.root("ends", waits, "data = []", "")
	m.sh(0, "bazel build //ends:tf")
	const single, many = "exec bazel-bin/ends/tf apply -auto-approve", "exec roots apply --auto-approve //ends:tf"
	for _, c := range []struct {
		script  string
		signals []syscall.Signal
		want    string
	}{
		{single, []syscall.Signal{syscall.SIGHUP, syscall.SIGHUP, syscall.SIGTERM}, "first"},
		{single, []syscall.Signal{syscall.SIGKILL}, "first"},
		{many, []syscall.Signal{syscall.SIGHUP}, "first"},
		{many, []syscall.Signal{syscall.SIGKILL}, "first"},
		{"trap '' HUP; " + single, []syscall.Signal{syscall.SIGHUP}, "first second"}, // as nohup does
	} {
		m.sh(0, "rm -f ends/started ends/go ends/*.tfstate*")
		cmd := m.command(c.script)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		output, err := cmd.StdoutPipe()
		m.must(err)
		cmd.Stderr = cmd.Stdout
		m.must(cmd.Start())
		m.await("the apply", func() bool { return m.read("ends/started") != "" })
		if c.want == "first" { // as a `tee` that the signal ends
			m.must(output.Close())
		} else {
			go func() { _, _ = io.Copy(io.Discard, output) }()
		}
		for _, signal := range c.signals {
			_ = syscall.Kill(-cmd.Process.Pid, signal)
		}
		if c.want != "first" {
			m.write("ends/go", "")
		}
		_ = cmd.Wait()
		m.await("the unlock", func() bool { return m.read("ends/.terraform.tfstate.lock.info") == "" })
		if got := m.parseState(m.read("ends/terraform.tfstate")).names(); got != c.want {
			m.Errorf("%s, %v: the state has %q, want %q", c.script, c.signals, got, c.want)
		}
	}
}

func (s state) names() string {
	var names []string
	for _, resource := range s.Resources {
		names = append(names, resource.Name)
	}
	return strings.Join(names, " ")
}

// A limit on terraform's file size stands for a full disk.
func testFullDisk(m monorepo) {
	if _, err := exec.LookPath("prlimit"); err != nil {
		m.Skip("no prlimit on PATH")
	}
	const value = "##[kept] as it is"
	m.root("full", `resource "terraform_data" "it" {
  input = "`+value+`"
  provisioner "local-exec" { command = "prlimit --pid $PPID --fsize=100" }
}`, "data = []", "")
	for _, script := range []string{"roots apply --auto-approve //full:tf", "bazel-bin/full/tf apply -auto-approve -no-color"} {
		output := m.refuses(script)
		_, printed, _ := strings.Cut(output, "\n{\n")
		printed, _, _ = strings.Cut(printed, "\n}\n")
		m.equal(m.inputs("{"+printed+"}"), value)
		m.sh(0, "rm full/terraform.tfstate*; ! ls full/errored*")
	}
}

// requireScript skips a test that needs a terminal, if there is no program to provide one.
func (m monorepo) requireScript() {
	if out, _ := exec.Command("script", "--version").Output(); !bytes.Contains(out, []byte("util-linux")) {
		m.Skip("no script of util-linux on PATH")
	}
}

// At a terminal, apply asks about a plan with flags, and about one for another account.
func testTerminal(m monorepo) {
	m.requireScript()
	m.root("asks", "variable \"v\" { default = \"default\" }\nresource \"terraform_data\" \"it\" { input = var.v }", "data = []", "")
	m.sh(0, "bazel build //asks:tf")
	for _, c := range []struct{ plan, apply, want string }{
		{"tf plan -var=v=a", "tf apply", ""},
		{"AWS_PROFILE=dev tf plan", "AWS_PROFILE=prod tf apply", ""},
		{"tf plan -var=v=a", "CI=1 tf apply", "a"},
		{"tf plan", "tf apply", "default"},
	} {
		m.try("PATH=$PWD/bazel-bin/asks:$PATH; " + c.plan + "; echo no | script -qec '" + c.apply + "' " + os.DevNull)
		if got := m.inputs(m.read("asks/terraform.tfstate")); got != c.want {
			m.Errorf("%+v: the state has %q", c, got)
		}
	}
}

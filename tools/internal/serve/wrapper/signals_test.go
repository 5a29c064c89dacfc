//go:build unix

package wrapper_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/serve/fastplan"
)

// works stands for a tool with a child, and reports on descriptor 3 which signals the two have got. It then fails as an attempt does
// that the wrapper would repeat.
const works = `trap 'echo INT >&3; stopped=1' INT
trap 'echo TERM >&3; stopped=1' TERM
(echo started >&3; exec sleep 20 3>&-) >/dev/null 2>&1 &
until [ "$stopped" ]; do sleep 0.05; done
sleep 0.3
kill -KILL $!; wait $!; echo "child $?" >&3
echo 'Error: no schema available. Could not resolve provider ` + host + `/acme/other: it is missing' >&2
exit 1`

// answers stands for a query of with_mirror's own. Its answer comes when nothing waits for it any more.
const answers = `echo started >&3; while kill -0 $PPID; do sleep 0.05; done`

type cancellation struct {
	signal                  syscall.Signal
	isForGroup, hasTerminal bool
}

type cancelled struct {
	code    int
	report  string // of works
	started string
}

// cancel signals a job as soon as the spy runs a script for a command, and waits for all its processes.
func (b *bed) cancel(t *testing.T, cmd *exec.Cmd, command, script string, c cancellation) cancelled {
	b.started()
	b.before(command, script)
	reader, writer, err := os.Pipe()
	b.must(err, reader.SetDeadline(time.Now().Add(2*time.Minute)))
	defer reader.Close()
	cmd.ExtraFiles = []*os.File{writer}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: c.hasTerminal}
	if c.hasTerminal {
		terminal, closeTerminal := testtools.OpenTerminal(t, 80)
		defer closeTerminal()
		cmd.Stdin = terminal
	}
	b.must(cmd.Start(), writer.Close())
	reports := bufio.NewReader(reader)
	if _, err := reports.ReadString('\n'); err != nil {
		t.Fatalf("%s has not started, but %q: %v", command, b.started(), err)
	}
	target := cmd.Process.Pid
	if c.isForGroup {
		target = -target
	}
	if c.signal == syscall.SIGKILL || c.signal == syscall.SIGHUP {
		time.Sleep(500 * time.Millisecond) // the wrapper prepares for these only after it has started its child
	}
	b.must(syscall.Kill(target, c.signal))
	_ = cmd.Wait()
	report, err := io.ReadAll(reports)
	if err != nil {
		t.Fatalf("a process goes on: %v", err)
	}
	return cancelled{cmd.ProcessState.ExitCode(), string(report), b.started()}
}

func cancellations() (all []cancellation) {
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGKILL} {
		for _, isForGroup := range []bool{false, true} {
			all = append(all, cancellation{signal, isForGroup, false}, cancellation{signal, isForGroup, true})
		}
	}
	return all
}

// The table has each place where with_mirror has the tool or Terragrunt as a child, and apply, for which it becomes the tool.
func TestCancelledJob(t *testing.T) {
	t.Parallel()
	unit := fmt.Sprintf("terraform { source = \"tfr://%s?version=%s\" }\n", netModule, older)
	for started, place := range map[string]struct {
		line, script string
		files        map[string]string
	}{
		"apply":         {line: "terraform apply", script: works},
		"hidden-init":   {line: "terraform init", script: works},
		"fast-plan":     {line: "terraform plan", script: works},
		"fast-show":     {line: "terraform show saved", script: works},
		"fast-validate": {line: "terraform validate", script: works},
		"stack":         {line: "terragrunt run --all apply", script: works, files: map[string]string{"terragrunt.stack.hcl": ""}},
		"version":       {line: "--local terraform apply", script: answers},
		"hidden-state":  {line: "terraform plan", script: answers, files: map[string]string{"terraform.tfstate": `{"encrypted_data": "a"}`}},
		"render": {
			line: "terragrunt apply", script: answers, files: map[string]string{"terragrunt.hcl": "", "terragrunt.autoinclude.hcl": unit},
		},
	} {
		t.Run(started, func(t *testing.T) {
			b := terraformCheckout(t).with(fastplan.ModeVariable + "=always")
			spy := filepath.Join(b.home, "bin", "terraform")
			b = b.withTerragrunt(spy)
			b.want(0, "hidden-init", "init")
			b.want(0, "fast-plan", "plan", "-out=saved")
			for name, text := range place.files {
				b.write(name, text)
			}
			command := started[strings.Index(started, "-")+1:]
			for _, c := range cancellations() {
				t.Run(fmt.Sprintf("%s, group %t, terminal %t", c.signal, c.isForGroup, c.hasTerminal), func(t *testing.T) {
					got := b.cancel(t, b.withMirror(strings.Fields(place.line)...), command, place.script, c)
					want := []string{""}
					if c.signal == syscall.SIGKILL {
						want = append(want, "INT\nchild 137\n") // so that it can save its state
					} else if place.script == works {
						want = []string{b.cancel(t, b.command(spy, command), command, works, c).report}
					}
					if got.code == 0 || got.started != started || !slices.Contains(want, got.report) {
						t.Errorf("got %#v, want a failure, no further command, and a report of %q", got, want)
					}
				})
			}
		})
	}
}

// A child in a terminal ignores SIGHUP, and is interrupted instead. That must not spare the command which follows it.
func TestClosedTerminalStopsAStack(t *testing.T) {
	if signal.Ignored(syscall.SIGHUP) {
		t.Skip("the tests run under nohup")
	}
	w := terraformCheckout(t)
	b := w.withTerragrunt(filepath.Join(w.home, "bin", "terraform"))
	b.write("terragrunt.stack.hcl", "")
	hangup := cancellation{signal: syscall.SIGHUP, isForGroup: true, hasTerminal: true}
	for command, want := range map[string]string{"stack": "stack", "run": "stack run"} {
		got := b.cancel(t, b.withMirror("terragrunt", "run", "--all", "apply"), command, works, hangup)
		if got.code == 0 || got.started != want {
			t.Errorf("during %s: %#v", command, got)
		}
	}
}

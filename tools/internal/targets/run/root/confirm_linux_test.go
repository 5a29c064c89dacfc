package root

import (
	"os"
	"syscall"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

func TestLossIsConfirmedAtTerminal(t *testing.T) {
	p := withTerraform(t)
	terminal, shown := testtools.OpenTerminal(t, 80)
	defer shown()
	unreadable, err := os.OpenFile(terminal.Name(), os.O_WRONLY|syscall.O_NOCTTY, 0) // so every question is declined
	p.must(err)
	defer unreadable.Close()
	p.terminal = unreadable
	p.Setenv("CI", "")

	p.write("live/keyed.tf", keyed("1"))
	p.ok("plan")
	p.want(0, "2 added", "apply")

	p.write("live/keyed.tf", keyed("2"))
	p.ok("plan")
	p.stops(errDeclined, "apply")
	p.want(0, "1 destroyed", "apply", "-auto-approve")

	p.write("live/keyed.tf", "")
	p.ok("plan")
	p.stops(errDeclined, "apply")
	p.Setenv("CI", "true")
	p.want(0, "1 destroyed", "apply")
}

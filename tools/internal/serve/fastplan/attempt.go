package fastplan

import (
	"context"
	"os/exec"
	"sync/atomic"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan/heldlog"
	"rules_tf_mirror/tools/internal/support/process"
)

// attempt is a command that has run with the proxies, and whose result has not been printed yet.
type attempt struct {
	code           int
	err            error
	stdout, stderr string // held back
	progress       string // passed on to standard output
	lacksSchema    bool
	signaled       bool // a signal has arrived; no context tells that while Terraform is in the foreground
}

// attached returns Terraform's unstarted process for line, with the proxies added to TF_REATTACH_PROVIDERS.
func (p *Planner) attached(ctx context.Context, line tfcli.CommandLine) *exec.Cmd {
	cmd := p.Root.Command(ctx, line)
	environ := process.Env(cmd.Env)
	cmd.Env = environ.With(tfcli.ReattachVariable, tfcli.JoinReattached(environ.Get(tfcli.ReattachVariable), p.proxies.Reattach))
	return cmd
}

// try runs a command with the proxies, and waits for it even if ctx ends. It holds standard error back from the first diagnostic on,
// returns that part unprinted, and notes whether Terraform has missed the schema of a type. Standard output is treated as in runHeld.
func (p *Planner) try(ctx context.Context, line tfcli.CommandLine) attempt {
	stderr := heldlog.Hold(p.facts.Stderr, tfcli.FirstDiagnostic, "")
	cmd := p.attached(context.WithoutCancel(ctx), line)
	cmd.Stderr = stderr
	a := p.runHeld(cmd, "")
	a.stderr = stderr.Finish()
	a.lacksSchema = tfcli.Log(stderr.All()).LacksSchema()
	return a
}

// runHeld runs cmd in the foreground, and notes whether a signal has arrived meanwhile. With HoldsResult, it passes on the progress on
// standard output, except the lines in earlier, and returns the plan's text instead of printing it.
func (p *Planner) runHeld(cmd *exec.Cmd, earlier string) (a attempt) {
	var stdout *heldlog.Log
	if p.facts.HoldsResult {
		stdout = heldlog.Hold(p.facts.Stdout, tfcli.FirstResult, earlier)
		cmd.Stdout = stdout
	}
	var signaled atomic.Bool
	terminal := p.facts.Terminal
	terminal.Signaled = func() { signaled.Store(true) }
	a.code, a.err = terminal.RunProtected(cmd)
	a.signaled = signaled.Load()
	if stdout != nil {
		a.stdout = stdout.Finish()
		a.progress = stdout.Passed()
	}
	return a
}

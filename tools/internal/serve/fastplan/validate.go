package fastplan

import (
	"bytes"
	"context"
	"errors"
	"os"
	"sync/atomic"

	"rules_tf_mirror/tools/internal/format/tfcli"
)

// Validate runs `validate` with the proxies, and prints the result if the configuration is valid. Otherwise it prints nothing,
// and returns why the plain tool has to run. So every error is the tool's own, with suggestions from the whole schema.
// After a signal, the error is context.Canceled.
func (p *Planner) Validate(ctx context.Context, line tfcli.CommandLine) error {
	defer p.Close()
	p.facts = p.Root.Describe()
	if err := p.checkValidation(line); err != nil {
		return err
	}
	p.proxies = p.newProxies(ctx, line)
	if err := p.add(ctx, p.required()); err != nil {
		return err
	}
	if err := p.serve(tfcli.State{}); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil { // this process is about to exit, and would leave terraform running
		return err
	}
	return p.tryValidation(ctx, line)
}

func (p *Planner) tryValidation(ctx context.Context, line tfcli.CommandLine) error {
	noInput, err := os.Open(os.DevNull) // nobody would see a prompt for a variable
	if err != nil {
		return err
	}
	defer noInput.Close()
	var stdout, stderr bytes.Buffer
	cmd := p.attached(context.WithoutCancel(ctx), line)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	var signaled atomic.Bool
	terminal := p.facts.Terminal
	terminal.Stdin = noInput
	terminal.Signaled = func() { signaled.Store(true) }
	code, err := terminal.RunProtected(cmd)
	switch {
	case err != nil:
		return err
	case code == 0:
		p.Close() // a closed pipe may end this process
		_, _ = stderr.WriteTo(p.facts.Stderr)
		_, _ = stdout.WriteTo(p.facts.Stdout)
		return nil
	case signaled.Load():
		return context.Canceled
	}
	return errors.New("the configuration may be invalid")
}

// checkValidation ignores the backend, which `validate` does not reach.
func (p *Planner) checkValidation(line tfcli.CommandLine) error {
	if err := checkInvocation(line, p.facts.Environ); err != nil {
		return err
	}
	if len(line.Words) > 0 {
		return errors.New("the command names another directory")
	}
	if !p.facts.Mode.IsLarge(largestOf(p.Root.Sizes())) {
		return errSmallProviders
	}
	return checkOverrides(p.facts)
}

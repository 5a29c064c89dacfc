package fastplan

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os/exec"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan/heldlog"
	"rules_tf_mirror/tools/internal/serve/fastplan/schemacache"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/process"
)

// Planner runs the foreground commands of a root. It must be closed.
type Planner struct {
	Root Root

	facts   Description       // of the last command
	proxies *schemacache.Live // likewise; nil if it took the plain path
	types   []string          // that the proxies were asked to serve
}

// Run runs any command in the foreground, and returns its exit code. A signal reaches terraform, and does not kill it.
func (p *Planner) Run(ctx context.Context, line tfcli.CommandLine) (int, error) {
	isFast, err := p.Prepare(ctx, line)
	if err != nil {
		return 0, err
	}
	if p.facts.Enabled && OnlyReads(line) {
		plans := p.outputs(line, "out")
		defer func() {
			for _, plan := range plans.written() {
				p.noteStateSize(tfcli.PlanStateSize(plan))
			}
		}()
	}
	if isFast {
		return p.RunFast(ctx, line)
	}
	return p.facts.RunProtected(p.Root.Command(context.WithoutCancel(ctx), line))
}

// Prepare starts the proxies if a command may use them, and gains by it. It fails only if the context has ended.
func (p *Planner) Prepare(ctx context.Context, line tfcli.CommandLine) (isFast bool, err error) {
	p.Close()
	p.facts = p.Root.Describe()
	if !p.facts.Enabled || !OnlyReads(line) {
		return false, nil
	}
	err = p.start(ctx, line)
	if ctx.Err() != nil { // this process is about to exit, and would leave terraform running
		return false, ctx.Err()
	}
	if err != nil {
		p.Close()
		debuglog.Print("the command is not sped up", "reason", err)
		if p.facts.Mode.Explains() {
			p.facts.sayNotUsed(err)
		}
	}
	return p.proxies != nil, nil
}

// RunFast runs a command with the proxies of Prepare. If terraform misses a type, as when the state has changed since it was
// read, RunFast discards what the command has written and runs it again without them.
func (p *Planner) RunFast(ctx context.Context, line tfcli.CommandLine) (int, error) {
	plans := p.outputs(line, "out")
	all := p.outputs(line, "out", "generate-config-out")
	fast := p.try(ctx, line)
	failed := fast.code != 0 && fast.code != tfcli.ExitChanges
	refused := failed && fast.lacksSchema
	incomplete := !failed && p.lacksTypes(ctx, plans.written())
	if !refused && !incomplete {
		process.Print(p.facts.Stdout, fast.stdout)
		p.accept(fast.stderr)
		return fast.code, fast.err
	}
	p.Close()
	if err := all.discard(); err != nil {
		return 0, err
	}
	if fast.signaled || ctx.Err() != nil {
		process.Print(p.facts.Stderr, fast.stderr)
		if incomplete { // its exit code would promise a plan
			return 0, context.Canceled
		}
		return fast.code, fast.err
	}
	p.announceRetry()
	plain := p.runHeld(p.Root.Command(context.WithoutCancel(ctx), line), fast.progress)
	process.Print(p.facts.Stdout, plain.stdout)
	return plain.code, plain.err
}

// lacksTypes reports whether plans were made from a state with a type that was not served. With -target that is no error.
func (p *Planner) lacksTypes(ctx context.Context, plans []string) bool {
	for _, file := range plans {
		state, err := tfcli.ReadPlanStates(file)
		if err != nil { // it is encrypted
			state, err = p.Root.State(ctx)
		}
		if err != nil {
			return true
		}
		for _, resource := range state.Resources {
			isServed := resource.Mode == "ephemeral" || slices.Contains(p.types, resource.Type)
			if !isServed {
				return true
			}
		}
	}
	return false
}

// ShowPlan returns the JSON of a plan file, without the warnings around it. It uses the proxies that have served the plan.
func (p *Planner) ShowPlan(ctx context.Context, file string) (json.RawMessage, error) {
	p.facts = p.Root.Describe()
	line := tfcli.Command("show", file).With(tfcli.Switch("json"), tfcli.Switch("no-color"))
	if p.proxies == nil {
		return p.readPlan(p.Root.Command(ctx, line), p.facts.Stderr)
	}
	stderr := heldlog.Hold(p.facts.Stderr, tfcli.FirstDiagnostic, "")
	object, err := p.readPlan(p.attached(ctx, line), stderr)
	held := stderr.Finish()
	refused := err != nil && tfcli.Log(stderr.All()).LacksSchema()
	if !refused || ctx.Err() != nil {
		p.accept(held)
		return object, err
	}
	p.Close()
	p.announceRetry()
	return p.readPlan(p.Root.Command(ctx, line), p.facts.Stderr)
}

func (p *Planner) readPlan(show *exec.Cmd, stderr io.Writer) (object json.RawMessage, err error) {
	messages, finish, err := process.Collect(stderr)
	if err != nil {
		return nil, err
	}
	defer finish()
	show.Stderr = messages
	out, err := show.Output()
	if err == nil {
		err = tfcli.DecodeOutput(out, &object)
	}
	if err != nil {
		return nil, fmt.Errorf("%s show -json: %w", p.facts.Tool, err)
	}
	return object, nil
}

// Close ends the proxies and their providers.
func (p *Planner) Close() {
	if p.proxies != nil {
		p.proxies.Close()
		p.proxies = nil
	}
}

// accept ends a command whose result stands.
func (p *Planner) accept(held string) {
	process.Print(p.facts.Stderr, held)
	p.proxies.Release()
}

func (p *Planner) announceRetry() {
	p.facts.sayNotUsed(fmt.Sprintf("%s needs the schema of another type. Running it again.", p.facts.Tool))
}

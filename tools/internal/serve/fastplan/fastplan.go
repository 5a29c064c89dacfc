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

	facts   Description       // of the root module at the last command
	proxies *schemacache.Live // of the last command; nil if it ran without them
	types   []string          // the resource and data source types that the proxies were asked to serve
}

// Run runs any command in the foreground, with the proxies if Prepare allows that, and returns its exit code. A signal reaches Terraform,
// and does not kill it. If fast plans are enabled and the command saves a plan, Run notes the size of its state for the next decision, if
// that state is remote.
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

// Prepare closes the proxies of the previous command, and starts new ones if fast plans are enabled, and this command may use them and
// gains by them. isFast says whether they run. The reason why not goes to the debug log, and to the user if TFMIRROR_FAST_PLANS asks for
// it. Prepare fails only if the context has ended. It prints no reason for a command other than `plan` and `show FILE`, or for a root
// module without providers. To decide, it may start the providers and read the state.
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

// RunFast runs a command with the proxies that Prepare has started, prints its result, and returns its exit code. If Terraform misses a
// type, as when the state has changed since it was read, RunFast deletes the files that the command has written, closes the proxies, tells
// the user, and runs it again without them. After an interruption, it does not run it again, and returns context.Canceled if the discarded
// plan had succeeded. If the first result stands, it ends the provider processes, but keeps the proxies for ShowPlan.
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

// lacksTypes reports whether any of the plan files was made from a state with a type that the proxies have not served. Under -target,
// Terraform reports no error for that. For an encrypted plan, lacksTypes reads the current state instead. If it can read neither, it
// returns true. Ephemeral resources do not count, and without plan files the result is false.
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

// ShowPlan runs `show -json` for a plan file, and returns the JSON without the warnings around it. It uses the proxies that have served the
// plan, if any. If they lack a type, it closes them, tells the user, and runs the command again, unless ctx has ended. Otherwise it ends
// their provider processes afterwards. The command's standard error goes to the user.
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

// readPlan runs show, passes its standard error on to stderr, and returns the JSON object in its standard output. It fails if the command
// does, or prints no such object.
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

// Close ends the proxies and their providers, if there are any. The Planner can still run further commands.
func (p *Planner) Close() {
	if p.proxies != nil {
		p.proxies.Close()
		p.proxies = nil
	}
}

// accept prints the standard error that was held back, and ends the provider processes. The proxies stay, so that ShowPlan can use their
// schemas.
func (p *Planner) accept(held string) {
	process.Print(p.facts.Stderr, held)
	p.proxies.Release()
}

// announceRetry tells the user that the command runs again without the proxies.
func (p *Planner) announceRetry() {
	p.facts.sayNotUsed(fmt.Sprintf("%s needs the schema of another type. Running it again.", p.facts.Tool))
}

// Package fastplan runs `plan` and `show` against the proxies of package schemacache, which spare terraform the schemas of the
// types that a root does not use. Whenever that could change the result, or would not pay, it silently leaves
// the command to the plain path.
package fastplan

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/run/root/runner"
	"rules_tf_mirror/tools/internal/run/schemacache"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Planner runs the foreground commands of a root. Without Params.FastPlans it adds nothing to its Runner. It must be closed.
type Planner struct {
	Runner  *runner.Runner
	Backend *backend.Binding
	Config  *config.Configuration
	// Variables returns those of the root module, with the values that the command gives them.
	Variables func() (map[string]config.Variable, error)

	proxies *schemacache.Live // of the last command; nil if it took the plain path
	types   []string          // that the proxies were asked to serve
}

// Run runs any command in the foreground, and returns its exit code. A signal reaches terraform, and does not kill it.
func (p *Planner) Run(ctx context.Context, line tfcli.CommandLine) (int, error) {
	p.Close()
	if !p.Runner.Target.FastPlans || !onlyReads(line) {
		return run(ctx, p.Runner, line)
	}
	err := p.start(ctx, line)
	if ctx.Err() != nil { // this process is about to exit, and would leave terraform running
		return 0, ctx.Err()
	}
	if err != nil {
		p.Close()
		p.explain(err)
	}
	plans := p.outputs(line, "out")
	defer func() {
		for _, plan := range plans.written() {
			p.noteStateSize(tfcli.PlanStateSize(plan))
		}
	}()
	if p.proxies == nil {
		return run(ctx, p.Runner, line)
	}
	return p.runFast(ctx, line)
}

// ModeVariable names the environment variable that reports or overrides the decision for the proxies.
const ModeVariable = "TFMIRROR_FAST_PLANS"

// The values of ModeVariable.
const (
	explain = "explain" // say why the proxies are not used
	always  = "always"  // also use them where they are safe, but do not pay
)

func (p *Planner) mode() string { return p.Runner.Target.Environ.Get(ModeVariable) }

func (p *Planner) explain(reason error) {
	if mode := p.mode(); mode == explain || mode == always {
		p.Runner.Target.Say("Fast plans are not used: %v", reason)
	}
}

func run(ctx context.Context, r *runner.Runner, line tfcli.CommandLine) (int, error) {
	return r.Target.RunProtected(r.Command(context.WithoutCancel(ctx), line))
}

// runFast runs a command with the proxies. If terraform misses a type, as when the state has changed since it was read,
// runFast discards what the command has written and runs it again without them.
func (p *Planner) runFast(ctx context.Context, line tfcli.CommandLine) (int, error) {
	plans := p.outputs(line, "out")
	all := p.outputs(line, "out", "generate-config-out")
	fast, err := p.attach()
	if err != nil {
		return 0, err
	}
	stdout, err := fast.holdStdout()
	if err != nil {
		fast.stderr.finish()
		return 0, err
	}
	code, err := run(ctx, fast.runner, line)
	held := fast.stderr.finish()
	printed := stdout()
	failed := code != 0 && code != tfcli.ExitChanges
	refused := failed && fast.stderr.lacksSchema()
	incomplete := !failed && p.lacksTypes(ctx, plans.written())
	if !refused && !incomplete {
		_, _ = p.Runner.Target.Stdout.WriteString(printed)
		p.accept(held)
		return code, err
	}
	p.Close()
	if err := all.discard(); err != nil {
		return 0, err
	}
	if fast.signaled.Load() || ctx.Err() != nil {
		_, _ = p.Runner.Target.Stderr.WriteString(held)
		if incomplete { // its exit code would promise a plan
			return 0, context.Canceled
		}
		return code, err
	}
	p.announceRetry()
	return run(ctx, p.Runner, line)
}

// lacksTypes reports whether plans were made from a state with a type that was not served. With -target that is no error.
func (p *Planner) lacksTypes(ctx context.Context, plans []string) bool {
	for _, file := range plans {
		state, err := tfcli.ReadPlanStates(file)
		if err != nil { // it is encrypted
			state, err = p.Backend.State(ctx)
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

// ShowPlan is Runner.ShowPlan with the proxies that have served the plan.
func (p *Planner) ShowPlan(ctx context.Context, file string) (json.RawMessage, error) {
	if p.proxies == nil {
		return p.Runner.ShowPlan(ctx, file)
	}
	fast, err := p.attach()
	if err != nil {
		return nil, err
	}
	object, err := fast.runner.ShowPlan(ctx, file)
	held := fast.stderr.finish()
	refused := err != nil && fast.stderr.lacksSchema()
	if !refused || ctx.Err() != nil {
		p.accept(held)
		return object, err
	}
	p.Close()
	p.announceRetry()
	return p.Runner.ShowPlan(ctx, file)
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
	_, _ = p.Runner.Target.Stderr.WriteString(held)
	p.proxies.Release()
}

func (p *Planner) announceRetry() {
	t := p.Runner.Target
	t.Say("Fast plans are not used: %s needs the schema of another type. Running it again.", t.Tool)
}

// attempt runs one command with the proxies.
type attempt struct {
	runner   *runner.Runner
	stderr   *heldLog
	signaled atomic.Bool // no context tells of a signal while terraform is in the foreground
}

// holdStdout keeps the plan of an attempt out of the log of //tf:roots, whose summary quotes it. finish returns what was held back.
func (a *attempt) holdStdout() (finish func() string, err error) {
	t := a.runner.Target
	if t.Shared == "" {
		return func() string { return "" }, nil
	}
	file, err := os.Create(filepath.Join(t.Scratch, "stdout"))
	if err != nil {
		return nil, err
	}
	t.Stdout = file
	return func() string {
		file.Close()
		return fsutil.Load(file.Name())
	}, nil
}

func (p *Planner) attach() (*attempt, error) {
	t := *p.Runner.Target
	stderr, err := holdLog(filepath.Join(t.Scratch, "stderr"), t.Stderr)
	if err != nil {
		return nil, err
	}
	r := *p.Runner
	a := &attempt{runner: &r, stderr: stderr}
	t.Stderr = stderr.file
	t.Signaled = func() { a.signaled.Store(true) }
	r.Target = &t
	r.Environ = r.Environ.With(tfcli.ReattachVariable, p.proxies.Reattach)
	return a, nil
}

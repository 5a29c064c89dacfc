package fastplan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan/schemacache"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// builtIn is the provider inside terraform.
const builtIn = "terraform.io/builtin/terraform"

// builtInTypes are the types of the provider builtIn.
var builtInTypes = []string{"terraform_data", "terraform_remote_state"}

// start checks that a command gains by the proxies and may use them, starts the providers, reads the state, and sets p.proxies to proxies
// that serve the needed types. The mode Always omits the check of the gain. After an error, which is the reason for a plain run, the caller
// must call Close. For a root module without providers, start does nothing.
//
// For a plan, it notes the size of a remote state, and checks the gain again with that size. If the configuration has further provider
// configurations than the default ones, it ends the provider processes again, to free their memory. The proxies start new ones when needed.
func (p *Planner) start(ctx context.Context, line tfcli.CommandLine) error {
	if len(p.facts.Config.Constraints) == 0 {
		return nil
	}
	if p.facts.Mode != Always {
		if err := checkBenefit(p.workload()); err != nil {
			return err
		}
	}
	if err := p.check(line); err != nil {
		return err
	}
	p.proxies = p.newProxies(ctx, line)
	state, err := p.startProviders(ctx, line)
	if err != nil {
		return err
	}
	if line.Command == "plan" {
		if err := p.checkStateSize(state); err != nil {
			return err
		}
	}
	if err := p.serve(state); err != nil {
		return err
	}
	isAdditional := func(c config.ProviderConfiguration) bool { return !c.IsDefault }
	if slices.ContainsFunc(p.facts.Config.ProviderConfigurations, isAdditional) {
		// a process keeps the memory that its schema took, which would add to that of all the others
		p.proxies.Release()
		debug.FreeOSMemory() // the helper's copies of the full schemas
	}
	return nil
}

// newProxies returns an empty set of proxies, whose providers will get the directory and the environment of Terraform's process.
func (p *Planner) newProxies(ctx context.Context, line tfcli.CommandLine) *schemacache.Live {
	plain := p.Root.Command(ctx, line)
	return schemacache.NewLive(schemacache.LiveOptions{
		Dir: p.facts.Dir, Environ: plain.Env, Scratch: p.facts.Scratch, Shared: p.facts.Shared, Log: p.facts.Stderr,
	})
}

// serve has the proxies serve the types of the configuration, of its moved blocks and of state, and sets p.types to those and the built-in
// types. It fails if no provider has one of the configuration's types, because Terraform needs all names to suggest the right one.
func (p *Planner) serve(state tfcli.State) error {
	p.types = slices.Concat(p.facts.Config.Types, p.facts.Config.MovedTypes, state.Types(), builtInTypes)
	if err := p.proxies.Serve(p.types); err != nil {
		return err
	}
	for _, name := range p.facts.Config.Types {
		if !slices.Contains(p.proxies.Offered, name) && !slices.Contains(builtInTypes, name) { // suggestions need all names
			return fmt.Errorf("no provider has the type %q", name)
		}
	}
	return nil
}

// required returns the sources of the configuration's providers.
func (p *Planner) required() (sources []string) {
	for a := range p.facts.Config.Constraints {
		sources = append(sources, a.String())
	}
	return sources
}

// startProviders starts the providers of the configuration while it reads the state, and then starts those that only the state needs. It
// returns that state. It waits for the state even if a provider fails, and then prefers the state's error. The providers that have started
// stay in p.proxies.
func (p *Planner) startProviders(ctx context.Context, line tfcli.CommandLine) (state tfcli.State, err error) {
	var reading errgroup.Group
	reading.Go(func() (err error) {
		state, err = p.state(ctx, line)
		return err
	})
	required := p.required()
	errStart := p.add(ctx, required)
	if err := cmp.Or(reading.Wait(), errStart); err != nil {
		return state, err
	}
	isCovered := func(source string) bool { return source == builtIn || slices.Contains(required, source) }
	return state, p.add(ctx, slices.DeleteFunc(state.Providers(), isCovered))
}

// add verifies the installed packages of the providers in sources, starts them, and adds them to the proxies.
func (p *Planner) add(ctx context.Context, sources []string) error {
	packages, err := p.Root.Verified(ctx, sources)
	if err != nil {
		return err
	}
	return p.proxies.Add(ctx, packages)
}

// state returns the state whose types a command needs: the current state for `plan`, and the states in the plan file for `show`. If the
// current state cannot be read, the error omits the cause, which the plain plan reports.
func (p *Planner) state(ctx context.Context, line tfcli.CommandLine) (tfcli.State, error) {
	if line.Command == "plan" {
		state, err := p.Root.State(ctx)
		if err != nil { // the plan reports the cause
			return state, errors.New("the state cannot be read")
		}
		return state, nil
	}
	return tfcli.ReadPlanStates(p.shownFile(line))
}

func (p *Planner) shownFile(line tfcli.CommandLine) string {
	return fsutil.Absolute(p.facts.Dir, line.File())
}

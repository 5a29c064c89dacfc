package fastplan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/config"
	"rules_tf_mirror/tools/internal/fsutil"
	"rules_tf_mirror/tools/internal/process"
	"rules_tf_mirror/tools/internal/schemacache"
	"rules_tf_mirror/tools/internal/tfcli"
)

// knownFlags neither name another state nor move errors to standard output, unlike `plan -state` and `plan -json`.
var knownFlags = map[string][]string{
	"plan": {
		"compact-warnings", "concise", "consolidate-errors", "consolidate-warnings", "deprecation", "destroy", "detailed-exitcode",
		"exclude", "exclude-file", "generate-config-out", "input", "lock", "lock-timeout", "no-color", "out", "parallelism", "refresh",
		"refresh-only", "replace", "show-sensitive", "target", "target-file", "var", "var-file",
	},
	"show": {"json", "no-color", "show-sensitive", "var", "var-file"},
}

// builtInTypes are those of the provider inside terraform.
var builtInTypes = []string{"terraform_data", "terraform_remote_state"}

// onlyReads reports whether a command makes or shows a plan. No other may use the proxies.
func onlyReads(line tfcli.CommandLine) bool {
	return line.Command == "plan" || line.Command == "show" && line.File() != ""
}

// start starts the proxies for a command, or returns why they must be closed. A root without providers needs none.
func (p *Planner) start(ctx context.Context, line tfcli.CommandLine) error {
	if len(p.Config.Constraints) == 0 {
		return nil
	}
	if err := checkInvocation(line, p.Runner.Environ); err != nil {
		return err
	}
	if err := p.checkRoot(); err != nil {
		return err
	}
	if err := p.checkRepeatable(line); err != nil {
		return err
	}
	if line.Command == "show" && !tfcli.ReadPlan(p.shownFile(line)).Readable {
		return errors.New("the file is encrypted, or is not a plan")
	}
	t := p.Runner.Target
	plain := p.Runner.Command(ctx, line)
	p.proxies = schemacache.NewLive(schemacache.LiveOptions{
		Dir: plain.Dir, Environ: plain.Env, Scratch: t.Scratch, Shared: t.Shared, Log: t.Stderr,
	})
	state, err := p.startProviders(ctx, line)
	if err != nil {
		return err
	}
	p.types = slices.Concat(p.Config.Types, p.Config.MovedTypes, state.Types(), builtInTypes)
	if err := p.proxies.Serve(p.types); err != nil {
		return err
	}
	for _, name := range p.Config.Types {
		if !slices.Contains(p.proxies.Offered, name) && !slices.Contains(builtInTypes, name) { // suggestions need all names
			return fmt.Errorf("no provider has the type %q", name)
		}
	}
	if p.Config.HasAliases { // a process keeps the memory that its schema took, which would add to that of all the others
		p.proxies.Release()
	}
	return nil
}

// startProviders starts the providers of the configuration while it reads the state, and then those that only the state needs.
func (p *Planner) startProviders(ctx context.Context, line tfcli.CommandLine) (state tfcli.State, err error) {
	var reading errgroup.Group
	reading.Go(func() (err error) {
		state, err = p.state(ctx, line)
		return err
	})
	required := p.Runner.Providers.Required()
	errStart := p.add(ctx, required)
	if err := cmp.Or(reading.Wait(), errStart); err != nil {
		return state, err
	}
	stateOnly := slices.DeleteFunc(state.Providers(), func(source string) bool { return slices.Contains(required, source) })
	return state, p.add(ctx, stateOnly)
}

// add verifies providers, and starts them.
func (p *Planner) add(ctx context.Context, sources []string) error {
	packages, err := p.Runner.Providers.Verified(ctx, sources)
	if err != nil {
		return err
	}
	return p.proxies.Add(ctx, packages)
}

func checkInvocation(line tfcli.CommandLine, environ process.Env) error {
	if unknown := line.Without(knownFlags[line.Command]...).Flags; len(unknown) > 0 {
		return fmt.Errorf("-%s is set", unknown[0].Name)
	}
	// terraform would lack the providers' logs, or has attached providers already.
	for _, variable := range environ.Only("TF_LOG", tfcli.ReattachVariable+"=") {
		if name, value, _ := strings.Cut(variable, "="); value != "" {
			return fmt.Errorf("%s is set", name)
		}
	}
	return nil
}

// checkRepeatable refuses a command that may not get the same inputs if it has to run again, as from a pipe.
func (p *Planner) checkRepeatable(line tfcli.CommandLine) error {
	for _, f := range line.Only("var-file", "target-file", "exclude-file", "out", "generate-config-out") {
		if file := fsutil.Absolute(p.Runner.Dir, f.Value); fsutil.Exists(file) && !fsutil.IsRegular(file) {
			return fmt.Errorf("-%s is not a regular file", f.Name)
		}
	}
	if line.Command != "plan" {
		return nil
	}
	variables, err := p.Variables()
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if v := variables[name]; !v.Assigned && !v.Value.IsKnown() {
			return fmt.Errorf("the variable %q has no value", name)
		}
	}
	return err
}

func (p *Planner) checkRoot() error {
	switch overridden := p.Runner.Providers.Overridden; {
	case p.Backend.Current().IsHosted():
		return errors.New("the backend may plan remotely")
	case len(overridden) > 0:
		return fmt.Errorf("%s has a development override", overridden[0])
	}
	for _, access := range append(slices.Concat(p.Config.Encryption, p.Config.RemoteStates), accessTo(p.Backend.Current())) {
		if mayStartProgram(access, p.Runner.Environ, p.Runner.Dir) {
			name := cmp.Or(access.Type, config.RemoteState)
			return fmt.Errorf("%q may start a program to reach a state, which would inherit %s", name, tfcli.ReattachVariable)
		}
	}
	return nil
}

// state returns the state whose types a command needs.
func (p *Planner) state(ctx context.Context, line tfcli.CommandLine) (tfcli.State, error) {
	if line.Command == "plan" {
		state, err := p.Backend.State(ctx)
		if err != nil { // the plan reports the cause
			return state, errors.New("the state cannot be read")
		}
		return state, nil
	}
	return tfcli.ReadPlanStates(p.shownFile(line))
}

func (p *Planner) shownFile(line tfcli.CommandLine) string {
	return fsutil.Absolute(p.Runner.Dir, line.File())
}

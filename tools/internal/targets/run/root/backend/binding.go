package backend

import (
	"context"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/runner"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Binding tells which state a target has in its working directory. It changes nothing.
type Binding struct {
	Setup
	Target *target.Root
	Runner *runner.Runner
}

// NewBinding returns the binding of a target, which need not be initialized.
func NewBinding(s Setup, r *runner.Runner) *Binding {
	return &Binding{Setup: s, Target: r.Target, Runner: r}
}

// Current returns the initialized backend, with absolute paths.
func (b *Binding) Current() tfcli.Backend { return b.Target.Store.Initialized().In(b.Dir) }

// Address returns the address of the initialized backend's state.
func (b *Binding) Address() stateaddr.Address {
	return b.AddressOf(b.Target.Store.Initialized().Backend, Workspace(b.Target))
}

// AddressOf returns the address that the target would have with a backend and a workspace.
func (b *Binding) AddressOf(backend tfcli.Backend, workspace string) stateaddr.Address {
	return stateaddr.Of(backend, b.context(workspace))
}

// AddressOfPlan returns the address of the state that a plan file writes. It is zero if the file is not readable.
func (b *Binding) AddressOfPlan(plan tfcli.PlanFile) stateaddr.Address {
	if plan.Backend.Type == "" {
		return stateaddr.Address{}
	}
	return b.AddressOf(plan.Backend, plan.Workspace)
}

func (b *Binding) context(workspace string) stateaddr.Context {
	return stateaddr.Context{Workspace: workspace, Environ: b.Target.Environ, Dir: b.Dir, Checkout: b.Checkout}
}

// hasStatesOf reports whether the initialized backend has its states where another one would have them.
func (b *Binding) hasStatesOf(other tfcli.Backend) bool {
	recorded := b.Target.Store.Initialized().Backend
	if !b.AddressOf(recorded, tfcli.DefaultWorkspace).IsKnown() {
		return other.Config.Includes(WithoutCredentials(recorded.Config))
	}
	isSame := func(workspace string) bool {
		return b.AddressOf(recorded, workspace).Same(b.AddressOf(other, workspace))
	}
	return isSame(tfcli.DefaultWorkspace) && isSame("other") // some settings locate only the other workspaces
}

// IsImplicit reports whether neither the configuration nor the record has a backend.
func (b *Binding) IsImplicit() bool { return b.isImplicit() && !b.Target.Store.Initialized().Found }

// LocalState returns the state file of the selected workspace. It is empty unless the backend is local.
func (b *Binding) LocalState() string { return b.Current().StateFile(Workspace(b.Target)) }

// State reads the state of the selected workspace.
func (b *Binding) State(ctx context.Context) (tfcli.State, error) {
	if file := b.LocalState(); file != "" {
		if state := tfcli.ReadState(file); state.Encrypted == "" {
			return state, nil
		}
	}
	return b.Runner.PullState(ctx)
}

// Contradicts reports whether a plan file writes another state than the declared one. Where the addresses are unknown, it
// compares the declared settings.
func (b *Binding) Contradicts(plan tfcli.PlanFile) bool {
	planned := b.AddressOfPlan(plan)
	own := b.Address()
	if planned.Same(own) {
		return false
	}
	return planned.Differs(own) || !plan.Backend.Config.Includes(WithoutCredentials(b.declaredSettings()))
}

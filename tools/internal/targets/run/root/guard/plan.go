package guard

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/neighbors"
)

// Plans stops the plans of a target that would create a moved root's resources again, or change those of another root.
type Plans struct {
	binding  *backend.Binding
	modules  []config.ModuleEntry
	recorded func() *neighbors.Recorded
	sharer   func() *neighbors.Sharer

	explained []string // see Explained
}

// NewPlans reads nothing yet. The backend must be initialized before a method is called.
func NewPlans(ctx context.Context, b *backend.Binding, modules []config.ModuleEntry) *Plans {
	ctx = context.WithoutCancel(ctx) // a session outlives the context of its set-up
	g := &Plans{binding: b, modules: modules}
	g.recorded = sync.OnceValue(func() *neighbors.Recorded { return neighbors.ReadRecorded(ctx, b.Target) })
	g.sharer = sync.OnceValue(func() *neighbors.Sharer {
		sharer, err := g.recorded().FindSharer(ctx, b)
		if err != nil {
			b.Target.Say("Warning: cannot tell whether another root has the state of %s: %v", b.Target.Label, err)
		}
		return sharer
	})
	return g
}

// Plan is a plan with changes.
type Plan struct {
	Prior    tfcli.Prior
	Losses   int  // the objects that it destroys, replaces or forgets
	Destroys bool // it is that of destroy
	// Changes is nil if the backend saves no plans.
	Changes func() ([]tfcli.Change, error)
}

func (p Plan) startsEmpty() bool { return p.Prior.Empty && !p.Destroys }

// Check returns the reason not to apply a plan.
func (g *Plans) Check(ctx context.Context, p Plan) error {
	if err := g.CheckInventory(ctx, p.startsEmpty()); err != nil {
		return err
	}
	if err := g.checkShared(p); err != nil {
		return err
	}
	if p.startsEmpty() {
		return g.checkLeft(ctx, p)
	}
	return g.checkVariables(p)
}

// NeedsPlan reports whether a command that would plan by itself has to show its plan to Check. prior reads the state.
func (g *Plans) NeedsPlan(prior func() tfcli.Prior) bool {
	tellsImpact := !g.binding.Current().IsHosted() // a speculative plan does not
	switch sharer := g.sharer(); {
	case sharer != nil && (sharer.IsCertain || tellsImpact), g.withOtherVariables() != nil && tellsImpact:
		return true
	case len(g.leftStates()) > 0:
		return prior().Empty
	}
	return false
}

// CheckInventory stops a root that sync has asked about, and one that starts from an empty state while the inventory cannot be read.
func (g *Plans) CheckInventory(ctx context.Context, startsEmpty bool) error {
	t, r := g.binding.Target, g.recorded()
	switch {
	case r.Invalid != nil && startsEmpty:
		return r.Invalid
	case r.Invalid != nil:
		t.Say("Warning: %v", r.Invalid)
	case startsEmpty && inventory.IsUntracked(ctx, t.Checkout):
		t.Say("Note: %s.", inventory.Untracked)
	}
	for _, e := range r.File.Contests() {
		if slices.Contains(e.ClaimedBy, t.Label) {
			return fmt.Errorf("%w: %s", backend.ErrSharedState, r.File.Question(e))
		}
	}
	return nil
}

// checkShared stops a plan that would change the resources of another root. One with the same key in a bucket that the shell names may
// have another state, so it takes more evidence: the plan is that of a copy with other resources.
func (g *Plans) checkShared(p Plan) error {
	b, sharer := g.binding, g.sharer()
	switch {
	case sharer == nil:
		return nil
	case sharer.IsCertain:
		return fmt.Errorf("%w: %s and %s both have %s, so each would destroy the resources of the other.\n"+
			"If one is a copy, give it its own key, path or workspace. If one replaces the other, delete the other",
			backend.ErrSharedState, b.Target.Label, sharer.Label, b.Address())
	case p.Losses == 0:
		return nil
	}
	if p.Prior.Extent(p.Losses).LosesAll && !p.Destroys && p.Changes != nil {
		changes, err := p.Changes()
		if err != nil {
			return err
		}
		if counts := tfcli.Count(changes); counts.Destroy >= p.Prior.Objects && counts.Add > 0 {
			return fmt.Errorf("%w: %s would destroy all resources in %s, and the code gives %s the same settings.\n"+
				"If one is a copy, give it its own key, path or workspace. If they have different states, write what tells them apart into "+
				"backend_config or workspace", backend.ErrSharedState, b.Target.Label, b.Address(), sharer.Label)
		}
	}
	b.Target.Say("Warning: %s destroys or replaces resources in %s, and the code gives %s the same settings. Check that they are not that root's.",
		b.Target.Label, b.Address(), sharer.Label)
	return nil
}

package guard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
)

// leftStates returns those that name the target, and that it has not abandoned. Those of //tf:roots come first.
func (g *Plans) leftStates() []inventory.Left {
	t, r := g.binding.Target, g.recorded()
	all := slices.Clone(t.Left)
	if !g.hasChosenState() {
		all = append(all, r.Current().LeftTo(t.Label)...)
	}
	return slices.DeleteFunc(all, func(l inventory.Left) bool { return r.Own != nil && l.IsAbandoned(t.Checkout, r.Own.Abandoned) })
}

// hasChosenState reports whether -backend-config has taken the target away from the address in its code.
func (g *Plans) hasChosenState() bool {
	b := g.binding
	written := b.AddressOf(b.Effective(), backend.Workspace(b.Target))
	return written.IsKnown() && written.Location != b.Address().Location
}

// finding is what a left state has, as far as a plan can tell.
type finding struct {
	isOwn        bool  // the root's own former address
	isSelected   bool  // it is read in a workspace that the user has selected, which may never have existed there
	doubt        error // why it cannot be read
	hasResources bool
	recreated    string // one of them that the plan would create
}

type verdict int

const (
	goOn verdict = iota
	warn
	stop
)

func (f finding) verdict() verdict {
	switch {
	case f.doubt != nil && f.isOwn && !f.isSelected:
		return stop
	case f.doubt != nil:
		return warn
	case !f.hasResources:
		return goOn
	case f.isOwn, f.recreated != "":
		return stop
	}
	return warn
}

// distance orders the left states of a root, so that the advice for prod is not about the state of dev.
func distance(l inventory.Left, label string) int {
	switch {
	case l.IsOwn:
		return 0
	case bazellabel.Name(l.Label) == bazellabel.Name(label):
		return 1
	}
	return 2
}

// checkLeft stops a plan from an empty state if the root's resources are in a left state. It names all that are equally likely.
func (g *Plans) checkLeft(ctx context.Context, p Plan) error {
	b, label := g.binding, g.binding.Target.Label
	all := slices.DeleteFunc(g.leftStates(), func(l inventory.Left) bool { return !l.State.IsKnown() })
	slices.SortStableFunc(all, func(x, y inventory.Left) int { return distance(x, label) - distance(y, label) })
	seen := []stateaddr.Address{b.Address()}
	var stops []error
	for i, l := range all {
		if len(stops) > 0 && distance(l, label) > distance(all[i-1], label) {
			break
		}
		place := g.locate(l)
		if slices.ContainsFunc(seen, place.address.Same) || slices.Contains(seen, place.address) || g.isStaleCopy(ctx, l) {
			continue
		}
		seen = append(seen, place.address)
		f, err := g.inspect(ctx, l, place, p)
		if err != nil {
			return err
		}
		switch f.verdict() {
		case stop:
			stops = append(stops, fmt.Errorf("%w: %s", backend.ErrBypassedState, g.explain(l, place.address, f)))
		case warn:
			b.Target.Say("Warning: %s starts from an empty state, and may continue %s, which had %s. %s\nTo silence this, add to the root: %s",
				label, l.Label, place.address, f.describe(), g.offerToAbandon(l))
		case goOn:
		}
	}
	if len(stops) > 0 {
		stops = append(stops, backend.ForgetEmpty(b))
	}
	return errors.Join(stops...)
}

// isStaleCopy reports whether the root was destroyed at its present address after sync had recorded a left state. It has then been
// migrated from there. A backend creates an empty state with the serial 1 at most.
func (g *Plans) isStaleCopy(ctx context.Context, l inventory.Left) bool {
	isIt := func(other inventory.Left) bool { return other.HasAddress(l.State) }
	if !slices.ContainsFunc(g.recorded().File.Left, isIt) {
		return false
	}
	state, err := g.binding.State(ctx)
	return err == nil && state.Serial > 1
}

func (g *Plans) inspect(ctx context.Context, l inventory.Left, place leftPlace, p Plan) (finding, error) {
	state, doubt := g.read(ctx, place)
	f := finding{isOwn: l.IsOwn, isSelected: place.isSelected, doubt: doubt, hasResources: state.HasResources()}
	if f.isOwn || !f.hasResources {
		return f, nil
	}
	resources := state.Addresses()
	if p.Changes == nil { // a speculative plan may create any
		f.recreated = resources[0]
		return f, nil
	}
	changes, err := p.Changes()
	for _, change := range changes {
		if address := tfcli.WithoutKeys(change.Address); change.Action == "add" && slices.Contains(resources, address) {
			f.recreated = address
			break
		}
	}
	return f, err
}

func (f finding) describe() string {
	switch {
	case f.doubt != nil:
		return fmt.Sprintf("That state may have resources, and cannot be read: %v", f.doubt)
	case f.isOwn:
		return "That state still has resources, which would be created again."
	case f.recreated != "":
		return fmt.Sprintf("That state still has %s, which would be created again.", f.recreated)
	}
	return "That state still has resources, but none that this plan creates."
}

func (g *Plans) explain(l inventory.Left, address stateaddr.Address, f finding) string {
	b, label := g.binding, g.binding.Target.Label
	lines := []string{
		fmt.Sprintf("the state of %s is empty, and its address has changed.", label),
		fmt.Sprintf("  before: %s, of %s\n  now:    %s", address, l.Label, b.Address()),
		f.describe(),
	}
	if !l.IsOwn {
		lines[0] = fmt.Sprintf("the state of %s is empty, and it may continue %s, which is gone. Only one root can.", label, l.Label)
	}
	switch own := g.recorded().Own; {
	case own != nil && l.State.Backend == tfcli.Local && l.WrittenLocation() == inventory.EntryOf(own).WrittenLocation():
		lines = append(lines, "If the directory has moved without its state file, as in a pull, move that file too.")
	case l.IsGenerated() && own != nil && !own.Generated.IsZero():
		lines = append(lines, "To keep the state where it is: "+g.recorded().Current().MoveCommand(l.Entry, label))
	default:
		lines = append(lines, "To keep the state where it is, give the root the former address.")
	}
	roots := g.recorded().Current().Roots
	if i := slices.IndexFunc(roots, func(e inventory.Entry) bool { return e.IsWhole() && e.HasAddress(l.State) }); i >= 0 {
		lines = append(lines, roots[i].Label+" has that address now, so first give it another.")
	} else {
		lines = append(lines, deployment.MigrationAdvice(label, address, b.Address()))
	}
	return strings.Join(append(lines, g.startAnew(l, label)), "\n")
}

func (g *Plans) startAnew(l inventory.Left, label string) string {
	return fmt.Sprintf("To start anew and leave the former resources alone, add to %s:\n    %s,", label, g.offerToAbandon(l))
}

// offerToAbandon returns the attribute with which a message about a left state ends, and records the state for Explained.
func (g *Plans) offerToAbandon(l inventory.Left) string {
	g.explained = append(g.explained, l.Former().Location())
	return l.Former().Declaration()
}

// Explained returns the left states for which a warning or an error has named the ways on, each as abandoned_states names it.
func (g *Plans) Explained() []string { return g.explained }

// withOtherVariables returns a left state that may be the target's present one, and whose root had other generated variables.
func (g *Plans) withOtherVariables() *inventory.Left {
	own := g.recorded().Own
	if own == nil || len(own.Generated.Variables) == 0 {
		return nil
	}
	entry := inventory.EntryOf(own)
	for _, l := range g.leftStates() {
		if l.HasOtherVariables(entry) && (!l.State.IsKnown() || g.locate(l).address.Same(g.binding.Address())) {
			return &l
		}
	}
	return nil
}

// checkVariables stops a root that was moved without its BUILD file and has its state, but not the names that its resources were made with.
func (g *Plans) checkVariables(p Plan) error {
	if p.Losses == 0 || p.Destroys {
		return nil
	}
	l, label := g.withOtherVariables(), g.binding.Target.Label
	if l == nil {
		return nil
	}
	return fmt.Errorf("%w: %s would destroy or replace resources. It may continue %s, for which sync had generated other tfvars.\n"+
		"If it does: %s\nIf it does not, add to %[2]s:\n    %[5]s,", backend.ErrBypassedState, label, l.Label,
		g.recorded().Current().MoveCommand(l.Entry, label), g.offerToAbandon(*l))
}

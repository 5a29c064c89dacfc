package guard

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/digest"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/run/root/neighbors"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// FindTwin returns another root that has, or may have, the state of a target which is about to change resources in it. It returns nil
// without reading the checkout if the target has had that state to itself before.
func FindTwin(ctx context.Context, b *backend.Binding) (*neighbors.Twin, error) {
	t := b.Target
	if IsSole(b) {
		return nil, nil
	}
	var roots []deployment.Deployment
	if _, isWritten := neighbors.Own(t); isWritten {
		roots = neighbors.Candidates(b)
	} else if t.Shared == "" {
		var err error
		if roots, err = neighbors.Queried(ctx, t); err != nil {
			t.Say("Warning: cannot tell whether another root has the state of %s: %v", t.Label, err)
		}
	}
	switch twin := neighbors.FindTwin(b, roots); {
	case twin == nil && len(roots) > 0:
		return nil, NoteSole(b)
	case twin != nil && !twin.IsCertain:
		return twin, note(b, doubtNote)
	default:
		return twin, nil
	}
}

// IsSole reports whether there is no need to look for a twin. //tf:roots compares the addresses that the code determines.
func IsSole(b *backend.Binding) bool {
	t := b.Target
	hasWrittenWorkspace := t.IsDeclared() || backend.Workspace(t) == tfcli.DefaultWorkspace
	return isNoted(b, soleNote) || t.Shared != "" && hasWrittenWorkspace && isDetermined(b)
}

// isDetermined reports whether the code gives the whole address, without any variable of the shell.
func isDetermined(b *backend.Binding) bool {
	t := b.Target
	address := stateaddr.Of(b.Effective(), stateaddr.Context{Workspace: backend.Workspace(t), Dir: b.Dir, Checkout: b.Checkout})
	return deployment.State{Type: b.Effective().Type, Address: address}.IsDetermined()
}

// NoteSole notes that the state is the target's own: no other root has it, or the target has been the first to apply to it. A later copy is a new
// target, which has no such note.
func NoteSole(b *backend.Binding) error { return note(b, soleNote) }

// HasOnlyPossibleTwin reports whether an earlier search has found a twin that is not certain. Such a twin stops only a plan with losses,
// so no other plan needs another search.
func HasOnlyPossibleTwin(b *backend.Binding) bool { return isNoted(b, doubtNote) }

// The files in a target's store that list states, one on each line, since the user may switch between workspaces.
const (
	soleNote  = "sole"
	doubtNote = "possible-twin"
)

func noted(b *backend.Binding, name string) []string {
	return strings.Fields(fsutil.Load(b.Target.Store.Binding(name)))
}

func isNoted(b *backend.Binding, name string) bool {
	return slices.Contains(noted(b, name), stateIdentity(b))
}

func note(b *backend.Binding, name string) error {
	if isNoted(b, name) {
		return nil
	}
	return fsutil.Save(b.Target.Store.Binding(name), strings.Join(append(noted(b, name), stateIdentity(b)), "\n"))
}

func stateIdentity(b *backend.Binding) string {
	return digest.Of(b.Identity(b.Current()), b.Address())
}

// Impact is what a plan with changes does to a state that has resources.
type Impact struct {
	Loses      bool // it destroys, replaces or forgets some
	RemovesAll bool // the configuration has none of them
	Creates    bool // it has others
}

// CheckTwin stops a plan that would change the resources of another root. A twin that is only possible, such as one with the same key
// in a bucket that the shell names, takes more evidence: the plan is that of a copy.
func CheckTwin(ctx context.Context, b *backend.Binding, twin neighbors.Twin, impact Impact) error {
	t := b.Target
	if twin.IsCertain {
		return fmt.Errorf("%w: %s and %s both have %s, so each would destroy the resources of the other.\n"+
			"If one is a copy, give it its own key, path or workspace. If one replaces the other, delete the other",
			backend.ErrSharedState, t.Label, twin.Label, b.Address())
	}
	if !impact.Loses {
		return nil
	}
	isNew, err := neighbors.IsAddedBeside(ctx, t, cmp.Or(t.Base, "HEAD"))
	if err != nil {
		t.Say("Warning: cannot tell from Git whether %s is a copy of %s: %v", t.Label, twin.Label, err)
	}
	const stop = "%w: %s would destroy resources in %s, and the code gives %s the same settings.\n" +
		"If one is a copy, give it its own key, path or workspace. If they have different states, write what tells them apart into " +
		"backend_config or workspace"
	switch {
	case isNew: // the other root may have applied to this state before it was initialized with other settings
		return fmt.Errorf(stop+". If %[2]s has only moved, make that a change of its own",
			backend.ErrSharedState, t.Label, b.Address(), twin.Label)
	case impact.RemovesAll && impact.Creates && !twin.IsElsewhere:
		return fmt.Errorf(stop+", or run init of %[4]s with its own -backend-config in this checkout",
			backend.ErrSharedState, t.Label, b.Address(), twin.Label)
	case impact.RemovesAll || twin.IsElsewhere || twin.HasSwitched:
		t.Say("Warning: %s destroys resources in %s, and the code gives %s the same settings. Check that they are not that root's.",
			t.Label, b.Address(), twin.Label)
	}
	return nil
}

package guard

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/run/root/migration"
	"rules_tf_mirror/tools/internal/run/root/neighbors"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// CheckFormer stops a root that starts from an empty state, if Git shows that it had another address and that state still has resources.
// A fresh checkout and a renamed target have no record of it.
//
// A former state that cannot be read stops only the author of the change. A committed change may have been finished years ago, and a
// workspace that the user selects may never have existed there.
func CheckFormer(ctx context.Context, b *backend.Binding, modules []config.Record) error {
	t := b.Target
	described, isWritten := neighbors.Own(t)
	if !isWritten || t.IsRelocated {
		return nil
	}
	own := deployment.NewEvaluator(t.Checkout, t.Tool).EvaluateAll([]deployment.Deployment{described})[0]
	written := b.AddressOf(own.State.Backend().In(t.Package), backend.Workspace(t))
	if written.IsKnown() && written.Location != b.Address().Location { // the user has chosen the state, and not the code
		return nil
	}
	search := neighbors.Search{Checkout: t.Checkout, Tool: t.Tool, Root: described}
	if b.Block != nil {
		search.BackendFile = filepath.Base(b.Block.File)
	}
	formers, err := search.Formers(ctx)
	if err != nil {
		t.Say("Warning: cannot tell from Git whether %s had another state: %v", t.Label, err)
	}
	for _, former := range formers {
		if former.IsCommitted && wasDestroyed(ctx, b) { // it has lived at this address since, so a former state is a stale copy
			return nil
		}
		source := migration.NewSource(b, migration.Guessed, formerBackend(b, own, former), formerWorkspace(t, former))
		if source.Address.Same(b.Address()) {
			continue
		}
		hasResources, doubt := inspect(ctx, b, source, modules)
		isSelected := !t.IsDeclared() && !former.FixesWorkspace() && backend.Workspace(t) != tfcli.DefaultWorkspace
		switch {
		case doubt != nil && (former.IsCommitted || isSelected):
			t.Say("Warning: the state of %s is empty. At commit %.12s it had %s, which cannot be read: %v\n"+
				"If that state has resources, migrate it before you apply. To silence this warning, add to the root: %s",
				t.Label, former.Commit, source.Address, doubt, deployment.Former{State: former.State.Outline()}.Declaration())
		case doubt != nil || hasResources:
			return leftBehind(b, former, source.Address, doubt)
		}
	}
	return nil
}

// wasDestroyed reports whether the empty state has once had content. A backend creates one with the serial 1 at most.
func wasDestroyed(ctx context.Context, b *backend.Binding) bool {
	state, err := b.State(ctx)
	return err == nil && state.Serial > 1
}

// formerBackend completes the former code as the user has completed the present one.
func formerBackend(b *backend.Binding, own *deployment.Evaluated, former neighbors.Former) tfcli.Backend {
	old := former.State.Backend()
	if old.Type == tfcli.Local {
		stayed := old.In(filepath.Join(b.Checkout, deployment.Package(former.Label)))
		if fsutil.Exists(stayed.StateFile(formerWorkspace(b.Target, former))) {
			return stayed
		}
		return old.In(b.Package) // the file may have moved with the directory
	}
	added := b.Current()
	if added.Type != old.Type {
		return old
	}
	for name := range own.State.Settings {
		delete(added.Config, name)
	}
	return added.With(old.Config)
}

func formerWorkspace(t *target.Root, former neighbors.Former) string {
	if former.FixesWorkspace() || t.IsDeclared() {
		return former.State.Address.Workspace
	}
	return backend.Workspace(t)
}

// inspect reads a former state. doubt says why that is not possible.
func inspect(ctx context.Context, b *backend.Binding, source migration.Source, modules []config.Record) (hasResources bool, doubt error) {
	switch {
	case source.Address.Backend == tfcli.Local:
		if state := tfcli.ReadState(fsutil.Absolute(b.Checkout, source.Address.Location)); state.Encrypted == "" {
			return state.HasResources(), nil
		}
	case !source.Address.SharesServer(b.Address()):
		return false, errors.New("it is on another server, which does not get the credentials of this one")
	case b.Current().IsHosted():
		return false, errors.New("reading a workspace that has been deleted would create it again")
	}
	_, state, err := migration.Open(ctx, b, source, tfcli.Command("init"), modules)
	if err != nil && tfcli.Log(err.Error()).LacksBucket() {
		return false, nil
	}
	return state.HasResources(), err
}

func leftBehind(b *backend.Binding, former neighbors.Former, address stateaddr.Address, doubt error) error {
	t := b.Target
	finding := "The former state still has resources, which would be created again."
	if doubt != nil {
		finding = fmt.Sprintf("The former state may have resources, and cannot be read: %v", doubt)
	}
	return fmt.Errorf("%w: the state of %s is empty, and its address has changed.\n  before: %s, of %s at commit %.12s\n  now:    %s\n%s\n"+
		"To keep the state where it is, restore the former address.\n%s\n"+
		"To start anew and leave the former resources alone, add to %[2]s:\n    %[9]s,",
		backend.ErrBypassedState, t.Label, address, former.Label, former.Commit, b.Address(), finding,
		stateaddr.MigrationAdvice(t.Label, address, b.Address()), deployment.Former{State: former.State.Outline()}.Declaration())
}

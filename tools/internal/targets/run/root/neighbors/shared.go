package neighbors

import (
	"context"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Sharer is a root with another module or other values that has the target's state, or may have it.
type Sharer struct {
	Label     string
	IsCertain bool // otherwise the shell or the selected workspace may tell the two apart
}

// FindSharer returns a root whose resources the target's plan might change, or nil. It passes over those that have joined a state which
// the target had first.
func (r *Recorded) FindSharer(ctx context.Context, b *backend.Binding) (sharer *Sharer, err error) {
	t := r.target
	own, others, err := r.candidates(ctx, b)
	for _, other := range others {
		if other.Label == t.Label || other.State.Type != own.State.Type {
			continue
		}
		l := compareStates(b, own, other)
		if !l.isPossible() || r.evaluator.AreAliases(own.Deployment, other.Deployment) || isLeftOver(t.Checkout, other.Label) {
			continue
		}
		if !l.isCertain() {
			sharer = &Sharer{Label: other.Label}
		} else if !r.hadStateFirst(own, other) {
			return &Sharer{Label: other.Label, IsCertain: true}, nil
		}
	}
	return sharer, err
}

// hadStateFirst reports whether the target has an entry with its address, and another root with that address has none.
func (r *Recorded) hadStateFirst(own, other *deployment.Evaluated) bool {
	hasEntry := func(root *deployment.Evaluated) bool {
		entry := r.Current().Find(root.Label)
		return entry != nil && entry.HasAddress(inventory.EntryOf(root).State)
	}
	return hasEntry(own) && !hasEntry(other)
}

// candidates returns the target, and the roots that are worth comparing with it.
func (r *Recorded) candidates(ctx context.Context, b *backend.Binding) (own *deployment.Evaluated, others []*deployment.Evaluated, _ error) {
	t := r.target
	hasWrittenWorkspace := t.IsDeclared() || backend.Workspace(t) == tfcli.DefaultWorkspace
	switch {
	case t.Shared != "" && (r.Own == nil || r.Own.State.IsDetermined() && hasWrittenWorkspace):
		return nil, nil, nil // //tf:roots compares the addresses that the code determines
	case r.Own == nil:
		roots, err := t.AllRoots(ctx)
		others = r.evaluator.EvaluateAll(roots)
		if i := slices.IndexFunc(others, func(e *deployment.Evaluated) bool { return e.Label == t.Label }); i >= 0 {
			return others[i], others, err
		}
		return nil, nil, err
	case urlOf(r.Own) != "" || workspaceDirOf(t, r.Own) != "" && !hasWrittenWorkspace: // no entry shows these
		return r.Own, r.evaluator.EvaluateAll(Written(t.Checkout)), nil
	}
	var roots []deployment.Deployment
	written := inventory.EntryOf(r.Own).State
	for _, e := range r.survey().Found {
		isInitializedAlike := func() bool { return lastAddress(b, e.Label, e.Module).Same(b.Address()) }
		if e.Label == t.Label || !e.HasAddress(written) && (r.Own.State.Address.IsKnown() || !isInitializedAlike()) {
			continue
		}
		if root, found := named(deployment.OfPackage(t.Checkout, bazellabel.Package(e.Label)), e.Label); found {
			roots = append(roots, root)
		}
	}
	return r.Own, r.evaluator.EvaluateAll(roots), nil
}

// likeness is what the states of the target and another root have in common.
type likeness struct {
	hasSameCode  bool // as far as the code gives their addresses, and the target uses what its code gives
	isWhole      bool // and that is all of both addresses
	isLeftToUser bool // see deployment.LeaveStateToUser

	// From the other root's last init in this checkout.

	isInitializedAlike bool // qa was copied with its .terraform, and the code has no address
	isElsewhere        bool // the key in the code is a placeholder, which -backend-config replaces
}

func compareStates(b *backend.Binding, own, other *deployment.Evaluated) likeness {
	t, actual, written := b.Target, b.Address(), own.State.Address
	isAsWritten := actual.IsKnown() && actual.Location == written.Location
	isCompleted := t.Store.Initialized().Config.Includes(own.State.Backend().Config)
	hasSameURL := urlOf(own) != "" && urlOf(own) == urlOf(other) && isCompleted
	hasSameDir := workspaceDirOf(t, own) != "" && workspaceDirOf(t, own) == workspaceDirOf(t, other)
	hasSameOutline := own.State.Outline().Same(other.State.Outline())
	last := lastAddress(b, other.Label, other.Module)
	return likeness{
		hasSameCode: hasSameURL ||
			(hasSameOutline || hasSameDir && actual.Workspace != tfcli.DefaultWorkspace) && (isAsWritten || isCompleted),
		isWhole:            hasSameURL || own.State.IsDetermined() && isAsWritten && actual.Server == written.Server,
		isLeftToUser:       deployment.LeaveStateToUser(own.Deployment, other.Deployment),
		isInitializedAlike: !other.State.Address.IsKnown() && last.Same(actual),
		isElsewhere:        !other.FixesWorkspace() && last.Workspace == actual.Workspace && last.Differs(actual),
	}
}

func (l likeness) isPossible() bool { return l.hasSameCode || l.isInitializedAlike }

func (l likeness) isCertain() bool {
	if l.isLeftToUser || l.isElsewhere {
		return false
	}
	return l.isInitializedAlike || l.hasSameCode && l.isWhole
}

// urlOf returns the address of an http backend, if no outline shows it because it may hold a secret.
func urlOf(root *deployment.Evaluated) string {
	if root.State.Type != "http" || root.State.Outline().IsKnown() {
		return ""
	}
	return root.State.Backend().Config.Text("address")
}

// workspaceDirOf returns that setting of a local backend whose workspace the user selects, or "".
func workspaceDirOf(t *target.Root, root *deployment.Evaluated) string {
	dir := root.State.Backend().Config.Text("workspace_dir")
	if root.State.Type != tfcli.Local || dir == "" || root.FixesWorkspace() {
		return ""
	}
	return fsutil.Absolute(filepath.Join(t.Checkout, bazellabel.Package(root.Label)), dir)
}

// lastAddress returns the state that another root has last used in this checkout, or zero. It falls back on what the plain tool has
// recorded, which `cp -R` copies.
func lastAddress(b *backend.Binding, label, module string) stateaddr.Address {
	t := b.Target
	last, hasRun := runOf(t, target.NewStore(t.Checkout, label))
	if dir := filepath.Join(t.Checkout, module); !hasRun && module != "" && dir != t.Source {
		data := filepath.Join(dir, stage.DataFolder)
		last = run{dir: dir, backend: tfcli.ReadInitializedBackend(filepath.Join(data, tfcli.RecordFile)).Backend}
		last.workspace = backend.ReadSelection(filepath.Join(data, tfcli.SelectionFile))
	}
	if len(last.backend.Config) == 0 {
		return stateaddr.Address{}
	}
	if selected := t.Shell.Get("TF_WORKSPACE"); selected != "" && !last.isDeclared { // it leaves no record, and reaches every root
		last.workspace = selected
	}
	return addressIn(t, last.dir, last.backend, last.workspace)
}

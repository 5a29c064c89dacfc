package neighbors

import (
	"context"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// WrittenOwner returns the label of another root to which its BUILD file gives an address, or "".
func WrittenOwner(t *target.Root, address stateaddr.Address) string {
	return ownerAmong(t, Written(t.Checkout), address)
}

// URLOwner is WrittenOwner for an http backend whose address is unknown.
func URLOwner(t *target.Root, b tfcli.Backend) string {
	if b.Type != "http" || b.Config.Text("address") == "" {
		return ""
	}
	for _, e := range deployment.NewEvaluator(t.Checkout, t.Tool).EvaluateAll(Written(t.Checkout)) {
		if e.Label != t.Label && urlOf(e) == b.Config.Text("address") {
			return e.Label
		}
	}
	return ""
}

// LastOwner is WrittenOwner for the roots of macros, and those that the shell completes. Their last run in this checkout tells.
func LastOwner(t *target.Root, address stateaddr.Address) string {
	isWritten := map[string]bool{}
	for _, e := range deployment.NewEvaluator(t.Checkout, t.Tool).EvaluateAll(Written(t.Checkout)) {
		isWritten[e.Label] = e.State.Address.IsKnown()
	}
	for _, store := range t.Store.Others() {
		label := bazellabel.Of(store.Package(), store.TargetName())
		last, hasRun := runOf(t, store)
		isCurrent := hasRun && !(last.isDeclared && isWritten[label])
		if isCurrent && addressIn(t, last.dir, last.backend, last.workspace).Same(address) && mayExist(t.Checkout, label) {
			return label
		}
	}
	return ""
}

// QueriedOwner is WrittenOwner for the roots that only Bazel can tell, such as those of macros.
func QueriedOwner(ctx context.Context, t *target.Root, address stateaddr.Address) (string, error) {
	roots, err := t.AllRoots(ctx)
	return ownerAmong(t, roots, address), err
}

func ownerAmong(t *target.Root, roots []deployment.Deployment, address stateaddr.Address) string {
	for _, e := range deployment.NewEvaluator(t.Checkout, t.Tool).EvaluateAll(roots) {
		if e.Label != t.Label && e.State.Address.IsKnown() && addressOf(t, e).Same(address) {
			return e.Label
		}
	}
	return ""
}

func addressOf(t *target.Root, e *deployment.Evaluated) stateaddr.Address {
	return addressIn(t, filepath.Join(t.Checkout, bazellabel.Package(e.Label)), e.State.Backend(), e.State.Address.Workspace)
}

// addressIn returns the address that a root with another working directory would have in the target's shell.
func addressIn(t *target.Root, dir string, b tfcli.Backend, workspace string) stateaddr.Address {
	return stateaddr.Of(b, stateaddr.Context{Workspace: workspace, Environ: t.Shell, Dir: dir, Checkout: t.Checkout})
}

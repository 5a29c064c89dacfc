package neighbors

import (
	"context"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/rollout/graph"
	"rules_tf_mirror/tools/internal/run/rollout/selection"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// WrittenOwner returns the label of another root to which its BUILD file gives an address, or "".
func WrittenOwner(t *target.Root, address stateaddr.Address) string {
	return ownerAmong(t, Written(t.Checkout), address)
}

// URLOwner is WrittenOwner for an http backend whose address is unknown.
func URLOwner(t *target.Root, b tfcli.Backend) string {
	wanted := traits{URL: digestOfURL(b)}
	if wanted.URL == "" {
		return ""
	}
	for _, e := range deployment.NewEvaluator(t.Checkout, t.Tool).EvaluateAll(Written(t.Checkout)) {
		if e.Label != t.Label && traitsOf(t, e).sharesURL(wanted) {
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
	for _, n := range Runs(t) {
		isOutdated := !n.Exists || n.IsDeclared && isWritten[n.Label]
		if !isOutdated && AddressIn(t, n.Dir, n.Backend, n.Workspace).Same(address) {
			return n.Label
		}
	}
	return ""
}

// QueriedOwner is WrittenOwner for the roots that only Bazel can tell, such as those of macros.
func QueriedOwner(ctx context.Context, t *target.Root, address stateaddr.Address) (string, error) {
	roots, err := Queried(ctx, t)
	return ownerAmong(t, roots, address), err
}

// Queried asks Bazel for all roots. There are none unless Bazel has built the target.
func Queried(ctx context.Context, t *target.Root) ([]deployment.Deployment, error) {
	if t.Launcher == nil {
		return nil, nil
	}
	executable := t.Launcher.Path()
	if !graph.IsOutput(executable) { // it was started through bazel-bin
		executable = filepath.Join(fsutil.RealPath(filepath.Dir(executable)), filepath.Base(executable))
	}
	if !graph.IsOutput(executable) {
		return nil, nil
	}
	bazel, err := graph.FindBazel(executable, t.Checkout)
	if err != nil {
		return nil, err
	}
	g, err := selection.All(ctx, bazel)
	if err != nil {
		return nil, err
	}
	return g.Deployments(t.Tool), nil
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
	return AddressIn(t, filepath.Join(t.Checkout, deployment.Package(e.Label)), e.State.Backend(), e.State.Address.Workspace)
}

// AddressIn returns the address that a root with another working directory would have in the target's shell.
func AddressIn(t *target.Root, dir string, b tfcli.Backend, workspace string) stateaddr.Address {
	return stateaddr.Of(b, stateaddr.Context{Workspace: workspace, Environ: t.Shell, Dir: dir, Checkout: t.Checkout})
}

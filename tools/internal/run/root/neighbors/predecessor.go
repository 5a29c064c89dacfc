package neighbors

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/deployment/committed"
)

// findPredecessor returns the root that another continues, or nil, and whether its state is left without a root. It evaluates the
// whole workspace only if the root's own rule does not tell.
func findPredecessor(
	ctx context.Context, revision *committed.Revision, own *deployment.Evaluated, evaluator *deployment.Evaluator,
) (was *deployment.Evaluated, hasLeft bool, err error) {
	pkg := deployment.Package(own.Label)
	text, err := revision.BuildFile(ctx, pkg)
	if err != nil {
		return nil, false, err
	}
	siblings := rootsIn(pkg, string(text), revision.Has)
	if same, found := named(siblings, own.Label); found {
		evaluated, err := revision.Evaluate(ctx, []deployment.Deployment{same}, evaluator)
		if err != nil {
			return nil, false, err
		}
		if !evaluated[0].State.Outline().Differs(own.State.Outline()) {
			return evaluated[0], false, nil
		}
	}
	if len(siblings) == 0 {
		if hasLost, err := hasLostRoot(ctx, revision); !hasLost {
			return nil, false, err
		}
	}
	return compare(ctx, revision, own, evaluator)
}

// hasLostRoot reports whether a root of the revision is gone.
func hasLostRoot(ctx context.Context, revision *committed.Revision) (bool, error) {
	packages, err := revision.ChangedPackages(ctx)
	for pkg, text := range packages {
		for _, old := range rootsIn(pkg, string(text), revision.Has) {
			if _, exists := named(rootsOfPackage(revision.Dir, pkg), old.Label); !exists {
				return true, nil
			}
		}
	}
	return false, err
}

// compare is findPredecessor by the comparison that sync and --changed make.
func compare(
	ctx context.Context, revision *committed.Revision, own *deployment.Evaluated, evaluator *deployment.Evaluator,
) (was *deployment.Evaluated, hasLeft bool, err error) {
	described, err := writtenAt(ctx, revision)
	if err != nil {
		return nil, false, err
	}
	before, err := revision.Evaluate(ctx, described, evaluator)
	if err != nil {
		return nil, false, err
	}
	moves, err := revision.Moves(ctx)
	if err != nil {
		return nil, false, err
	}
	now := slices.DeleteFunc(Written(revision.Dir), func(d deployment.Deployment) bool {
		isSibling := d.Label != own.Label && deployment.Package(d.Label) == deployment.Package(own.Label)
		return isSibling && isLeftOver(revision.Dir, d.Label)
	})
	difference := deployment.Comparison{
		Before: deployment.SnapshotOf(before), Now: deployment.SnapshotOf(evaluator.EvaluateAll(now)), Moves: moves, Checkout: revision.Dir,
	}.Difference()
	byLabel := map[string]*deployment.Evaluated{}
	for _, root := range before {
		byLabel[root.Label] = root
	}
	if moved, ok := difference.Relocations[own.Label]; ok && !moved.Uncertain {
		return byLabel[moved.Label], moved.Holder == "", nil
	}
	for old, label := range difference.Renamed {
		if label == own.Label {
			return byLabel[old], false, nil
		}
	}
	if byLabel[own.Label] != nil { // its former state is abandoned, or is another root's
		return nil, false, nil
	}
	for _, orphan := range difference.Orphans { // it may have been renamed and rewritten at once
		if isContinued := orphan.Successor != "" && !orphan.Uncertain; isContinued {
			continue
		}
		if isRewritten, err := revision.HasObjectsOf(ctx, own.Module, byLabel[orphan.Label].Module); isRewritten || err != nil {
			return byLabel[orphan.Label], isRewritten, err
		}
	}
	return nil, false, nil
}

// writtenAt is Written for a revision.
func writtenAt(ctx context.Context, revision *committed.Revision) ([]deployment.Deployment, error) {
	changed, err := revision.ChangedPackages(ctx)
	roots := slices.DeleteFunc(Written(revision.Dir), func(d deployment.Deployment) bool {
		_, isChanged := changed[deployment.Package(d.Label)]
		return isChanged
	})
	for pkg, text := range changed {
		roots = append(roots, rootsIn(pkg, string(text), revision.Has)...)
	}
	return roots, err
}

package committed

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// Describer returns the roots of a revision, given the BUILD files that may have changed since, as the revision has them, by directory.
// The text of a new one is nil. isFile reports whether the revision has a file.
type Describer func(changed map[string][]byte, isFile func(name string) bool) []deployment.Deployment

// Rules returns the entries of the rules at HEAD. It is nil outside Git and before the first commit.
func (w Workspace) Rules(ctx context.Context, now *deployment.Evaluator, describe Describer) (*inventory.Inventory, error) {
	head, err := w.At(ctx, "HEAD")
	if head == nil {
		return nil, err
	}
	changed, err := head.changedPackages(ctx)
	if err != nil {
		return nil, err
	}
	evaluated, err := head.evaluate(ctx, describe(changed, head.Has), now)
	if err != nil {
		return nil, err
	}
	return new(inventory.Of(evaluated)), nil
}

// Snapshot returns the addresses that evaluate finds.
func (r *Revision) Snapshot(ctx context.Context, former []deployment.Deployment, now *deployment.Evaluator) (deployment.Snapshot, error) {
	evaluated, err := r.evaluate(ctx, former, now)
	if err != nil {
		return deployment.Snapshot{}, err
	}
	return deployment.SnapshotOf(evaluated), nil
}

// evaluate evaluates deployments, described as the revision had them, with the revision's files. The evaluator is that of the working
// tree, and serves those whose files have not changed.
func (r *Revision) evaluate(
	ctx context.Context, former []deployment.Deployment, now *deployment.Evaluator,
) ([]*deployment.Evaluated, error) {
	var same, touched []deployment.Deployment
	var names []string
	for _, d := range former {
		if inputs := r.inputs(d); slices.ContainsFunc(inputs, r.isChanged) {
			touched = append(touched, d)
			names = append(names, inputs...)
		} else {
			same = append(same, d)
		}
	}
	evaluated := now.EvaluateAll(same)
	if len(touched) == 0 {
		return evaluated, nil
	}
	dir, err := os.MkdirTemp("", "tf-revision-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := r.export(ctx, names, dir); err != nil {
		return nil, err
	}
	return append(evaluated, now.From(dir).EvaluateAll(touched)...), nil
}

// inputs returns the files that a deployment's address may depend on. Called modules have no say in it.
func (r *Revision) inputs(d deployment.Deployment) []string {
	if d.Module == "" {
		return nil
	}
	return append(r.list(d.Module, r.isLoaded), d.Files()...)
}

func (r *Revision) isLoaded(base string) bool {
	return filekind.IsConfiguration(base, r.Tool) || filekind.IsAutoLoaded(base)
}

func (r *Revision) export(ctx context.Context, names []string, dir string) error {
	texts, err := r.read(ctx, names)
	if err != nil {
		return err
	}
	for name, text := range texts {
		file := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(file, text, 0o600); err != nil {
			return err
		}
	}
	return nil
}

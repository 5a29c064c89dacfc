package committed

import (
	"context"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/dirmove"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// Snapshot returns the addresses that Evaluate finds.
func (r *Revision) Snapshot(ctx context.Context, former []deployment.Deployment, now *deployment.Evaluator) (deployment.Snapshot, error) {
	evaluated, err := r.Evaluate(ctx, former, now)
	if err != nil {
		return deployment.Snapshot{}, err
	}
	return deployment.SnapshotOf(evaluated), nil
}

// Evaluate evaluates deployments, described as the revision had them, with the revision's files. The evaluator is that of the working
// tree, and serves those whose files have not changed.
func (r *Revision) Evaluate(
	ctx context.Context, former []deployment.Deployment, now *deployment.Evaluator,
) ([]*deployment.Evaluated, error) {
	var same, touched []deployment.Deployment
	var names []string
	for _, d := range former {
		if inputs := r.inputs(d); slices.ContainsFunc(inputs, r.IsChanged) {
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
	return config.IsConfiguration(base, r.Tool) || config.IsAutoLoaded(base)
}

func (r *Revision) export(ctx context.Context, names []string, dir string) error {
	texts, err := r.Read(ctx, names)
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

// Moves returns the directories whose content is elsewhere now. That includes one whose place another has taken, as in a swap.
func (r *Revision) Moves(ctx context.Context) (dirmove.Moves, error) {
	isSource := func(base string) bool { return isBuildFile(base) || config.IsConfiguration(base, r.Tool) }
	isEvidence := func(base string) bool {
		return isSource(base) || environment.IsVarFile(base) || environment.IsBackendFile(base)
	}
	files := map[string][]string{}
	for dir, changed := range r.byDir {
		if slices.ContainsFunc(changed, isSource) {
			files[dir] = r.list(dir, isEvidence)
		}
	}
	if len(files) < 2 {
		return nil, nil
	}
	texts, err := r.Read(ctx, slices.Concat(slices.Collect(maps.Values(files))...))
	if err != nil {
		return nil, err
	}
	gone, arrived := map[string]dirmove.Content{}, map[string]dirmove.Content{}
	for dir, names := range files {
		before, now := map[string][]byte{}, map[string][]byte{}
		for _, name := range names {
			if text, ok := texts[name]; ok {
				before[path.Base(name)] = text
			}
			if text, err := textfile.Read(r.abs(name)); err == nil {
				now[path.Base(name)] = text
			}
		}
		was, is := r.content(dir, before, isSource), r.content(dir, now, isSource)
		if hasStayed := len(dirmove.Find(was, is)) > 0; !hasStayed {
			maps.Copy(gone, was)
			maps.Copy(arrived, is)
		}
	}
	return dirmove.Find(gone, arrived), nil
}

// content returns a directory as a candidate for dirmove.Find, or none if it has no source file.
func (r *Revision) content(dir string, files map[string][]byte, isSource func(base string) bool) map[string]dirmove.Content {
	if !slices.ContainsFunc(slices.Collect(maps.Keys(files)), isSource) {
		return nil
	}
	return map[string]dirmove.Content{dir: dirmove.NewContent(files, r.Tool)}
}

// IsIntact reports whether a directory has the configuration that another had in the revision, apart from spacing.
func (r *Revision) IsIntact(ctx context.Context, from, to string) (bool, error) {
	words := func(text []byte) []string { return strings.Fields(strings.TrimPrefix(string(text), textfile.BOM)) }
	texts, err := r.Read(ctx, r.list(from, r.isLoaded))
	before, now := map[string][]string{}, map[string][]string{}
	for name, text := range texts {
		before[path.Base(name)] = words(text)
	}
	for _, name := range r.list(to, r.isLoaded) {
		if text, err := textfile.Read(r.abs(name)); err == nil {
			now[path.Base(name)] = words(text)
		}
	}
	return maps.EqualFunc(before, now, slices.Equal), err
}

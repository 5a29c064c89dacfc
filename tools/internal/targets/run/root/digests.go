package root

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/compat"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// configurationDigest covers the configuration, the variable files, more files that flags name, and the backend. It leaves out
// the generated files among them, if the plan's record has those.
func configurationDigest(s *session.Session, planned savedplan.Local, ephemeral savedplan.Ephemeral) string {
	t := s.Target
	included := includedPaths(t, planned)
	contents := map[string]string{}
	for _, record := range append([]config.ModuleEntry{{Dir: "."}}, s.Config.Records...) {
		for _, entry := range fsutil.Names(filepath.Join(s.Dir.Path(), record.Dir)) {
			name := filepath.Join(record.Dir, entry)
			switch file := filepath.Join(s.Dir.Path(), name); {
			case included[file]:
			case filekind.IsAutoLoaded(name) && len(ephemeral) > 0:
				addValues(contents, name, ephemeral.VariableFile(file))
			case filekind.IsConfiguration(entry, t.Tool), filekind.IsAutoLoaded(name), name == stage.LockFile:
				contents[name] = digest.File(file)
			}
		}
	}
	var values []string
	for _, file := range slices.Concat(t.VarPaths, planned.Arguments) {
		switch {
		case included[file]:
		case len(included) > 0 && file == t.TextsFile():
			values = append(values, textsDigest(t, included))
		default:
			values = append(values, ephemeral.VariableFile(file))
		}
	}
	record := t.Store.Initialized()
	return digest.Of(t.Show(s.Dir.Path()), contents, values, s.Config.Records, record.Type, record.Config.With(nil))
}

// addValues leaves out a variable file that has only ephemeral values, so that it may come and go.
func addValues(contents map[string]string, name, values string) {
	if values != "" {
		contents[name] = values
	}
}

// textsDigest covers tfvars_contents without the content of its generated files.
func textsDigest(t *target.Root, included map[string]bool) string {
	contents := map[string]string{}
	for variable, name := range t.Texts {
		if file, _ := t.Launcher.Runfile(name); !included[file] { // Open has read it
			contents[variable] = digest.File(file)
		}
	}
	return digest.Of(t.Texts, contents)
}

// includedDigests returns savedplan.Local.Included. It is nil for a root that has no such file.
func includedDigests(t *target.Root) savedplan.Artifacts {
	if len(t.Included) == 0 {
		return nil
	}
	digests := savedplan.Artifacts{}
	for label, names := range t.Included {
		var contents []string
		for _, name := range names {
			file, _ := t.Launcher.Runfile(name) // Open has found it
			contents = append(contents, digest.File(file))
		}
		digests[label] = digest.Of(contents)
	}
	return digests
}

// includedPaths returns where the files are that a record has in Included.
func includedPaths(t *target.Root, planned savedplan.Local) map[string]bool {
	if planned.Included == nil {
		return map[string]bool{}
	}
	return pathsOf(t, t.Included)
}

// filesDigest covers the files in the module directories, the declared files, and others that expressions name. It leaves out the
// artifacts, if the plan's record has them.
func filesDigest(ctx context.Context, s *session.Session, planned savedplan.Description) (string, error) {
	t := s.Target
	type search struct{ top, pattern string }
	searches := map[search]bool{{top: s.Dir.Path()}: true}
	for _, record := range s.Config.Records {
		searches[search{top: filepath.Join(s.Dir.Path(), record.Dir)}] = true
	}
	for _, file := range slices.AppendSeq(slices.Clip(t.DepPaths), maps.Values(t.Contents.Files)) {
		searches[search{top: file}] = true
	}
	for name, patterns := range planned.Paths {
		for _, pattern := range patterns {
			searches[search{filepath.Join(t.Checkout, name), pattern}] = true
		}
	}
	artifacts := includedPaths(t, planned.Local)
	if planned.Artifacts != nil {
		maps.Copy(artifacts, artifactPaths(t))
	}
	contents := map[string]string{}
	for search := range searches {
		err := workdir.WalkPath(search.top, search.pattern, func(name string) error {
			file := filepath.Join(search.top, name)
			if contents[t.Show(file)] != "" || isAtOrBelow(file, artifacts) {
				return nil
			}
			switch isNamed := name == "."; {
			case !isNamed && filekind.IsFinderFile(filepath.Base(file)) && !isTracked(ctx, t, file):
			case len(planned.Ephemeral) > 0 && strings.HasSuffix(strings.TrimSuffix(file, ".json"), ".tfvars"):
				addValues(contents, t.Show(file), planned.Ephemeral.VariableFile(file))
			case isNamed, !workdir.IsResult(file):
				contents[t.Show(file)] = t.Sums.File(file)
			}
			return nil
		})
		if err != nil {
			return "", err
		}
	}
	return digest.Of(contents), nil
}

// isInFilesDigest reports whether filesDigest is known to cover a written file.
func isInFilesDigest(s *session.Session, planned savedplan.Description, w config.Written) bool {
	isInModule := func(record config.ModuleEntry) bool {
		name := fsutil.Relative(filepath.Join(s.Dir.Path(), record.Dir), w.File)
		isOfTool := strings.HasPrefix(name, "bazel-") || slices.ContainsFunc(strings.Split(name, "/"), filekind.IsToolFile)
		return filepath.IsLocal(name) && !isOfTool
	}
	isNamed := slices.Contains(planned.Paths[s.Target.Show(w.File)], "")
	return !w.IsGuess && (isNamed || isInModule(config.ModuleEntry{Dir: "."}) || slices.ContainsFunc(s.Config.Records, isInModule))
}

// isTracked reports whether Git tracks a file of the checkout, or the original of a staged one.
func isTracked(ctx context.Context, t *target.Root, file string) bool {
	if tree := t.Store.Staged(target.MainRepository); fsutil.IsWithin(tree, file) {
		file = filepath.Join(t.Checkout, fsutil.Relative(tree, file))
	}
	return git.IsTracked(ctx, file)
}

// pathsOf returns where built files are: in the runfiles, and in the staged tree.
func pathsOf(t *target.Root, byLabel map[string][]string) map[string]bool {
	paths := map[string]bool{}
	for _, names := range byLabel {
		for _, name := range names {
			file, _ := t.Launcher.Runfile(name) // Open or MeasureArtifacts has found it
			paths[file] = true
			paths[t.Store.Staged(name)] = true
		}
	}
	return paths
}

// artifactPaths returns where the artifacts are.
func artifactPaths(t *target.Root) map[string]bool {
	paths := pathsOf(t, t.Artifacts)
	for _, e := range t.Executables {
		paths[t.Store.Staged(e.Path)+".runfiles"] = true
	}
	return paths
}

func isAtOrBelow(file string, paths map[string]bool) bool {
	for ; file != filepath.Dir(file); file = filepath.Dir(file) {
		if paths[file] {
			return true
		}
	}
	return false
}

// treeHash returns savedplan.Description.Tree.
func treeHash(t *target.Root) string {
	return compat.TreeHash(t, func(block *config.Backend) tfcli.Backend {
		return backend.Setup{Block: block, Replacement: t.Replacement, Package: t.Package, Dir: t.Store.Staged(t.Module)}.Effective()
	})
}

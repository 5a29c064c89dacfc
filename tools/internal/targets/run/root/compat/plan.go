package compat

import (
	"encoding/json"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"

	"golang.org/x/mod/sumdb/dirhash"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// StagedBackend returns the backend that a staged tree has for a block.
type StagedBackend func(block *config.Backend) tfcli.Backend

// TreeHash returns what format generation 2 recorded with a plan: the h1: hash of the tree that it would stage now. It is
// empty if that fails.
func TreeHash(t *target.Root, backendOf StagedBackend) string {
	top, err := os.MkdirTemp(t.Scratch, "")
	if err != nil || stageTree(t, top, backendOf) != nil {
		return ""
	}
	var names []string
	err = fsutil.Walk(top, func(name string, info fs.FileInfo) error {
		if !info.IsDir() && !workdir.IsBazelFile(info.Name()) {
			names = append(names, filepath.FromSlash(name))
		}
		return nil
	})
	if err != nil {
		return ""
	}
	hash, _ := dirhash.Hash1(names, func(name string) (io.ReadCloser, error) { return os.Open(filepath.Join(top, name)) })
	return hash
}

// stageTree writes that tree: the declared files, remote modules, variable files, a lock and a backend override.
func stageTree(t *target.Root, top string, backendOf StagedBackend) error {
	links := maps.Clone(t.Contents.Files)
	maps.DeleteFunc(links, func(name, _ string) bool { return path.Base(name) == stage.LockFile })
	for name, file := range t.AutoLoadedFiles() {
		links[path.Join(t.Module, name)] = file
	}
	for name, file := range links {
		if err := fsutil.Link(file, filepath.Join(top, name)); err != nil {
			return err
		}
	}
	dir := filepath.Join(top, t.Module)
	c, err := t.Contents.Load(dir, config.Options{}, staging.Unpack)
	if err != nil {
		return err
	}
	pinned, err := t.Contents.DeclaredLock()
	if err != nil {
		return err
	}
	packages, err := t.Contents.SelectPackages(c.Constraints, pinned)
	if err != nil {
		return err
	}
	files := map[string][]byte{stage.LockFile: staging.LockText(packages, t.Tool)}
	if fsutil.Exists(filepath.Join(dir, stage.DataFolder)) {
		files[path.Join(stage.DataFolder, stage.ModulesFile)] = stage.FormatRecords(c.Records)
	}
	if b := backendOf(c.Backend); t.Replacement != nil || b.Type == tfcli.Local {
		text, _ := json.MarshalIndent(tfcli.Settings{"terraform": tfcli.Settings{"backend": tfcli.Settings{b.Type: b.Config}}}, "", "  ")
		files[filekind.GeneratedPrefix+"override.tf.json"] = append(text, '\n')
	}
	for name, text := range files {
		if err := fsutil.Save(filepath.Join(dir, name), string(text)); err != nil {
			return err
		}
	}
	return nil
}

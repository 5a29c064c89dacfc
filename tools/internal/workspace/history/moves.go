package history

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/dirmove"
)

// changesSince compares the directories with those of a revision, unless that has all directories of the targets.
func (w Workspace) changesSince(ctx context.Context, revision string, earlier map[string]bool) (*dirmove.Changes, error) {
	if !slices.ContainsFunc(directoriesOf(w.Targets), func(dir string) bool { return !earlier[dir] }) {
		return &dirmove.Changes{}, nil
	}
	dir, err := filepath.Abs(filepath.Dir(w.Lockfile))
	if err != nil {
		return nil, err
	}
	return dirmove.Workspace{Dir: dir, Tool: w.Tool, Offline: w.offline}.Since(ctx, revision)
}

// hasSources reports whether a directory still has a configuration or a BUILD file. Moving it leaves ignored files behind.
func (w Workspace) hasSources(dir string) bool {
	entries, _ := os.ReadDir(filepath.Join(filepath.Dir(w.Lockfile), filepath.FromSlash(dir))) // it may be gone
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return w.isSource(e.Name()) || config.IsUnitFile(e.Name()) })
}

func (w Workspace) isSource(name string) bool {
	return slices.Contains(buildFiles, path.Base(name)) || config.IsConfiguration(path.Base(name), w.Tool)
}

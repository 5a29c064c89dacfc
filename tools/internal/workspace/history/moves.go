package history

import (
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// Moves finds the directories of the targets among those that the workspace had earlier.
func (w Workspace) Moves(earlier map[string]bool) pin.Moves {
	gone := maps.Clone(earlier)
	var added []string
	for _, dir := range pin.Directories(w.Targets) {
		if !earlier[dir] {
			added = append(added, dir)
		}
		delete(gone, dir)
	}
	if len(added) == 0 {
		return nil
	}
	return pin.FindMoves(slices.DeleteFunc(slices.Collect(maps.Keys(gone)), w.hasSources), added)
}

// hasSources reports whether a directory still has a configuration or a BUILD file. Moving it leaves ignored files behind.
func (w Workspace) hasSources(dir string) bool {
	entries, _ := os.ReadDir(filepath.Join(filepath.Dir(w.Lockfile), filepath.FromSlash(dir))) // it may be gone
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return w.isSource(e.Name()) })
}

func (w Workspace) isSource(name string) bool {
	return slices.Contains(buildFiles, path.Base(name)) || config.IsConfiguration(path.Base(name), w.Tool)
}

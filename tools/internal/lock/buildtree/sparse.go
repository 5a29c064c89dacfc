package buildtree

import (
	"context"
	"path"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// readIndex returns the files that Git tracks, and the directories whose configuration a sparse checkout leaves out.
func readIndex(ctx context.Context, o Options) (tracked trackedFiles, absent map[string]bool, err error) {
	entries, err := ListGitFiles(ctx, o.Dir, "-t")
	tracked, absent = trackedFiles{names: entries[:0], isInGit: entries != nil}, map[string]bool{}
	for _, entry := range entries {
		status, name, isEntry := strings.Cut(entry, " ")
		if isEntry {
			tracked.names = append(tracked.names, name) // the index is sorted
		}
		if status != "S" {
			continue
		}
		base := path.Base(name)
		isTerragrunt := filekind.IsUnitFile(name) || base == filekind.StackFile
		isLocked := filekind.IsConfiguration(base, o.Tool) || filekind.IsTest(base, o.Tool) || isTerragrunt
		if isLocked && !fsutil.Exists(filepath.Join(o.Dir, name)) {
			absent[path.Dir(name)] = true
		}
	}
	return tracked, absent, err
}

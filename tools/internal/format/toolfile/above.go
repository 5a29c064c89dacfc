package toolfile

import (
	"path"
	"path/filepath"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// AtTop is InDir for the top of a workspace. If that has no choice, it searches upward within the Git repository, as version managers do.
func AtTop(top string) ([]Choice, error) {
	repo, _, _ := git.Find(filepath.Join(top, "MODULE.bazel"))
	for dir := "."; ; dir = path.Join(dir, "..") {
		choices, err := InDir(top, dir)
		if len(choices) > 0 || err != nil {
			return choices, err
		}
		if repo == nil || fsutil.Exists(filepath.Join(top, dir, ".git")) {
			return nil, nil
		}
	}
}

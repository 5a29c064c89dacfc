package toolfile

import (
	"path"
	"path/filepath"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// AtTop is InDir for the top of a workspace. If that has no choice, it searches upward within the Git repository, as version managers do.
func AtTop(top string) ([]Choice, error) { return nearest(top, InDir) }

func nearest(top string, inDir func(top, dir string) ([]Choice, error)) ([]Choice, error) {
	for _, dir := range Upward(top) {
		if choices, err := inDir(top, dir); len(choices) > 0 || err != nil {
			return choices, err
		}
	}
	return nil, nil
}

// Upward returns ".", and the directories above the top of a workspace that are in its Git repository.
func Upward(top string) (dirs []string) {
	repo, _, _ := git.Find(filepath.Join(top, "MODULE.bazel"))
	for dir := "."; ; dir = path.Join(dir, "..") {
		dirs = append(dirs, dir)
		if repo == nil || fsutil.Exists(filepath.Join(top, dir, ".git")) {
			return dirs
		}
	}
}

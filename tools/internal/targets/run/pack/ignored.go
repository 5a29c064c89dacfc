package pack

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// AddUnlessIgnored adds files, given as in Files, except those that Git ignores. A glob cannot tell them, and they may hold secrets.
func (m *Module) AddUnlessIgnored(ctx context.Context, files map[string]string) error {
	listed := maps.Clone(m.Files)
	workspace := findWorkspace(listed, files)
	repositories := map[string]*git.Repository{}
	names := map[string]map[string][]string{} // in the archive, by repository and by the name there
	for name, file := range files {
		m.Files[name] = file
		relative, isOwn := strings.CutPrefix(name, "_main/")
		if !isOwn {
			continue
		}
		// Git may ignore a link or a nested repository, or what is behind it.
		for _, path := range []string{entryOf(workspace, relative), fsutil.RealPath(file)} {
			repo, inRepository, err := git.Find(path)
			if err != nil {
				return err
			}
			if repo == nil || path == "" {
				continue
			}
			if repositories[repo.Dir] == nil {
				repositories[repo.Dir], names[repo.Dir] = repo, map[string][]string{}
			}
			names[repo.Dir][inRepository] = append(names[repo.Dir][inRepository], name)
		}
	}
	for dir, repo := range repositories {
		ignored, err := ignoredAmong(ctx, repo, slices.Collect(maps.Keys(names[dir])))
		if err != nil {
			return fmt.Errorf("cannot tell which files of %s Git ignores, and those must stay out of the archive: %w\n"+
				"Put git on the PATH of actions, or list the files in data, with `# keep`", m.Label, err)
		}
		for _, inRepository := range ignored {
			for _, name := range names[dir][inRepository] {
				if listed[name] == "" {
					delete(m.Files, name)
				}
			}
		}
	}
	return nil
}

// findWorkspace returns the checkout into which the execution root has links, or "". Any source that is no link itself shows it.
func findWorkspace(all ...map[string]string) string {
	for _, files := range all {
		for _, name := range slices.Sorted(maps.Keys(files)) {
			relative, isOwn := strings.CutPrefix(name, "_main")
			dir, isInPlace := strings.CutSuffix(fsutil.RealPath(files[name]), filepath.FromSlash(relative))
			if isOwn && isInPlace && fsutil.Exists(filepath.Join(dir, "MODULE.bazel")) {
				return dir
			}
		}
	}
	return ""
}

// entryOf returns the path of a file in a workspace, up to the first link or nested repository. Git does not look behind those.
func entryOf(workspace, name string) (path string) {
	if workspace == "" {
		return ""
	}
	path = workspace
	for part := range strings.SplitSeq(name, "/") {
		path = filepath.Join(path, part)
		if _, err := os.Readlink(path); err == nil || fsutil.Exists(filepath.Join(path, ".git")) {
			break
		}
	}
	return path
}

func ignoredAmong(ctx context.Context, repo *git.Repository, names []string) ([]string, error) {
	runner := repo.WorkTree(repo.Dir)
	if me, err := user.Current(); err == nil && os.Getenv("HOME") == "" { // an action has none, and the user's own patterns are there
		runner.Env = []string{"HOME=" + me.HomeDir}
	}
	return runner.Ignored(ctx, names...)
}

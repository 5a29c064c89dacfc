package lockfile

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/git"
)

// pathsPerCommand keeps a command line within the limit of Windows.
const pathsPerCommand = 100

// Untracked returns those of some dependency lock files that Git does not track. Such a file is in one checkout only, so it must not
// decide on versions. Outside Git, and in a workspace that the enclosing repository ignores, there are none. Paths are absolute.
//
// A file also counts if what Git tracks is a generated one. Plain `terraform init` has then replaced it, and dropped the mark.
func Untracked(ctx context.Context, workspace string, files []string) (map[string]bool, error) {
	byRepository := map[string]map[string]string{} // files by their names there; a submodule has its own
	repositories := map[string]*git.Repository{}
	for _, file := range files {
		repo, name, err := git.Find(file)
		if err != nil {
			return nil, err
		}
		if repo == nil {
			continue
		}
		if repositories[repo.Dir] == nil {
			repositories[repo.Dir] = repo
			byRepository[repo.Dir] = map[string]string{}
		}
		byRepository[repo.Dir][name] = file
	}
	untracked := map[string]bool{}
	for dir, repo := range repositories {
		found, err := untrackedIn(ctx, repo, workspace, byRepository[dir])
		if errors.Is(err, exec.ErrNotFound) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("cannot tell whether Git tracks a .terraform.lock.hcl: %w", err)
		}
		for _, file := range found {
			untracked[file] = true
		}
	}
	return untracked, nil
}

func untrackedIn(ctx context.Context, repo *git.Repository, workspace string, files map[string]string) (untracked []string, err error) {
	var patterns []string
	for name := range files {
		patterns = append(patterns, ":(literal)"+name)
	}
	tracked := map[string]bool{}
	for chunk := range slices.Chunk(patterns, pathsPerCommand) {
		out, err := repo.WorkTree(repo.Dir).Run(ctx, append([]string{"ls-files", "-z", "--"}, chunk...)...)
		if err != nil {
			return nil, err
		}
		for name := range strings.SplitSeq(out, "\x00") {
			tracked[name] = true
		}
		generated, err := generatedInIndex(ctx, repo, chunk)
		if err != nil {
			return nil, err
		}
		for _, name := range generated {
			delete(tracked, name)
		}
	}
	for name, file := range files {
		if !tracked[name] {
			untracked = append(untracked, file)
		}
	}
	if len(untracked) == 0 || ignores(ctx, repo, workspace) {
		return nil, nil
	}
	return untracked, nil
}

// generatedInIndex returns the files that Git tracks with the mark of a generated lock.
func generatedInIndex(ctx context.Context, repo *git.Repository, patterns []string) ([]string, error) {
	search := []string{"grep", "--cached", "--no-color", "-l", "-z", "-F", "-e", generatedMark, "--"}
	out, err := repo.WorkTree(repo.Dir).Run(ctx, append(search, patterns...)...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 { // no file matches
		return nil, nil
	}
	return strings.Split(out, "\x00"), err
}

// ignores reports whether a repository ignores a directory below its top.
func ignores(ctx context.Context, repo *git.Repository, dir string) bool {
	if len(dir) <= len(repo.Dir) {
		return false
	}
	return repo.WorkTree(dir).Ignores(ctx, ".")
}

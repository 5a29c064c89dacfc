package workspace

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Install runs tools/install of a checkout, given by its absolute path, and returns what it prints.
func (w *Workspace) Install(ctx context.Context, checkout string, args ...string) (string, error) {
	parent, name := filepath.Split(w.Dir) // so that the output has no temporary path
	cmd := exec.CommandContext(ctx, "bash", append([]string{filepath.Join(checkout, "tools", "install"), name}, args...)...)
	cmd.Dir = parent
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("tools/install: %w\n%s", err, out)
	}
	return string(out), nil
}

// Append adds text to a file of the workspace, which need not exist.
func (w *Workspace) Append(name, text string) error {
	old, err := os.ReadFile(w.Path(name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return w.Write(name, string(old)+text)
}

// BaseRef is the ref that a CI job compares with.
const BaseRef = "refs/remotes/origin/main"

// Commit commits all files of the workspace to the branch main, in a new repository if necessary.
func (w *Workspace) Commit(ctx context.Context) error {
	for _, command := range []string{
		"init --quiet --initial-branch=main",
		"add --all",
		"commit --quiet --message=example",
	} {
		if err := git(ctx, w.Dir, strings.Fields(command)...); err != nil {
			return err
		}
	}
	return nil
}

// MarkBase points BaseRef at the workspace's commit.
func (w *Workspace) MarkBase(ctx context.Context) error {
	return git(ctx, w.Dir, "update-ref", BaseRef, "HEAD")
}

func git(ctx context.Context, dir string, args ...string) error {
	cmd := exec.CommandContext(ctx, "git", append([]string{"-C", dir}, args...)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}

// NewJob returns what an ephemeral CI job starts with, in a new directory: a clone of the workspace's commit, no output base,
// and an empty repository cache.
func (w *Workspace) NewJob(ctx context.Context, dir string) (*Workspace, error) {
	job := *w
	job.Dir = filepath.Join(dir, "checkout")
	job.OutputBase = filepath.Join(dir, "output_base")
	job.RepositoryCache = filepath.Join(dir, "repository_cache")
	job.Env = slices.Clone(w.Env)
	// The default since Bazel 9. Tests could not use a PATH of PathWithoutGo, because the sandbox has its own /tmp.
	job.Flags = append(slices.Clone(w.Flags), "--incompatible_strict_action_env")
	return &job, git(ctx, w.Dir, "clone", "--quiet", ".", job.Dir)
}

// Downloads returns the part of the repository cache that CI saves.
func (w *Workspace) Downloads() string {
	return filepath.Join(w.RepositoryCache, "content_addressable")
}

// Restore copies what an earlier job has saved into the repository cache.
func (w *Workspace) Restore(earlier *Workspace) error {
	return os.CopyFS(w.Downloads(), os.DirFS(earlier.Downloads()))
}

// PathWithoutGo fills a directory with links to the programs on PATH, except Go's. The directory is a value for PATH.
func PathWithoutGo(bin string) (string, error) {
	if err := os.MkdirAll(bin, 0o755); err != nil {
		return "", err
	}
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		entries, _ := os.ReadDir(dir) // PATH may name directories that do not exist
		for _, entry := range entries {
			if entry.Name() == "go" || entry.Name() == "gofmt" {
				continue
			}
			err := os.Symlink(filepath.Join(dir, entry.Name()), filepath.Join(bin, entry.Name()))
			if err != nil && !errors.Is(err, fs.ErrExist) {
				return "", err
			}
		}
	}
	return bin, nil
}

package lockfile

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// runGit runs git as a person would, and returns what it prints.
func runGit(t *testing.T, dir string, args ...string) string {
	t.Helper()
	cmd := exec.Command("git", args...)
	cmd.Dir = dir
	output, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("git %v: %v\n%s", args, err, output)
	}
	return strings.TrimSpace(string(output))
}

// newRepository makes a repository with a workspace in its folder "sub". It returns the lockfile and three commits: one
// without a lockfile, one with facts, and one whose lockfile has none.
func newRepository(t *testing.T) (lockfile string, commits []string) {
	t.Helper()
	dir := t.TempDir()
	runGit(t, dir, "init", "--quiet", "--initial-branch=main")
	lockfile = filepath.Join(dir, "sub", "MODULE.bazel.lock")
	writeFile(t, filepath.Join(dir, "MODULE.bazel.lock"), "not this one")
	writeFile(t, filepath.Join(dir, "sub", "MODULE.bazel"), "")
	for _, text := range []string{"", `{"facts": {"` + ourID + `": {"a": 1}}}`, `{}`} {
		if text != "" {
			writeFile(t, lockfile, text)
		}
		runGit(t, dir, "add", ".")
		runGit(t, dir, "commit", "--quiet", "--message=x")
		commits = append(commits, runGit(t, dir, "rev-parse", "HEAD"))
	}
	return lockfile, commits
}

func TestRevisions(t *testing.T) {
	t.Parallel()
	path, commits := newRepository(t)
	dir := filepath.Dir(path)
	runGit(t, dir, "tag", "v1", commits[1])
	worktree := t.TempDir()
	runGit(t, dir, "worktree", "add", "--quiet", "--detach", worktree)
	for _, test := range []struct {
		path, revision string
		exists, facts  bool
	}{
		{path, "HEAD", true, false},
		{path, "refs/heads/main", true, false},
		{path, commits[1], true, true},
		{path, "refs/tags/v1", true, true},
		{filepath.Join(worktree, "sub", "MODULE.bazel.lock"), commits[1], true, true},
		{path, commits[0], false, false},
		{filepath.Join(dir, "other.lock"), "HEAD", false, false},
	} {
		b, err := bazelAt(t.Context(), test.path, test.revision)
		if err != nil || (b != nil) != test.exists || b != nil && b.HasFacts() != test.facts {
			t.Errorf("%s: %+v, %v", test.revision, b, err)
		}
	}
	must(t, os.Remove(path))
	if b, err := bazelAt(t.Context(), path, "HEAD"); b == nil || err != nil {
		t.Errorf("after the file was deleted: %v, %v", b, err)
	}
	for _, revision := range []string{"", "-x", "--output=x", "main", "v1", commits[1][:10]} {
		_, err := bazelAt(t.Context(), path, revision)
		if err == nil || !strings.Contains(err.Error(), "pull request") {
			t.Errorf("revision %q: %v", revision, err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := bazelAt(ctx, path, "HEAD"); !errors.Is(err, context.Canceled) {
		t.Errorf("canceled: %v", err)
	}
}

// In a container the checkout is often another user's. What git says there counts all the same.
func TestForeignOwner(t *testing.T) {
	path, commits := newRepository(t)
	t.Setenv("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1")
	for _, revision := range []string{"HEAD", commits[1]} {
		if b, err := bazelAt(t.Context(), path, revision); err != nil || b == nil {
			t.Errorf("%s: %v, %v", revision, b, err)
		}
	}
}

// Nothing that somebody can commit turns another file into that of the base.
func TestShadowedBase(t *testing.T) {
	t.Parallel()
	path, commits := newRepository(t)
	dir := filepath.Dir(path)
	writeFile(t, filepath.Join(dir, "forged.lock"), `{"facts": {"`+ourID+`": {"a": 2}}}`)
	runGit(t, dir, "add", ".")
	runGit(t, dir, "commit", "--quiet", "--message=x")
	forged := runGit(t, dir, "rev-parse", "HEAD")

	must(t, os.Remove(path)) // a link to a file that is in the base
	if err := os.Symlink("forged.lock", path); err == nil {
		if b, err := bazelAt(t.Context(), path, forged); err != nil || b == nil || b.HasFacts() {
			t.Errorf("through a link: %+v, %v; want the file that was committed", b, err)
		}
		runGit(t, dir, "add", ".")
		runGit(t, dir, "commit", "--quiet", "--message=x")
		if b, err := bazelAt(t.Context(), path, "HEAD"); err == nil {
			t.Errorf("a committed link: %+v, want an error", b)
		}
		must(t, os.Remove(path))
	}

	// A folder that git takes for a bare repository.
	bare := t.TempDir()
	runGit(t, bare, "clone", "--quiet", "--bare", filepath.Dir(dir), ".")
	must(t, os.CopyFS(dir, os.DirFS(bare)))
	runGit(t, dir, "--git-dir=.", "update-ref", "refs/heads/main", commits[0])
	if b, err := bazelAt(t.Context(), path, commits[1]); err != nil || b == nil || !b.HasFacts() {
		t.Errorf("beside files of a repository: %+v, %v", b, err)
	}
	if b, err := bazelAt(t.Context(), path, "refs/heads/main"); b == nil && err == nil {
		t.Error("the main of the other repository was read, which has no lockfile")
	}
}

// Whoever can push a tag or a branch can give it the name of the base.
func TestRefNamedAfterTheBase(t *testing.T) {
	t.Parallel()
	path, commits := newRepository(t)
	dir := filepath.Dir(path)
	const base = "refs/remotes/origin/main"
	for _, ref := range []string{"refs/tags/" + base, "refs/heads/" + base, "refs/tags/origin/main", "refs/heads/origin/main"} {
		runGit(t, dir, "update-ref", "--create-reflog", ref, commits[2])
	}
	revisions := []string{base, base + "~0", base + "^{commit}", base + "@{0}", "origin/main"}
	for _, revision := range revisions {
		if b, err := bazelAt(t.Context(), path, revision); err == nil {
			t.Errorf("%s before it is fetched: %+v, want an error", revision, b)
		}
	}
	runGit(t, dir, "update-ref", base, commits[1])
	for _, revision := range revisions {
		if b, err := bazelAt(t.Context(), path, revision); err != nil || b == nil || !b.HasFacts() {
			t.Errorf("%s: %+v, %v; want the lockfile of the remote branch", revision, b, err)
		}
	}
}

// CI checks out a single commit. The error has the command that fetches another, and after that command it is there.
func TestShallowClone(t *testing.T) {
	t.Parallel()
	origin, commits := newRepository(t)
	runGit(t, filepath.Dir(origin), "branch", "feature", commits[1])
	runGit(t, filepath.Dir(origin), "tag", "v1", commits[1])
	runGit(t, filepath.Dir(origin), "tag", "feature", commits[0]) // the command must not fetch this
	source := "file://" + filepath.ToSlash(filepath.Dir(filepath.Dir(origin)))
	for _, revision := range []string{
		commits[1], "origin/feature", "refs/remotes/origin/feature", "refs/heads/feature", "refs/tags/v1",
	} {
		clone := t.TempDir()
		runGit(t, clone, "clone", "--quiet", "--depth=1", source, ".")
		path := filepath.Join(clone, "sub", "MODULE.bazel.lock")
		_, err := bazelAt(t.Context(), path, revision)
		if err == nil || !strings.HasPrefix(err.Error(), "revision "+revision+" is not in this clone") {
			t.Errorf("%s: %v", revision, err)
			continue
		}
		_, command, _ := strings.Cut(err.Error(), "\ngit ")
		if !strings.HasPrefix(command, "fetch --depth=1 origin ") {
			t.Errorf("%s: no command in %q", revision, err)
			continue
		}
		runGit(t, clone, strings.Fields(command)...)
		if b, err := bazelAt(t.Context(), path, revision); err != nil || b == nil || !b.HasFacts() {
			t.Errorf("%s, after git %s: %+v, %v", revision, command, b, err)
		}
	}
	const fetch = "git fetch origin refs/heads/other:refs/remotes/origin/other"
	if _, err := bazelAt(t.Context(), origin, "origin/other~1"); err == nil || !strings.HasSuffix(err.Error(), fetch) {
		t.Errorf("an ancestor: %v", err)
	}
	// A complete clone must not become a shallow one.
	_, err := bazelAt(t.Context(), origin, strings.Repeat("0", 40))
	if err == nil || !strings.Contains(err.Error(), "\ngit fetch origin 000") {
		t.Errorf("complete clone: %v", err)
	}
}

// Only HEAD may be missing: a workspace need not be in git at all.
func TestWithoutHead(t *testing.T) {
	outside := writeFile(t, filepath.Join(t.TempDir(), "MODULE.bazel.lock"), "{}")
	unborn := writeFile(t, filepath.Join(t.TempDir(), "MODULE.bazel.lock"), "{}")
	runGit(t, filepath.Dir(unborn), "init", "--quiet")
	path, _ := newRepository(t)
	check := func(name, path string) {
		t.Helper()
		if b, err := bazelAt(t.Context(), path, "HEAD"); b != nil || err != nil {
			t.Errorf("%s: %+v, %v", name, b, err)
		}
		if _, err := bazelAt(t.Context(), path, "refs/heads/main"); err == nil {
			t.Errorf("%s: no error for a base", name)
		}
	}
	check("no repository", outside)
	check("no commit", unborn)

	// As in a hook of another repository.
	t.Setenv("GIT_DIR", filepath.Join(filepath.Dir(unborn), ".git"))
	if b, err := bazelAt(t.Context(), path, "HEAD"); b == nil || err != nil {
		t.Errorf("in a hook: %+v, %v", b, err)
	}
	t.Setenv("PATH", t.TempDir())
	check("no git", path)
}

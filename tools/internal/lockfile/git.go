package lockfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"rules_tf_mirror/tools/internal/fact"
	"rules_tf_mirror/tools/internal/gitenv"
	"rules_tf_mirror/tools/internal/printable"
)

// head is the revision that need not exist.
const head = "HEAD"

// Other names can mean a branch of somebody who wants to be the base.
var fullName = regexp.MustCompile(`^(HEAD|refs/.+|[0-9a-f]{40}|[0-9a-f]{64})$`)

// FactsAt returns the facts of an extension in the lockfile at path, as the git revision has it. A revision without the
// file has none. The error for a revision that the clone lacks has the command that fetches it.
func FactsAt(ctx context.Context, path, revision string, extension ID) (fact.Facts, error) {
	b, err := bazelAt(ctx, path, revision)
	if b == nil {
		return fact.Facts{}, err
	}
	return b.Facts(extension)
}

// bazelAt reads the lockfile at path as the git revision has it. It is nil if the revision has no such file. For "HEAD"
// it is also nil where there is no git, no repository, or no commit yet.
func bazelAt(ctx context.Context, path, revision string) (*Bazel, error) {
	if !fullName.MatchString(revision) {
		return nil, fmt.Errorf("%q is ambiguous. Use a full name, such as refs/remotes/origin/main, "+
			"or a full commit id", revision)
	}
	repo, name, err := findRepository(path)
	if repo == nil {
		if err == nil && revision != head {
			err = fmt.Errorf("%s is not in a Git repository; omit --base to verify everything", path)
		}
		return nil, err
	}
	repo.offline = revision == head
	commit, err := repo.run(ctx, "rev-parse", "--verify", "--quiet", revision+"^{commit}")
	var exit *exec.ExitError
	switch unknown := errors.As(err, &exit) && exit.ExitCode() == 1; {
	case err == nil:
	case revision == head && (unknown || errors.Is(err, exec.ErrNotFound)):
		return nil, nil
	case unknown:
		shallow, _ := repo.run(ctx, "rev-parse", "--is-shallow-repository")
		return nil, unknownRevision(revision, string(shallow) == "true")
	default:
		return nil, err
	}
	listed, err := repo.run(ctx, "ls-tree", "--full-tree", string(commit), name)
	if err != nil || len(listed) == 0 {
		return nil, err
	}
	file := printable.Short(revision, 100) + ":" + name
	if !bytes.HasPrefix(listed, []byte("100")) {
		return nil, fmt.Errorf("%s is not a regular file. Commit the lockfile itself, not a symlink", file)
	}
	text, err := repo.run(ctx, "cat-file", "blob", string(commit)+":"+name)
	if err != nil {
		return nil, err
	}
	return parseBazel(file, text)
}

// repository is a git repository. git is told where it is: left to itself, it takes a folder with committed files such
// as HEAD and objects/ for a repository, and in containers it refuses one that another user owns.
type repository struct {
	dir     string // has .git
	offline bool   // start no program that fetches objects
}

// findRepository returns the repository that a file is in, and the file's name there. Links are not followed, so a
// link that somebody commits leads to no other file of the base.
func findRepository(path string) (repo *repository, name string, err error) {
	path, err = filepath.Abs(path)
	if err != nil {
		return nil, "", err
	}
	for dir := filepath.Dir(path); ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, ".git")); err == nil {
			name, err = filepath.Rel(dir, path)
			return &repository{dir: dir}, filepath.ToSlash(name), err
		}
		if dir == filepath.Dir(dir) {
			return nil, "", nil
		}
	}
}

// run runs a command of git and returns what it prints, without a final newline.
func (r *repository) run(ctx context.Context, args ...string) ([]byte, error) {
	args = append([]string{"--no-pager", "--no-replace-objects", "-C", r.dir, "--git-dir=.git"}, args...)
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Env = gitenv.Environ()
	if r.offline {
		cmd.Env = append(cmd.Env, "GIT_ALLOW_PROTOCOL=none")
	}
	output, err := cmd.Output()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	var exit *exec.ExitError
	switch {
	case err == nil:
		return bytes.TrimSuffix(output, []byte("\n")), nil
	case errors.As(err, &exit) && len(exit.Stderr) > 0:
		return nil, fmt.Errorf("git in %s: %w: %s", r.dir, err, printable.Message(string(bytes.TrimSpace(exit.Stderr))))
	}
	return nil, fmt.Errorf("git in %s: %w", r.dir, err)
}

// unknownRevision says that the clone lacks a revision, and which git command fetches it.
func unknownRevision(revision string, shallow bool) error {
	wanted := revision
	if branch, ok := strings.CutPrefix(wanted, "refs/remotes/origin/"); ok {
		wanted = branch + ":refs/remotes/origin/" + branch
	} else if strings.HasPrefix(wanted, "refs/") {
		wanted += ":" + wanted
	}
	command, reason := "git fetch origin ", ""
	if shallow { // in a complete clone, --depth would cut the history off
		command, reason = "git fetch --depth=1 origin ", ", which is shallow"
	}
	return errors.New(printable.Lines(fmt.Sprintf("revision %s is not in this clone%s; fetch it first:\n%s",
		revision, reason, command+wanted)))
}

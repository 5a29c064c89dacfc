package module

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/printable"
)

// runGit runs the user's git, which has the user's keys, credential helpers and proxies. It never asks a question, and
// gives up a server that is silent for ten seconds. Files in Git LFS stay pointers, as in the archives of git hosts,
// since not every machine has git-lfs. On Windows paths may be long, as they are in Bazel's folders.
func runGit(ctx context.Context, dir string, args ...string) (string, error) {
	runner := git.Runner{Dir: dir, WaitDelay: time.Second, Env: []string{"GIT_ALLOW_PROTOCOL=https:http:ssh:git"}}
	runner.Flags = []string{
		"-c", "core.autocrlf=false", "-c", "core.eol=lf", "-c", "core.longpaths=true",
		"-c", "advice.detachedHead=false", "-c", "http.lowSpeedLimit=1", "-c", "http.lowSpeedTime=10",
		"-c", "filter.lfs.smudge=", "-c", "filter.lfs.process=", "-c", "filter.lfs.required=false",
	}
	if !hasOwnSSH(ctx) {
		runner.Env = append(runner.Env, "GIT_SSH_COMMAND=ssh -oBatchMode=yes -oConnectTimeout=10")
	}
	out, err := runner.Run(ctx, args...)
	if errors.Is(err, exec.ErrNotFound) {
		return "", fact.Errorf(fact.Local, "git is not on PATH; install it to use modules from Git repositories")
	}
	if failed, ok := errors.AsType[*git.Error](err); ok {
		return "", gitError(failed.Stderr)
	}
	return out, err
}

func hasOwnSSH(ctx context.Context) bool {
	if os.Getenv("GIT_SSH_COMMAND") != "" || os.Getenv("GIT_SSH") != "" {
		return true
	}
	_, err := git.Runner{Dir: "."}.Run(ctx, "config", "core.sshCommand")
	return err == nil
}

var queries = regexp.MustCompile(`\?[^\s']*`)

// gitError gives what git says a kind. It shows one line of that, without what may be a secret: git itself hides the
// passwords of addresses, and not their arguments.
func gitError(said string) error {
	kind, hint := fact.Unreachable, ""
	lines := strings.Split(strings.TrimSpace(said), "\n")
	text := lines[len(lines)-1]
	for i, line := range lines {
		if strings.HasPrefix(line, "fatal: ") || strings.HasPrefix(line, "ERROR: ") {
			if text = line; i > 0 && strings.Contains(line, "Could not read from remote") {
				text = lines[i-1] // what ssh says
			}
			break
		}
	}
	for _, word := range []string{"could not read Username", "Authentication failed", "Permission denied", "returned error: 403"} {
		if strings.Contains(said, word) {
			kind = fact.Unauthorized
			hint = "\ngit authentication failed. Run `git ls-remote URL` as the build user to check the credentials"
		}
	}
	if strings.Contains(said, "Operation too slow") {
		hint = "\nTo raise the 10-second timeout, set GIT_HTTP_LOW_SPEED_TIME=60"
	}
	if strings.Contains(said, "not found") || strings.Contains(said, "couldn't find remote ref") {
		kind = fact.NotFound
	}
	return fact.Errorf(kind, "git failed: %s%s", printable.Short(queries.ReplaceAllString(text, ""), 300), hint)
}

var commitPattern = regexp.MustCompile(`^[0-9a-f]{40}$`)

var (
	// revisionPattern matches what only a clone can resolve: an abbreviated commit, git describe output, or v1.0~1.
	revisionPattern = regexp.MustCompile(`(^|-g)[0-9a-fA-F]{4,40}$|[~^]`)
	trackingPattern = regexp.MustCompile(`^(?:(?:refs/)?remotes/)?origin(?:/(.+))?$`)
)

// remoteRefs returns the server's refs that `git checkout ref` could mean in a fresh clone, which is how Terraform
// resolves it, in the order of gitrevisions(7). An annotated tag is peeled to its commit.
func remoteRefs(ref string) (names []string) {
	if ref == "" {
		return []string{"HEAD"}
	}
	for _, prefix := range []string{"", "refs/", "refs/tags/", "refs/heads/"} {
		names = append(names, prefix+ref+"^{}", prefix+ref)
	}
	switch match := trackingPattern.FindStringSubmatch(ref); {
	case match == nil:
		return names
	case match[1] == "", match[1] == "HEAD":
		return append(names, "HEAD")
	default:
		return append(names, "refs/heads/"+match[1])
	}
}

// findCommit returns the commit that a branch or tag is at now. A full commit needs no question. Of a shortened one only
// a clone knows the rest; then the result is empty.
func findCommit(ctx context.Context, s *gitSource) (string, error) {
	if commitPattern.MatchString(s.ref) {
		return s.ref, nil
	}
	wanted := remoteRefs(s.ref)
	out, err := runGit(ctx, ".", append([]string{"ls-remote", "--", s.url}, wanted...)...)
	if err != nil {
		return "", err
	}
	commits := map[string]string{}
	for line := range strings.Lines(out) {
		commit, name, _ := strings.Cut(strings.TrimSpace(line), "\t")
		commits[name] = commit
	}
	for _, name := range wanted {
		if commit := commits[name]; commit != "" {
			return commit, nil
		}
	}
	if revisionPattern.MatchString(s.ref) {
		return "", nil
	}
	return "", fact.Errorf(fact.NotFound, "the repository has no branch, tag or commit %s", printable.Quote(s.ref, 100))
}

// checkout brings the files of a commit into a new folder, submodules too, and returns the commit in full. Most servers
// give a single commit. Of others the whole history is cloned. With --progress a server is not silent while it packs.
func checkout(ctx context.Context, s *gitSource, commit, dir string) (string, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	_, err := runGit(ctx, dir, "init", "--quiet")
	if err != nil {
		return "", err
	}
	at := commit
	if commitPattern.MatchString(commit) {
		_, err = runGit(ctx, dir, "fetch", "--progress", "--no-tags", "--depth", "1", "--", s.url, commit)
	}
	if at == "" || err != nil && ctx.Err() == nil && fact.KindOf(err) != fact.Unauthorized {
		if at == "" {
			at = s.ref
		}
		_, err = runGit(ctx, dir, "fetch", "--progress", "--tags", "--", s.url, "+refs/heads/*:refs/remotes/origin/*")
	}
	if err != nil {
		return "", err
	}
	if _, err := runGit(ctx, dir, "cat-file", "-e", at+"^{commit}"); err != nil {
		return "", fact.Errorf(fact.NotFound, "commit %s was not found in the repository.\n"+
			"Choose another ref, or contact the publisher", at)
	}
	if _, err := runGit(ctx, dir, "checkout", "--quiet", at, "--"); err != nil {
		return "", fact.Errorf(fact.Local, "%w", err)
	}
	if _, err := os.Stat(filepath.Join(dir, ".gitmodules")); err == nil {
		// Their addresses may be relative to that of the repository.
		if _, err := runGit(ctx, dir, "remote", "add", "origin", s.url); err != nil {
			return "", err
		}
		if _, err := runGit(ctx, dir, "submodule", "update", "--progress", "--init", "--recursive"); err != nil {
			return "", fmt.Errorf("submodules: %w", err)
		}
	}
	full, err := runGit(ctx, dir, "rev-parse", "HEAD")
	return strings.TrimSpace(full), err
}

// withoutLogin returns an address as it may be recorded. git adds the login of whoever fetches.
func withoutLogin(address string) string {
	u, err := url.Parse(address)
	if err != nil || !holdsSecret(u) {
		return address
	}
	u.User, u.RawQuery = nil, ""
	return u.String()
}

// fileModes returns what git knows of the files in a checkout, by their names: "100755" for one that may be executed,
// "120000" for a link. The file system of Windows would not say it.
func fileModes(ctx context.Context, dir, below string, modes map[string]string) error {
	list, err := runGit(ctx, dir, "ls-tree", "-r", "-z", "--full-tree", "HEAD")
	if err != nil {
		return err
	}
	for entry := range strings.SplitSeq(list, "\x00") {
		about, name, _ := strings.Cut(entry, "\t")
		mode, _, _ := strings.Cut(about, " ")
		modes[below+name] = mode
		if mode != "160000" {
			continue
		}
		submodule := filepath.Join(dir, filepath.FromSlash(name))
		if _, err := os.Stat(filepath.Join(submodule, ".git")); err != nil {
			continue // it is not checked out, and git would take the repository around it
		}
		if err := fileModes(ctx, submodule, below+name+"/", modes); err != nil {
			return err
		}
	}
	return nil
}

// archiveURL returns where a host serves the files of a commit to everybody, empty if it does not (R-MOD-51).
func archiveURL(repository, commit string) string {
	u, err := url.Parse(repository)
	if err != nil || commit == "" || u.Scheme != "https" || u.User != nil || u.RawQuery != "" {
		return ""
	}
	name := strings.TrimSuffix(strings.Trim(u.Path, "/"), ".git")
	switch u.Host {
	case "github.com":
		return "https://github.com/" + name + "/archive/" + commit + ".tar.gz"
	case "gitlab.com":
		return "https://gitlab.com/" + name + "/-/archive/" + commit + "/" + path.Base(name) + "-" + commit + ".tar.gz"
	case "bitbucket.org":
		return "https://bitbucket.org/" + name + "/get/" + commit + ".tar.gz"
	}
	return ""
}

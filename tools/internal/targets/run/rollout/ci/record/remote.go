package record

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/support/git"
)

// Remote is the repository that has the refs, and a checkout of it.
type Remote struct {
	Git  git.Runner
	Name string // or URL
	// Backoff is the pause after a first failed attempt, and doubles with each further one. 0: a second.
	Backoff time.Duration
}

// list returns the objects of the refs that match, by ref.
func (r Remote) list(ctx context.Context, patterns ...string) (objects map[string]string, err error) {
	err = r.retry(ctx, func() error {
		objects, err = r.listOnce(ctx, patterns...)
		return err
	})
	return objects, err
}

func (r Remote) listOnce(ctx context.Context, patterns ...string) (map[string]string, error) {
	out, err := r.Git.Run(ctx, slices.Concat([]string{"ls-remote", "--refs", r.Name}, patterns)...)
	objects := map[string]string{}
	for line := range strings.Lines(out) {
		object, ref, _ := strings.Cut(strings.TrimSpace(line), "\t")
		objects[ref] = object
	}
	return objects, err
}

// fetch gets the objects of a ref, and changes no local ref.
func (r Remote) fetch(ctx context.Context, ref string) error {
	return r.retry(ctx, func() error {
		_, err := r.Git.Run(ctx, "fetch", "--quiet", "--no-tags", "--no-recurse-submodules", "--refmap=", r.Name, ref)
		return err
	})
}

// commit makes a commit of one file. It has none of the repository's files, since GitHub refuses a job's push of a commit whose
// workflows have since changed.
func (r Remote) commit(ctx context.Context, subject, parent, file, content string) (string, error) {
	g := r.Git
	g.Input = content
	blob, err := g.Line(ctx, "hash-object", "-w", "--no-filters", "--stdin")
	if err != nil {
		return "", err
	}
	g.Input = fmt.Sprintf("100644 blob %s\t%s\n", blob, file)
	tree, err := g.Line(ctx, "mktree")
	if err != nil {
		return "", err
	}
	// Git takes the push of a commit that the ref already has for a success. So no two jobs may make the same one.
	g.Input = fmt.Sprintf("%s\n\nNonce: %s\n", subject, rand.Text())
	g.Env = append(slices.Clip(g.Env), "GIT_AUTHOR_NAME=CI", "GIT_AUTHOR_EMAIL=ci@invalid", "GIT_COMMITTER_NAME=CI",
		"GIT_COMMITTER_EMAIL=ci@invalid")
	args := []string{"commit-tree", "--no-gpg-sign", tree}
	if parent != "" {
		args = append(args, "-p", parent)
	}
	return g.Line(ctx, args...)
}

// Tip fetches the commit of a branch, and returns it. It is empty if the branch does not exist.
func (r Remote) Tip(ctx context.Context, branch string) (string, error) {
	ref := "refs/heads/" + branch
	objects, err := r.list(ctx, ref)
	if err != nil || objects[ref] == "" {
		return "", err
	}
	return objects[ref], r.fetch(ctx, ref)
}

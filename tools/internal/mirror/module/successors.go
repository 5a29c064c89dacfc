package module

import (
	"context"
	"os"
	"slices"
)

// Tag is a ref that has the form of a version, such as v1, 1.2.0-rc1 or net/v1.2.0. Only the server knows whether it is a branch instead.
type Tag struct {
	Name    string // without refs/tags/
	Prefix  string // such as net/
	Numbers []int  // one to three
	Suffix  string // such as -rc1
}

// ParseTag splits a ref as Upstream.NewerTags does. ok is false if it is no version.
func ParseTag(ref string) (_ Tag, ok bool) {
	tag, ok := parseVersionTag(tagOfRef(ref))
	return Tag{tag.name, tag.prefix, tag.numbers, tag.suffix}, ok
}

// IsAncestor reports whether a commit of a Git source is another commit, or in its history. It downloads no file.
func IsAncestor(ctx context.Context, o Options, s Source, ancestor, commit string) (bool, error) {
	if !commitPattern.MatchString(ancestor) || !commitPattern.MatchString(commit) || ancestor == commit {
		return ancestor == commit && commit != "", nil
	}
	r, err := newRun(o)
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(r.fetcher.work)
	history, err := r.historyOf(ctx, s, commit)
	return slices.Contains(history, ancestor), (&Answer{Source: s.Package}).describe(err)
}

func (r *run) historyOf(ctx context.Context, s Source, commit string) ([]string, error) {
	at, err := r.locate(ctx, s, "")
	if err != nil {
		return nil, err
	}
	m, err := r.fetcher.openRemote(ctx, at.git)
	if err != nil {
		return nil, err
	}
	return m.listCommits(ctx, r.fetcher.work, commit)
}

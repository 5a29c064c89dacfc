package module

import (
	"context"
	"os"
	"slices"
)

// IsReleaseTag reports whether the ref of a Git source has a three-part version.
func (s Source) IsReleaseTag() bool { return s.IsGit() && s.IsRelease() && !IsCommit(s.git.ref) }

// TagVersion splits a ref such as refs/tags/net/v1.2.0-rc1 into its series, net/, and its version, 1.2.0-rc1. Both are empty for a ref
// without a three-part version.
func TagVersion(ref string) (series, version string) {
	if match := fullTagPattern.FindStringSubmatch(tagOfRef(ref)); match != nil {
		return match[1], match[2] + match[3]
	}
	return "", ""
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

package record

import (
	"context"
	"strings"
)

// tagRef is where earlier workflows keep their record.
const tagRef = "refs/tags/applied"

// readTag reads every form that the tag has had. At first it was on the applied commit itself. Later it was on an empty commit whose
// subject is that commit, or any other text during an apply, and whose body may list the roots.
func (s Store) readTag(ctx context.Context, object string) (LastApply, error) {
	if err := s.fetch(ctx, tagRef); err != nil {
		return LastApply{}, err
	}
	commit, err := s.Git.Line(ctx, "rev-parse", "--verify", object+"^{commit}")
	if err != nil {
		return LastApply{}, err
	}
	r := LastApply{Schema: schema, Roots: map[string]Root{}}
	files, err := s.Git.Run(ctx, "ls-tree", "--full-tree", commit)
	if err != nil {
		return r, err
	}
	if files != "" {
		r.Commit = commit
		r.Complete = true
		return r, nil
	}
	text, err := s.Git.Run(ctx, "cat-file", "commit", commit)
	_, message, _ := strings.Cut(text, "\n\n")
	subject, body, _ := strings.Cut(message, "\n")
	if commitID.MatchString(subject) {
		r.Commit = subject
		r.Complete = true
	}
	for line := range strings.Lines(body) {
		if strings.HasPrefix(line, "//") {
			r.Roots[strings.TrimSpace(line)] = Root{}
		}
	}
	return r, err
}

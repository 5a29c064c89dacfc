package neighbors

import (
	"context"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/deployment/committed"
	"rules_tf_mirror/tools/internal/format/provider"
)

// maxRevisions bounds the search for former addresses. Each revision costs a few runs of git.
const maxRevisions = 30

// Former is the target as a commit had it, with a state that no root has now.
type Former struct {
	*deployment.Evaluated
	Commit      string
	IsCommitted bool // HEAD has another address already
}

// Search finds the former addresses of a root in Git.
type Search struct {
	Checkout string
	Tool     provider.Tool
	Root     deployment.Deployment
	// BackendFile is the base name of the file with the backend block. It is empty if there is none.
	BackendFile string
}

// Formers follows the root back from HEAD, through the commits that have changed its package or its backend, until it was new. The latest
// address comes first. There is none outside Git.
func (s Search) Formers(ctx context.Context) (formers []Former, err error) {
	evaluator := deployment.NewEvaluator(s.Checkout, s.Tool)
	own := evaluator.EvaluateAll([]deployment.Deployment{s.Root})[0]
	revision, err := committed.Workspace{Dir: s.Checkout, Tool: s.Tool}.At(ctx, "HEAD")
	last := s.Root
	for i := 0; revision != nil && i < maxRevisions; i++ {
		was, hasLeft, errFind := findPredecessor(ctx, revision, own, evaluator)
		switch {
		case errFind != nil:
			return formers, errFind
		case was != nil:
			last = was.Deployment
		case !s.lacksOnlyRule(ctx, revision, last):
			return formers, nil
		}
		isListed := func(f Former) bool { return f.State.Outline() == was.State.Outline() }
		if hasLeft && !slices.ContainsFunc(formers, isListed) {
			formers = append(formers, Former{Evaluated: was, Commit: revision.Commit(), IsCommitted: i > 0})
		}
		revision, err = revision.Earlier(ctx, deployment.Package(last.Label), append(last.Files(), path.Join(last.Module, s.BackendFile)))
	}
	return formers, err
}

// lacksOnlyRule reports whether a revision has the files of a root, but no rule for it, as when a change is committed before sync.
func (s Search) lacksOnlyRule(ctx context.Context, revision *committed.Revision, root deployment.Deployment) bool {
	pkg := deployment.Package(root.Label)
	text, _ := revision.BuildFile(ctx, pkg) // findPredecessor reports the error
	siblings := rootsIn(pkg, string(text), revision.Has)
	if _, found := named(siblings, root.Label); found {
		return false
	}
	if files := root.Files(); len(files) > 0 {
		return !slices.ContainsFunc(files, func(name string) bool { return !revision.Has(name) })
	}
	return len(siblings) == 0 && revision.Has(path.Join(pkg, s.BackendFile))
}

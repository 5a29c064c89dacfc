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
		if hasLeft && was.Label != last.Label {
			if hasCoexisted, err := outlives(ctx, revision, was, evaluator); hasCoexisted || err != nil {
				return formers, err
			}
		}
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

// outlives reports whether a root of a revision still has its files and its state after the next commit. A root that this commit has
// added does not continue it then, although the working tree may lack it.
func outlives(ctx context.Context, revision *committed.Revision, root *deployment.Evaluated, now *deployment.Evaluator) (bool, error) {
	next, err := revision.Next(ctx)
	if next == nil {
		return false, err
	}
	pkg := deployment.Package(root.Label)
	text, err := next.BuildFile(ctx, pkg)
	same, found := named(rootsIn(pkg, string(text), next.Has), root.Label)
	if !found || slices.ContainsFunc(same.Files(), func(name string) bool { return !next.Has(name) }) {
		return false, err
	}
	evaluated, err := next.Evaluate(ctx, []deployment.Deployment{same}, now)
	return err == nil && evaluated[0].State.Outline() == root.State.Outline(), err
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

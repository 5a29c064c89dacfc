package tgunits

import (
	"context"
	"path/filepath"
	"strings"
	"sync"

	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// ignoredFiles knows what Git ignores in the whole checkout, which may begin above the workspace. Searching a monorepo takes longer than
// the lock, so Git searches the directories that the survey has not listed only once a unit asks for an untracked file there.
type ignoredFiles struct {
	tracked  terragrunt.TrackedFiles
	known    pathSet
	unlisted pathSet
	search   func() pathSet
	err      error // of search
}

func findIgnored(ctx context.Context, t *buildtree.Tree, tracked terragrunt.TrackedFiles) (*ignoredFiles, error) {
	known, unlisted, err := t.IgnoredInRepository(ctx)
	f := &ignoredFiles{tracked: tracked, known: newPathSet(t, known), unlisted: newPathSet(t, unlisted)}
	f.search = sync.OnceValue(func() pathSet {
		var names map[string]bool
		names, f.err = t.SearchIgnored(ctx)
		return newPathSet(t, names)
	})
	return f, err
}

func (f *ignoredFiles) has(file string) bool {
	if f.unlisted.covers(file) && !f.tracked.Has(file) {
		return f.search().covers(file)
	}
	return f.known.covers(file)
}

// pathSet has absolute paths. It disregards case, as macOS does when it opens a file.
type pathSet map[string]bool

func newPathSet(t *buildtree.Tree, names map[string]bool) pathSet {
	set := pathSet{}
	for name := range names {
		set[strings.ToLower(t.Abs(name))] = true
	}
	delete(set, strings.ToLower(t.Top)) // such a workspace is not part of the enclosing repository
	return set
}

// covers reports whether the set has a file, or a directory above it.
func (s pathSet) covers(file string) bool {
	file = strings.ToLower(file)
	for !s[file] && file != filepath.Dir(file) {
		file = filepath.Dir(file)
	}
	return s[file]
}

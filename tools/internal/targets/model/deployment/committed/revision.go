// Package committed finds the state addresses that the root modules had in a Git revision. It reads only what has changed since.
//
// Paths are relative to the workspace, with slashes. The top directory is ".".
package committed

import (
	"context"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// Workspace is a working tree to compare with a revision.
type Workspace struct {
	Dir     string // absolute
	Tool    provider.Tool
	Offline bool // a partial clone does not fetch what it lacks
}

// Revision is a workspace as a commit has it. Files that Git ignores count as unchanged.
type Revision struct {
	Workspace
	git *git.Revision

	changed map[string]change   // by file
	byDir   map[string][]string // the names of those files
}

type change int

const (
	unchanged change = iota
	added
	edited // or deleted
)

// At returns a revision. It is nil outside Git, and if the revision does not exist, as HEAD before the first commit.
func (w Workspace) At(ctx context.Context, revision string) (*Revision, error) {
	w.Dir = fsutil.RealPath(w.Dir)
	commit, err := git.At(w.Dir, revision)
	if commit == nil {
		return nil, err
	}
	commit.IsOffline = w.Offline
	if commit.Resolve(ctx) != nil {
		return nil, ctx.Err()
	}
	untracked, err := commit.Untracked(ctx)
	if err != nil {
		return nil, err
	}
	tracked, err := commit.Changes(ctx)
	if err != nil {
		return nil, err
	}
	r := &Revision{Workspace: w, git: commit, changed: map[string]change{}, byDir: map[string][]string{}}
	for _, name := range untracked {
		r.changed[name] = added
	}
	for name, c := range tracked {
		r.changed[name] = edited
		if c.Status == git.Added {
			r.changed[name] = added
		}
	}
	for name := range r.changed {
		r.byDir[path.Dir(name)] = append(r.byDir[path.Dir(name)], path.Base(name))
	}
	return r, nil
}

func (r *Revision) abs(name string) string { return filepath.Join(r.Dir, filepath.FromSlash(name)) }

// isChanged reports whether a file, or the one that it links to, may differ from the revision's.
func (r *Revision) isChanged(name string) bool {
	return r.changed[name] != unchanged || r.changed[fsutil.Relative(r.Dir, fsutil.RealPath(r.abs(name)))] != unchanged
}

// Has reports whether the revision has a file.
func (r *Revision) Has(name string) bool {
	if state := r.changed[name]; state != unchanged {
		return state == edited
	}
	return fsutil.IsRegular(r.abs(name))
}

// list returns the files of a directory whose names match, in the revision and in the working tree.
func (r *Revision) list(dir string, matches func(base string) bool) (files []string) {
	names := slices.Concat(r.byDir[dir], fsutil.Names(r.abs(dir))) // it may be gone
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if matches(name) {
			files = append(files, path.Join(dir, name))
		}
	}
	return files
}

// read returns those of some files that the revision has. It follows symbolic links within the repository.
func (r *Revision) read(ctx context.Context, names []string) (map[string][]byte, error) {
	texts := map[string][]byte{}
	var fromGit []string
	for _, name := range names {
		switch {
		case r.changed[name] == added, strings.ContainsAny(name, "\r\n"), !filepath.IsLocal(name):
		case r.isChanged(name):
			fromGit = append(fromGit, name)
		default:
			if text, err := os.ReadFile(r.abs(name)); err == nil {
				texts[name] = text
			}
		}
	}
	slices.Sort(fromGit)
	old, err := r.git.ReadThroughLinks(ctx, slices.Compact(fromGit))
	maps.Copy(texts, old)
	return texts, err
}

// changedPackages returns the directories whose BUILD file may have changed, with its text in the revision. That is nil for a new one.
func (r *Revision) changedPackages(ctx context.Context) (map[string][]byte, error) {
	packages := map[string][]byte{}
	var names []string
	for dir, changed := range r.byDir {
		if slices.ContainsFunc(changed, fsutil.IsBuildFile) {
			packages[dir] = nil
			names = append(names, r.list(dir, fsutil.IsBuildFile)...)
		}
	}
	texts, err := r.read(ctx, names)
	for dir := range packages {
		for _, base := range slices.Backward(fsutil.BuildFiles) {
			if text, ok := texts[path.Join(dir, base)]; ok {
				packages[dir] = text
			}
		}
	}
	return packages, err
}

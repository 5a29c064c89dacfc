// Package committed finds the state addresses that the root modules had in a Git revision. It reads only what has changed since.
//
// Paths are relative to the workspace, with slashes. The top directory is ".".
package committed

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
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
	repo   *git.Repository
	commit string
	prefix string // of the workspace in the repository; empty or with a final slash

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
	repo, moduleFile, err := git.Find(filepath.Join(w.Dir, "MODULE.bazel"))
	if repo == nil {
		return nil, err
	}
	if w.Offline {
		repo = repo.Offline()
	}
	commit, err := repo.Line(ctx, "rev-parse", "--verify", "--quiet", revision+"^{commit}")
	if err != nil {
		return nil, ctx.Err()
	}
	r := &Revision{
		Workspace: w, repo: repo, commit: commit, prefix: strings.TrimSuffix(moduleFile, "MODULE.bazel"),
		changed: map[string]change{}, byDir: map[string][]string{},
	}
	if err := r.readChanges(ctx); err != nil {
		return nil, err
	}
	return r, nil
}

func (r *Revision) readChanges(ctx context.Context) error {
	workTree := r.repo.WorkTree(r.Dir)
	workTree.Env = r.repo.Env
	untracked, err := workTree.Run(ctx, "ls-files", "-z", "--others", "--exclude-standard")
	if err != nil {
		return err
	}
	diff, err := workTree.Run(ctx, "diff-index", "-z", "--name-status", "--no-renames", "--relative", r.commit, "--")
	if err != nil {
		return err
	}
	isEnd := func(c rune) bool { return c == 0 }
	for _, name := range strings.FieldsFunc(untracked, isEnd) {
		r.changed[name] = added
	}
	for pair := range slices.Chunk(strings.FieldsFunc(diff, isEnd), 2) {
		r.changed[pair[1]] = edited
		if pair[0] == "A" {
			r.changed[pair[1]] = added
		}
	}
	for name := range r.changed {
		r.byDir[path.Dir(name)] = append(r.byDir[path.Dir(name)], path.Base(name))
	}
	return nil
}

func (r *Revision) abs(name string) string { return filepath.Join(r.Dir, filepath.FromSlash(name)) }

// IsChanged reports whether a file, or the one that it links to, may differ from the revision's.
func (r *Revision) IsChanged(name string) bool {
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
	names := slices.Clone(r.byDir[dir])
	entries, _ := os.ReadDir(r.abs(dir)) // it may be gone
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if matches(name) {
			files = append(files, path.Join(dir, name))
		}
	}
	return files
}

// Read returns those of some files that the revision has. It follows symbolic links within the repository.
func (r *Revision) Read(ctx context.Context, names []string) (map[string][]byte, error) {
	texts, fromGit := map[string][]byte{}, map[string]bool{}
	for _, name := range names {
		switch {
		case r.changed[name] == added, strings.ContainsAny(name, "\r\n"), !filepath.IsLocal(name):
		case r.IsChanged(name):
			fromGit[name] = true
		default:
			if text, err := os.ReadFile(r.abs(name)); err == nil {
				texts[name] = text
			}
		}
	}
	if len(fromGit) == 0 {
		return texts, nil
	}
	wanted := slices.Sorted(maps.Keys(fromGit))
	var input strings.Builder
	for _, name := range wanted {
		fmt.Fprintf(&input, "%s:%s%s\n", r.commit, r.prefix, name)
	}
	batch := r.repo.Runner
	batch.Input = input.String()
	out, err := batch.Run(ctx, "cat-file", "--buffer", "--follow-symlinks", "--batch=%(objecttype) %(objectsize)")
	if err != nil {
		return nil, err
	}
	for _, name := range wanted {
		var kind, content string
		if kind, content, out = nextObject(out); kind == "blob" {
			texts[name] = []byte(content)
		}
	}
	return texts, nil
}

// nextObject takes one answer from the output of cat-file. That for a missing file has no size and no content.
func nextObject(out string) (kind, content, rest string) {
	header, rest, _ := strings.Cut(out, "\n")
	kind, digits, _ := strings.Cut(header, " ")
	size, err := strconv.Atoi(digits)
	if err != nil || size >= len(rest) {
		return "", "", rest
	}
	return kind, rest[:size], rest[size+1:]
}

// buildFiles are in Bazel's order of precedence.
var buildFiles = []string{"BUILD.bazel", "BUILD"}

func isBuildFile(base string) bool { return slices.Contains(buildFiles, base) }

// ChangedPackages returns the directories whose BUILD file may have changed, with its text in the revision. That is nil for a new one.
func (r *Revision) ChangedPackages(ctx context.Context) (map[string][]byte, error) {
	packages := map[string][]byte{}
	var names []string
	for dir, changed := range r.byDir {
		if slices.ContainsFunc(changed, isBuildFile) {
			packages[dir] = nil
			names = append(names, r.list(dir, isBuildFile)...)
		}
	}
	texts, err := r.Read(ctx, names)
	for dir := range packages {
		for _, base := range slices.Backward(buildFiles) {
			if text, ok := texts[path.Join(dir, base)]; ok {
				packages[dir] = text
			}
		}
	}
	return packages, err
}

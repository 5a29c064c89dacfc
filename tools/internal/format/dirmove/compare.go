package dirmove

import (
	"context"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// Workspace is a working tree to compare with its revisions.
type Workspace struct {
	Dir     string // absolute
	Tool    provider.Tool
	Offline bool // a partial clone does not fetch what it lacks
}

// Changes are how the directories with a configuration or a BUILD file differ from those of a revision.
type Changes struct {
	Moves   Moves
	Added   []string // sorted; without those that were moved there
	Deleted []string // sorted; without those that have moved
}

// Since compares the working tree, without the files that Git ignores, with a revision. Outside Git nothing has changed. It is an
// error if the revision does not exist, as HEAD before the first commit.
func (w Workspace) Since(ctx context.Context, revision string) (*Changes, error) {
	repo, moduleFile, err := git.Find(filepath.Join(w.Dir, "MODULE.bazel"))
	if repo == nil {
		return &Changes{}, err
	}
	if w.Offline {
		repo = repo.Offline()
	}
	tree, err := repo.Tree(ctx, revision)
	if err != nil {
		return nil, err
	}
	top := strings.TrimSuffix(moduleFile, "MODULE.bazel")
	before := w.listTree(tree, top)
	now, err := w.listWorkTree(ctx, repo)
	if err != nil {
		return nil, err
	}
	c := &Changes{Added: now.without(before), Deleted: before.without(now)}
	if len(c.Added) == 0 || len(c.Deleted) == 0 {
		return c, nil
	}
	texts, err := repo.Files(ctx, tree, before.paths(top, c.Deleted))
	if err != nil {
		return nil, err
	}
	gone := before.contents(c.Deleted, w.Tool, func(name string) []byte { return texts[top+name] })
	c.Moves = Find(gone, now.contents(c.Added, w.Tool, w.read))
	for old, dir := range c.Moves {
		c.Deleted = slices.DeleteFunc(c.Deleted, func(other string) bool { return other == old })
		c.Added = slices.DeleteFunc(c.Added, func(other string) bool { return other == dir })
	}
	return c, nil
}

func (w Workspace) read(name string) []byte {
	text, _ := textfile.Read(filepath.Join(w.Dir, filepath.FromSlash(name))) // an unreadable file is no evidence
	return text
}

// listing has the names of the files that are evidence, by directory.
type listing map[string][]string

var valuesFile = regexp.MustCompile(`\.(tfvars(\.json)?|tfbackend)$`)

func (w Workspace) isSource(base string) bool {
	return slices.Contains([]string{"BUILD.bazel", "BUILD"}, base) || config.IsConfiguration(base, w.Tool)
}

func (w Workspace) isEvidence(name string) bool {
	return w.isSource(path.Base(name)) || valuesFile.MatchString(name)
}

func (w Workspace) newListing(names []string) listing {
	l := listing{}
	for _, name := range names {
		l[path.Dir(name)] = append(l[path.Dir(name)], path.Base(name))
	}
	maps.DeleteFunc(l, func(_ string, files []string) bool { return !slices.ContainsFunc(files, w.isSource) })
	return l
}

// listTree takes the workspace's path in the repository, which is empty or ends with a slash.
func (w Workspace) listTree(tree git.Tree, top string) listing {
	var names []string
	for name := range tree {
		if name, isBelow := strings.CutPrefix(name, top); isBelow && w.isEvidence(name) {
			names = append(names, name)
		}
	}
	return w.newListing(names)
}

func (w Workspace) listWorkTree(ctx context.Context, repo *git.Repository) (listing, error) {
	out, err := repo.WorkTree(w.Dir).Run(ctx, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	var names []string
	for name := range strings.SplitSeq(out, "\x00") {
		if !w.isEvidence(name) {
			continue
		}
		if _, err := os.Lstat(filepath.Join(w.Dir, filepath.FromSlash(name))); err == nil { // the index also has deleted files
			names = append(names, name)
		}
	}
	return w.newListing(names), err
}

// without returns the directories that another listing lacks, sorted.
func (l listing) without(other listing) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l)), func(dir string) bool { return other[dir] != nil })
}

func (l listing) paths(top string, dirs []string) (paths []string) {
	for _, dir := range dirs {
		for _, name := range l[dir] {
			paths = append(paths, path.Join(top, dir, name))
		}
	}
	return paths
}

func (l listing) contents(dirs []string, tool provider.Tool, read func(name string) []byte) map[string]Content {
	contents := map[string]Content{}
	for _, dir := range dirs {
		files := map[string][]byte{}
		for _, name := range l[dir] {
			files[name] = read(path.Join(dir, name))
		}
		contents[dir] = NewContent(files, tool)
	}
	return contents
}

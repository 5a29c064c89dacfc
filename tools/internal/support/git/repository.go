package git

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Repository runs git at the top of a working tree. git is told where it is: left to itself, it takes a directory with
// committed files such as HEAD and objects/ for a repository, and in containers it refuses one that another user owns.
type Repository struct{ Runner }

// Find returns the repository that a file is in, or nil, and the file's name there. Links are not followed, so a
// committed link leads to no other file of a revision.
func Find(file string) (repo *Repository, name string, err error) {
	file, err = filepath.Abs(file)
	if err != nil {
		return nil, "", err
	}
	for dir := filepath.Dir(file); ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, ".git")); err == nil {
			name, err = filepath.Rel(dir, file)
			flags := []string{"--no-pager", "--no-replace-objects", "--git-dir=.git"}
			return &Repository{Runner{Dir: dir, Flags: flags}}, filepath.ToSlash(name), err
		}
		if dir == filepath.Dir(dir) {
			return nil, "", nil
		}
	}
}

// WorkTree returns a runner for commands that list the files in an absolute directory of the working tree. It starts no file system
// monitor; older versions of git would take "false" for the name of one.
func (r *Repository) WorkTree(dir string) Runner {
	return Runner{Dir: dir, Flags: []string{"--git-dir", filepath.Join(r.Dir, ".git"), "--work-tree", r.Dir, "-c", "core.fsmonitor="}}
}

// NoFetch is the variable that keeps git from fetching missing objects.
const NoFetch = "GIT_ALLOW_PROTOCOL=none"

// Offline returns the repository with a git that fetches no missing objects.
func (r Repository) Offline() *Repository {
	r.Env = append(slices.Clip(r.Env), NoFetch)
	return &r
}

// Tree has the ids of the files in a revision, by their paths in the repository.
type Tree map[string]string

// Tree lists a revision.
func (r *Repository) Tree(ctx context.Context, revision string) (Tree, error) {
	listing, err := r.Run(ctx, "ls-tree", "-r", "-z", "--full-tree", "--end-of-options", revision)
	if err != nil {
		return nil, err
	}
	tree := Tree{}
	for entry := range strings.SplitSeq(listing, "\x00") {
		about, name, _ := strings.Cut(entry, "\t")
		if _, id, isBlob := strings.Cut(about, " blob "); isBlob {
			tree[name] = id
		}
	}
	return tree, nil
}

// Files returns the content of those wanted files that a tree has.
func (r *Repository) Files(ctx context.Context, tree Tree, wanted []string) (map[string][]byte, error) {
	var names []string
	var ids strings.Builder
	for _, name := range wanted {
		if id := tree[name]; id != "" {
			names = append(names, name)
			ids.WriteString(id + "\n")
		}
	}
	batch := r.Runner
	batch.Input = ids.String()
	out, err := batch.Run(ctx, "cat-file", "--buffer", "--batch=%(objectsize)")
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{}
	for _, name := range names {
		header, rest, _ := strings.Cut(out, "\n")
		size, err := strconv.Atoi(header)
		if err != nil || size >= len(rest) {
			return nil, fmt.Errorf("a version of %s is not in this clone", name)
		}
		files[name] = []byte(rest[:size])
		out = rest[size+1:]
	}
	return files, nil
}

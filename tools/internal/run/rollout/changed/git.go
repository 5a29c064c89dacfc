package changed

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/inventory"
	"rules_tf_mirror/tools/internal/support/git"
)

// diff is the difference between a commit and the working tree. Its paths are absolute, with slashes.
type diff struct {
	top     string // of the repository, which may be above the workspace
	base    string // the commit
	status  map[string]string
	changed []string // the keys of status, sorted
	tracked []string
	stray   []string          // untracked files of Finder, which are a change only for an expression that names one
	targets map[string]string // of symbolic links
	links   []string          // the keys of targets, sorted

	wasNoFile map[string]bool // those of changed that the commit has as a link or a submodule

	isOffline bool  // a partial clone has failed to fetch
	unread    error // why before has lacked a file
}

// Statuses, as git prints them.
const (
	added   = "A"
	deleted = "D"
)

func (d *diff) git(ctx context.Context, environ []string, args ...string) (string, error) {
	if d.isOffline {
		environ = append(slices.Clip(environ), git.NoFetch)
	}
	return git.Runner{Dir: d.top, Env: environ}.Run(ctx, args...)
}

// readDiff compares the working tree with the merge base of a revision and HEAD.
func readDiff(ctx context.Context, workspace, revision string) (*diff, error) {
	d := &diff{top: workspace, status: map[string]string{}, targets: map[string]string{}, wasNoFile: map[string]bool{}}
	up, err := d.git(ctx, nil, "rev-parse", "--show-cdup")
	if err != nil {
		return nil, fmt.Errorf("--changed needs a git repository: %w", err)
	}
	d.top = path.Join(workspace, strings.TrimSpace(up))
	if d.base, err = d.git(ctx, nil, "merge-base", "--end-of-options", revision, "HEAD"); err != nil {
		return nil, fmt.Errorf("no merge base of %q and HEAD: %w\nFetch its history; actions/checkout needs fetch-depth: 0",
			revision, err)
	}
	d.base = strings.TrimSpace(d.base)
	if err := d.compareTracked(ctx); err != nil {
		return nil, err
	}
	untracked, err := d.git(ctx, nil, "ls-files", "-z", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	for _, name := range splitNul(untracked) {
		if file := path.Join(d.top, name); config.IsFinderFile(path.Base(file)) {
			d.stray = append(d.stray, file)
		} else if !isByproduct(file) {
			d.status[file] = added
		}
	}
	if err := d.listTracked(ctx, d.top); err != nil {
		return nil, err
	}
	d.prefetch(ctx, definitionFiles...)
	d.dropGeneratedLocks(ctx)
	delete(d.status, path.Join(workspace, inventory.FileName)) // it only remembers the rules
	d.changed, d.links = slices.Sorted(maps.Keys(d.status)), slices.Sorted(maps.Keys(d.targets))
	return d, nil
}

// isByproduct reports whether an untracked file is a convenience symlink of Bazel.
func isByproduct(file string) bool {
	target, _ := os.Readlink(file)
	return strings.Contains(filepath.ToSlash(target), "/execroot/")
}

func (d *diff) addLink(file string) {
	if target, err := os.Readlink(file); err == nil {
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(file), target)
		}
		d.targets[file] = path.Clean(filepath.ToSlash(target))
	}
}

// before returns the text of a file in the base commit. It is empty if there is none, or if a partial clone lacks it.
func (d *diff) before(ctx context.Context, file string) string {
	switch d.status[file] {
	case "":
		return readText(file)
	case added:
		return ""
	}
	text, err := d.git(ctx, nil, "cat-file", "blob", d.base+":"+relative(d.top, file))
	if err != nil {
		d.noteUnread(file, err)
	}
	return strings.TrimPrefix(text, byteOrderMark)
}

// export writes the files of the base commit to dir/tree.
func (d *diff) export(ctx context.Context, dir string) error {
	d.prefetch(ctx)
	index := []string{"GIT_INDEX_FILE=" + filepath.Join(dir, "index"), "GIT_LFS_SKIP_SMUDGE=1"}
	_, err := d.git(ctx, index, "read-tree", "--no-recurse-submodules", d.base)
	if err == nil {
		_, err = d.git(ctx, index, "checkout-index", "--all", "--prefix="+filepath.ToSlash(dir)+"/tree/")
	}
	return err
}

// within returns a changed file at or below one of the paths, following symbolic links. It is empty if there is none.
func (d *diff) within(names ...string) string {
	return d.withinExcept(func(string) bool { return false }, names...)
}

// withinExcept is within, but passes over some of the files that are below a path.
func (d *diff) withinExcept(isIrrelevant func(file string) bool, names ...string) string {
	const maxDepth = 128 // ends a link that leads below itself
	seen := map[string]bool{}
	for queue := slices.Clone(names); len(queue) > 0; queue = queue[1:] {
		name := queue[0]
		if seen[name] || strings.Count(name, "/") > maxDepth {
			continue
		}
		seen[name] = true
		for above := name; above != path.Dir(above); above = path.Dir(above) {
			if d.status[above] != "" { // the file itself, a link or a submodule
				return above
			}
			if target := d.targets[above]; target != "" {
				queue = append(queue, target+name[len(above):])
			}
		}
		for _, file := range below(d.changed, name) {
			if !isIrrelevant(file) {
				return file
			}
		}
		queue = append(queue, below(d.links, name)...)
	}
	return ""
}

// below returns the part of a sorted list that is in a directory.
func below(sorted []string, dir string) []string {
	dir = strings.TrimSuffix(dir, "/")
	start, _ := slices.BinarySearch(sorted, dir+"/")
	end, _ := slices.BinarySearch(sorted, dir+string('/'+1))
	return sorted[start:end]
}

const byteOrderMark = "\ufeff"

func readText(file string) string {
	text, _ := os.ReadFile(file)
	return strings.TrimPrefix(string(text), byteOrderMark)
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir()
}

func relative(dir, name string) string {
	if short, err := filepath.Rel(dir, name); err == nil {
		name = short
	}
	return filepath.ToSlash(name)
}

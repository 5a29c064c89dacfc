package changed

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/textfile"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// diff is the difference between a commit and the working tree. Its paths are absolute, with slashes.
type diff struct {
	top     string // of the repository, which may be above the workspace
	base    *git.Revision
	status  map[string]string
	changed []string // the keys of status, sorted
	tracked []string
	stray   []string          // untracked files of Finder, which are a change only for an expression that names one
	targets map[string]string // of symbolic links
	links   []string          // the keys of targets, sorted

	wasNoFile map[string]bool // those of changed that the commit has as a link or a submodule
	unread    error           // why before has lacked a file
}

const (
	added   = git.Added
	deleted = git.Deleted
)

// readDiff compares the working tree with the merge base of a revision and HEAD.
func readDiff(ctx context.Context, workspace, revision string) (*diff, error) {
	d := &diff{status: map[string]string{}, targets: map[string]string{}, wasNoFile: map[string]bool{}}
	runner := git.Runner{Dir: workspace}
	up, err := runner.Line(ctx, "rev-parse", "--show-cdup")
	if err != nil {
		return nil, fmt.Errorf("--changed needs a git repository: %w", err)
	}
	d.top = path.Join(workspace, up)
	commit, err := mergeBase(ctx, runner, git.Qualify(revision))
	if err != nil {
		return nil, fmt.Errorf("no merge base of %q and HEAD: %w\nFetch its history; actions/checkout needs fetch-depth: 0",
			revision, err)
	}
	if d.base, err = git.At(d.top, commit); d.base == nil {
		return nil, cmp.Or(err, fmt.Errorf("--changed needs a git repository, but %s has no .git", d.top))
	}
	changes, err := d.base.Changes(ctx)
	if err != nil {
		return nil, err
	}
	for name, change := range changes {
		file := path.Join(d.top, name)
		d.status[file] = change.Status
		d.wasNoFile[file] = change.OldMode == git.SymlinkMode || change.OldMode == git.SubmoduleMode
	}
	untracked, err := d.base.Untracked(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range untracked {
		if file := path.Join(d.top, name); filekind.IsFinderFile(path.Base(file)) {
			d.stray = append(d.stray, file)
		} else if !bazel.IsConvenienceLink(file) {
			d.status[file] = added
		}
	}
	if err := d.listTracked(ctx, d.top); err != nil {
		return nil, err
	}
	d.base.Prefetch(ctx, definitionFiles...)
	d.dropGeneratedLocks(ctx)
	delete(d.status, path.Join(workspace, inventory.FileName)) // it only remembers the rules
	d.changed, d.links = slices.Sorted(maps.Keys(d.status)), slices.Sorted(maps.Keys(d.targets))
	return d, nil
}

func mergeBase(ctx context.Context, runner git.Runner, revision string) (string, error) {
	if err := runner.CheckRef(ctx, revision); err != nil {
		return "", fmt.Errorf("%s is not in this clone (%w)", revision, err)
	}
	return runner.Line(ctx, "merge-base", "--end-of-options", revision, "HEAD")
}

// listTracked notes the files and links of a working tree and its submodules. Before 2.36, git gives no modes for the latter.
func (d *diff) listTracked(ctx context.Context, dir string) error {
	out, err := git.Runner{Dir: dir}.Run(ctx, "ls-files", "-z", "--stage")
	if err != nil {
		return err
	}
	for _, entry := range git.SplitNul(out) {
		about, name, _ := strings.Cut(entry, "\t")
		file := path.Join(dir, name)
		d.tracked = append(d.tracked, file)
		switch mode, _, _ := strings.Cut(about, " "); {
		case mode == git.SymlinkMode:
			d.addLink(file)
		case mode == git.SubmoduleMode && isCheckout(file):
			if err := d.listTracked(ctx, file); err != nil {
				return err
			}
		}
	}
	return nil
}

func isCheckout(dir string) bool {
	_, err := os.Stat(path.Join(dir, ".git"))
	return err == nil
}

// definitionFiles match the files whose old content is likely to be read.
var definitionFiles = []string{
	"*BUILD", "*.bazel", "*.bazel.lock", "*.bzl", "*.tf", "*.tofu", "*.tfvars", "*.tfbackend", "*.hcl", "*.tfversions",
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
	name := fsutil.Relative(d.top, file)
	text, err := d.base.Read(ctx, name)
	if err != nil && d.unread == nil {
		d.unread = fmt.Errorf("cannot read %s at %s: %w\nA partial clone needs access to its remote; "+
			"otherwise clone without --filter", name, d.base.Name, err)
	}
	return strings.TrimPrefix(string(text), textfile.BOM)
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

func readText(file string) string { return strings.TrimPrefix(fsutil.Load(file), textfile.BOM) }

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir()
}

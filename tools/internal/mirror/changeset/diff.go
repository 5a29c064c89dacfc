package changeset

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
)

// Diff is the difference between a commit and the working tree.
type Diff struct {
	Top     string // of the repository, which may be above the workspace
	Base    *git.Revision
	Status  map[string]string // as in git.Change
	Changed []string          // the keys of Status, sorted
	Tracked []string
	Stray   []string          // untracked files of Finder, which are a change only for an expression that names one
	Targets map[string]string // of symbolic links
	Links   []string          // the keys of Targets, sorted
	Unread  error             // why OldText has lacked a file

	IsUntracked map[string]bool // those of Changed that are in neither the commit nor Git's index

	wasNoFile map[string]bool // those of Changed that the commit has as a link or a submodule
}

// readDiff compares the working tree with a commit.
func readDiff(ctx context.Context, workspace, commit string) (*Diff, error) {
	d := &Diff{Status: map[string]string{}, Targets: map[string]string{}, IsUntracked: map[string]bool{}, wasNoFile: map[string]bool{}}
	up, err := git.Runner{Dir: workspace}.Line(ctx, "rev-parse", "--show-cdup")
	if err != nil {
		return nil, fmt.Errorf("--changed needs a git repository: %w", err)
	}
	d.Top = path.Join(workspace, up)
	if d.Base, err = git.At(d.Top, commit); d.Base == nil {
		return nil, cmp.Or(err, fmt.Errorf("--changed needs a git repository, but %s has no .git", d.Top))
	}
	changes, err := d.Base.Changes(ctx)
	if err != nil {
		return nil, err
	}
	for name, change := range changes {
		file := path.Join(d.Top, name)
		d.Status[file] = change.Status
		d.wasNoFile[file] = change.OldMode == git.SymlinkMode || change.OldMode == git.SubmoduleMode
	}
	untracked, err := d.Base.Untracked(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range untracked {
		if file := path.Join(d.Top, name); filekind.IsFinderFile(path.Base(file)) {
			d.Stray = append(d.Stray, file)
		} else if !bazel.IsConvenienceLink(file) {
			d.IsUntracked[file] = d.Status[file] == ""
			d.Status[file] = git.Added
			d.addLink(file)
		}
	}
	if err := d.listTracked(ctx, d.Top); err != nil {
		return nil, err
	}
	d.Base.Prefetch(ctx, definitionFiles...)
	d.dropGeneratedLocks(ctx)
	delete(d.Status, path.Join(workspace, filekind.Inventory)) // it only remembers the rules
	d.Changed, d.Links = slices.Sorted(maps.Keys(d.Status)), slices.Sorted(maps.Keys(d.Targets))
	return d, nil
}

// listTracked notes the files and links of a working tree and its submodules. Before 2.36, git gives no modes for the latter.
func (d *Diff) listTracked(ctx context.Context, dir string) error {
	out, err := git.Runner{Dir: dir}.Run(ctx, "ls-files", "-z", "--stage")
	if err != nil {
		return err
	}
	for _, entry := range git.SplitNul(out) {
		about, name, _ := strings.Cut(entry, "\t")
		file := path.Join(dir, name)
		d.Tracked = append(d.Tracked, file)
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

func (d *Diff) addLink(file string) {
	if target, err := os.Readlink(file); err == nil {
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(file), target)
		}
		d.Targets[file] = path.Clean(filepath.ToSlash(target))
	}
}

// OldText returns the text of a file in the base commit. It is empty if there is none, or if a partial clone lacks it.
func (d *Diff) OldText(ctx context.Context, file string) string {
	switch d.Status[file] {
	case "":
		return ReadText(file)
	case git.Added:
		return ""
	}
	name := fsutil.Relative(d.Top, file)
	text, err := d.Base.Read(ctx, name)
	if err != nil && d.Unread == nil {
		d.Unread = fmt.Errorf("cannot read %s at %s: %w\nA partial clone needs access to its remote; "+
			"otherwise clone without --filter", name, d.Base.Name, err)
	}
	return strings.TrimPrefix(string(text), textfile.BOM)
}

// ReadText returns the text of a file without a byte order mark. It is empty if the file cannot be read.
func ReadText(file string) string { return strings.TrimPrefix(fsutil.Load(file), textfile.BOM) }

// IsFile reports whether a path leads to anything but a directory.
func IsFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir()
}

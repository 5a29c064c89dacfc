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
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Diff is the difference between a commit and the working tree.
type Diff struct {
	Top     string // of the repository, which may be above the workspace
	Base    *git.Revision
	Changed []string // sorted
	Tracked []string // sorted
	Links   []string // all symbolic links, sorted
	Stray   []string // untracked files of Finder, which are a change only for an expression that names one

	status      map[string]string
	targets     map[string]string
	isUntracked map[string]bool
	wasNoFile   map[string]bool // those of Changed that the commit has as a link or a submodule
	unread      error
}

// Status returns that of a file, as in git.Change. It is empty if the file has not changed.
func (d *Diff) Status(file string) string { return d.status[file] }

// Target returns the absolute target of a symbolic link. It is empty for any other file.
func (d *Diff) Target(link string) string { return d.targets[link] }

// IsUntracked reports whether a changed file is in neither the commit nor Git's index.
func (d *Diff) IsUntracked(file string) bool { return d.isUntracked[file] }

// Unread returns why OldText has lacked a file so far, or nil.
func (d *Diff) Unread() error { return d.unread }

// readDiff compares the working tree with a commit.
func readDiff(ctx context.Context, workspace, commit string) (*Diff, error) {
	d := &Diff{status: map[string]string{}, targets: map[string]string{}, isUntracked: map[string]bool{}, wasNoFile: map[string]bool{}}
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
		d.status[file] = change.Status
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
			d.isUntracked[file] = d.status[file] == ""
			d.status[file] = git.Added
			d.addLink(file)
		}
	}
	if err := d.listTracked(ctx, d.Top); err != nil {
		return nil, err
	}
	slices.Sort(d.Tracked) // a submodule's files come early
	d.Base.Prefetch(ctx, definitionFiles...)
	d.dropGeneratedLocks(ctx)
	delete(d.status, path.Join(workspace, filekind.Inventory)) // it only remembers the rules
	d.Changed, d.Links = slices.Sorted(maps.Keys(d.status)), slices.Sorted(maps.Keys(d.targets))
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
		d.targets[file] = path.Clean(filepath.ToSlash(target))
	}
}

// OldText returns the text of a file in the base commit. It is empty if there is none, or if a partial clone lacks it.
func (d *Diff) OldText(ctx context.Context, file string) string {
	switch d.status[file] {
	case "":
		return ReadText(file)
	case git.Added:
		return ""
	}
	name := fsutil.Relative(d.Top, file)
	text, err := d.Base.Read(ctx, name)
	if err != nil && d.unread == nil {
		d.unread = fmt.Errorf("cannot read %s at %s: %w\nA partial clone needs access to its remote; "+
			"otherwise clone without --filter", name, d.Base.Name, err)
	}
	return strings.TrimPrefix(string(text), textfile.BOM)
}

// OldTexts is OldText for many files, of which it leaves out those that the commit lacks. It fails if a partial clone lacks one.
func (d *Diff) OldTexts(ctx context.Context, files []string) (map[string]string, error) {
	files = slices.DeleteFunc(slices.Clone(files), func(file string) bool { return d.status[file] == git.Added || d.wasNoFile[file] })
	if len(files) == 0 {
		return nil, nil
	}
	names := xslices.Map(files, func(file string) string { return fsutil.Relative(d.Top, file) })
	d.Base.Prefetch(ctx)
	read, err := d.Base.ReadThroughLinks(ctx, names)
	texts := map[string]string{}
	for i, name := range names {
		text, isRead := read[name]
		if !isRead {
			return nil, cmp.Or(err, fmt.Errorf("this clone lacks %s at %s", name, d.Base.Name))
		}
		texts[files[i]] = strings.TrimPrefix(string(text), textfile.BOM)
	}
	return texts, nil
}

// ReadText returns the text of a file without a byte order mark. It is empty if the file cannot be read.
func ReadText(file string) string { return strings.TrimPrefix(fsutil.Load(file), textfile.BOM) }

// IsFile reports whether a path leads to anything but a directory.
func IsFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir()
}

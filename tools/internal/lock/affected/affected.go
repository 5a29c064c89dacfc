// Package affected lists the root modules and Terragrunt units whose plan may differ from that at a Git revision, for `tflock --changed`.
// A miss is a wrong result, and a needless plan is only a cost. So whatever cannot be computed selects.
//
// [Find] takes these steps:
//
//  1. Read the deployed directories, with the files and the states that each may read (deployed.go).
//  2. Find the changed files of each (files.go): those that its directories own (owners.go), and those that its paths name (query.go).
//  3. Add the changed versions (versions.go), and the files that nothing owns (reasons.go). A script may pass those (scripts.go), or a
//     build may make others of them (builds.go).
//  4. Add the readers of the selected states (graph.go), and sort the list by the same dependencies (order.go).
//
// Each step looks its answers up in an index, so the time is linear. Package changeset compares the workspace with the revision, and
// //:roots shares that. Paths are absolute, with slashes, unless they are the name of a directory in the result.
package affected

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/survey"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Options say what to compare.
type Options struct {
	Tree    *buildtree.Tree
	Units   tgunits.Options
	Records tfversions.Book
	Targets map[string]pin.Unmanaged // the optional targets, by the directory of their module

	Base    string   // a revision; empty selects all directories
	Ignore  []string // patterns of files that select only their known readers, relative to the workspace
	Environ process.Env
	// IsDeploying says that the plans will run with Environ and nothing else, as tfdeploy's do. So no script sets their variables.
	IsDeploying bool
}

// Directory is a root module or a unit whose plan may differ.
type Directory struct {
	Directory string   `json:"directory"` // relative to the workspace
	Program   string   `json:"program"`
	Backend   string   `json:"backend"` // its type, or UnknownBackend
	Reason    string   `json:"reason"`
	After     []string `json:"after"`   // the listed directories that it depends on
	Targets   []string `json:"targets"` // the labels of the root targets that deploy it
	Stack     string   `json:"stack"`   // the directory of the stack file that generates it, or ""

	// These name deployed directories, whether or not they are listed.
	Upstream  []string `json:"upstream"`  // those that it is known to depend on directly, without a cycle
	Unordered []string `json:"unordered"` // the others that it may read: in a cycle, or through an unresolved reference
}

// UnknownBackend is Directory.Backend if only a run can tell the type.
const UnknownBackend = survey.UnknownBackend

// Selection has the deployed directories of a workspace, and the reason for each that is selected.
type Selection struct {
	Deleted []string // the directories that were deployed at the revision, and no longer are, unless a new one has their state
	Unread  []string // the changed files that no directory is known to read, and no script to pass

	workspace *workspace
	all       []*deployed // sorted by name
	reasons   map[string]string
	isOwn     map[string]bool
	graph     graph
	stateless []string // the changed root modules without a backend
	warnings  []string
}

// ErrSparse says that the checkout lacks directories which the result might have to list.
var ErrSparse = errors.New("--changed needs every directory, but this checkout is sparse. Run: git sparse-checkout disable")

// Find selects directories. It writes nothing, and sends no request except for a remote template that no cache has.
func Find(ctx context.Context, o Options) (*Selection, error) {
	if len(o.Tree.Absent) > 0 {
		return nil, ErrSparse
	}
	w := &workspace{Options: o, top: filepath.ToSlash(o.Tree.Top)}
	var err error
	if w.changes, err = since(ctx, o.Tree, o.Base); err != nil {
		return nil, err
	}
	w.isSetByScript = w.variablesOfScripts(ctx)
	if err := w.readDeployed(ctx); err != nil {
		return nil, err
	}
	s := &Selection{workspace: w, all: w.deployed, graph: newGraph(w.top, w.deployed), reasons: map[string]string{}}
	if w.changes == nil {
		for _, d := range s.all {
			s.reasons[d.name] = "there is no base"
		}
		s.stateless = xslices.Map(w.stateless, func(d *deployed) string { return d.name })
		return s, nil
	}
	f := newFiles(w)
	v, err := f.judge(ctx)
	if err != nil {
		return nil, err
	}
	s.reasons, s.isOwn, s.Unread = s.graph.withReaders(v.reasons, s.all), v.isOwn, v.unread
	s.Deleted = w.withoutMoved(ctx, w.deleted(ctx))
	for _, d := range w.stateless {
		if first(f.ofModules(d)...) != "" {
			s.stateless = append(s.stateless, d.name)
		}
	}
	for _, d := range s.all {
		debuglog.Print("directory to plan", "directory", d.name, "selected", s.reasons[d.name] != "", "because", s.reasons[d.name])
	}
	if w.changes.Unread() != nil {
		s.warnings = append(s.warnings, w.changes.Unread().Error())
	}
	return s, nil
}

// workspace is what the steps share.
type workspace struct {
	Options
	top       string
	changes   *changeset.Set // nil without a base
	deployed  []*deployed    // sorted by name
	stateless []*deployed    // the root modules that are not deployed, because they have no backend
	owners    owners
	optional  map[string]optionalValues

	isSetByScript func(variable string) bool // with TF_VAR_* or -var, so that its default may not apply
}

func (w *workspace) path(name string) string     { return path.Join(w.top, name) }
func (w *workspace) relative(file string) string { return fsutil.Relative(w.top, file) }

// since compares a workspace with a revision itself, not with a merge base: a rollback to an ancestor of what was applied is a change too.
func since(ctx context.Context, t *buildtree.Tree, base string) (*changeset.Set, error) {
	if base == "" {
		return nil, nil
	}
	revision, err := git.At(t.Top, git.Qualify(base))
	if revision == nil {
		return nil, cmp.Or(err, errors.New("--base needs a Git repository"))
	}
	if err := revision.Resolve(ctx); err != nil {
		return nil, fmt.Errorf("--base=%s is not in this clone: %w\nFetch it; actions/checkout needs fetch-depth: 0", base, err)
	}
	return changeset.Since(ctx, t.Top, revision.Name, t.Tool)
}

// Names returns those of all deployed directories, selected or not.
func (s *Selection) Names() []string {
	return xslices.Map(s.all, func(d *deployed) string { return d.name })
}

// List returns the selected directories in the order of their dependencies. rank leaves one out with a negative number. Among those that
// are ready, the lowest rank goes first. The warnings concern only the listed directories.
func (s *Selection) List(rank func(dir string) int) (listed []Directory, warnings []string) {
	ranks, byName := map[string]int{}, map[string]*deployed{}
	for _, d := range s.all {
		if n := rank(d.name); n >= 0 && s.reasons[d.name] != "" {
			ranks[d.name], byName[d.name] = n, d
		}
	}
	order, after, warnings := s.graph.sort(ranks)
	listed = []Directory{}
	for _, name := range order {
		d := byName[name]
		upstream, unordered, _ := s.graph.neighbors(name)
		listed = append(listed, Directory{
			Directory: name, Program: d.program, Backend: cmp.Or(d.State.Type, UnknownBackend), Reason: s.reasons[name],
			After: append([]string{}, after[name]...), Targets: append([]string{}, d.targets...), Stack: d.stack,
			Upstream: upstream, Unordered: unordered,
		})
		if d.err != nil {
			firstLine, _, _ := strings.Cut(d.err.Error(), "\n")
			warnings = append(warnings, fmt.Sprintf("%s cannot be read in full, so its dependencies may be missing: %s", name, firstLine))
		}
	}
	if dirs := xslices.Filter(s.stateless, func(dir string) bool { return rank(dir) >= 0 }); len(dirs) > 0 {
		warnings = append(warnings, "these root modules are left out, because they have no backend: "+strings.Join(dirs, ", ")+
			"\nTo deploy one, add a backend block")
	}
	return listed, slices.Concat(s.warnings, warnings)
}

package locktarget

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/history"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// rules is what a run has read of the workspace's layout: its BUILD files, its directory tree and its Terragrunt units.
type rules struct {
	workspace *listing // the optional targets' rules; nil if no BUILD file lists versions, or is going to
	resolved  []string // the BUILD files whose merge conflicts this run has resolved
	hasUnread bool     // a BUILD file, a unit or another target's mirror_json cannot be read
	warnings  []string

	tree  *buildtree.Tree // set even if workspace is nil, unless no directories were walked
	units tgunits.Units

	unmanaged map[string]pin.Unmanaged // by directory; only for the lock target
}

// listing is the workspace's BUILD files, with the rules of the optional targets in them.
type listing struct {
	*buildfiles.Workspace
	buildfiles.Rules
}

var errUnpredictable = errors.New("--dry-run cannot read a BUILD file with a merge conflict. " +
	"Keep either side, or run this command without --dry-run")

// loadRules reads the workspace's BUILD files, with the command's options in o. Unless o.IsCheck is set, it first resolves merge conflicts
// in their generated lists, and writes those files. A dry run fails at such a conflict.
func loadRules(ctx context.Context, co checkout, o buildfiles.Options) (rules, error) {
	o.Dir = co.dir
	o.Tool = co.Verify.Request.Tool
	o.MirrorJSON = co.mirror.name
	o.HasOtherMirrorJSON = len(co.Verify.Request.OtherMirrorJSON) > 0
	o.Unabridged = co.Unabridged
	o.Staged = co.staged
	o.IsToolLocal = co.Verify.Request.LocalTool != ""
	o.ToolVersion = sync.OnceValue(func() string { return toolVersion(ctx, co.Verify.Request, co.facts) })
	var r rules
	for {
		w, err := buildfiles.Load(ctx, o)
		if err != nil {
			return r, err
		}
		written, err := co.optional.Open(ctx, w)
		if err != nil {
			return r, err
		}
		if o.IsCheck || len(w.Resolved) == 0 {
			r.workspace = &listing{w, written}
			r.tree = w.Tree
			r.tree.SkipsOverride = co.skipsOverride(r.tree)
			return r, nil
		}
		if co.DryRun {
			return r, fmt.Errorf("%s: %w", w.Resolved[0].Path, errUnpredictable)
		}
		if err := w.Write(w.Resolved); err != nil {
			return r, err
		}
		for _, change := range w.Resolved {
			r.resolved = append(r.resolved, change.Path)
		}
	}
}

// forLocking returns r with the tree of directories that the lock target's requirements read, and with that tree's warnings. r.workspace
// keeps the original tree, for which sync writes BUILD files.
func (r rules) forLocking(required buildtree.Requirements) rules {
	tree, warnings := r.tree.ForLocking(required)
	r.tree = tree
	r.warnings = slices.Concat(r.warnings, warnings)
	return r
}

// built returns the providers that the workspace builds.
func (r rules) built() config.BuiltProviders {
	if r.workspace == nil {
		return nil
	}
	return r.workspace.Tree.Built.Versions
}

// hides reports whether a sparse checkout, or a BUILD file that cannot be parsed, hides the rules for a path.
func (r rules) hides(name string) bool {
	return r.workspace != nil && r.workspace.Tree.IsUnreadable(name)
}

// gathered is all that a choice depends on, apart from the answers of registries.
type gathered struct {
	checkout
	rules    rules
	scope    scope
	locks    lockFiles
	records  records
	input    pin.Input
	warnings []string

	mergedLocks []string // the .terraform.lock.hcl files whose conflict sync has resolved

	again func() (gathered, error) // gathers again, with the remote templates that rules.units has adopted
}

// movesSince returns a function that maps the old names of directories and root targets to their present names. The moves come from --moved
// and from the BUILD files. The function takes the text of an earlier inventory, or nil for the moves since the last run.
func movesSince(g gathered) func(inventory []byte) pin.Moves {
	present := xslices.Set(matchedUnits(g))
	for _, c := range g.scope.consumers {
		present[c.Dir], present[c.LockDir()] = true, true
	}
	return func(earlier []byte) pin.Moves {
		moves := pin.MovesBelow(g.Moves, present)
		for _, move := range g.Moves {
			moves[move.From] = move.To
		}
		moves.AddOtherNames(present)
		if w := g.rules.workspace; w != nil {
			maps.Copy(moves, w.MovesSince(earlier))
		}
		return moves
	}
}

// gather builds the input for choosing versions. It adds to the scope's consumers what they have locked so far: their records, their
// .terraform.lock.hcl files, the modules that init has installed, and the versions on both sides of a merge in progress.
func gather(ctx context.Context, co checkout, r rules, s scope, upgrade pin.Upgrade) (g gathered, err error) {
	co.movesSince = movesSince(gathered{checkout: co, rules: r, scope: s})
	g = gathered{checkout: co, rules: r, scope: s, warnings: slices.Concat(r.warnings, s.warnings)}
	request := co.Verify.Request
	g.input = pin.Input{
		Upgrade: upgrade, Dir: co.dir, Manifest: request, HasFacts: co.hasFacts, HandWritten: co.isHandWritten(), Deleted: co.Deleted,
		Units: r.units.Deployed, HasUnread: r.hasUnread, UnknownSources: r.units.UnknownSources,
	}
	if r.tree != nil && !g.input.HandWritten {
		absent, warnings := inAbsentSubmodules(co, s.patterns)
		maps.Copy(absent, r.tree.Absent)
		g.input.Absent = absent
		g.warnings = slices.Concat(g.warnings, warnings, sparseWarning(r.tree.Absent))
	}

	files := co.files()
	files.Lists = map[string]pin.Lists{}
	if r.workspace != nil {
		files.Lists = r.workspace.Lists()
	}
	files.Moves = co.movesSince(nil)
	files.HeadFacts = func() fact.Facts {
		facts, _ := co.headFacts() // there may be no commit
		return facts
	}
	if head, _ := git.At(co.dir, "HEAD"); head != nil {
		head.IsOffline = true
		files.ReadCommitted = history.FilesAt(ctx, head)
	}
	if g.locks, err = readLocks(ctx, co, s, files.Lists); err != nil {
		return gathered{}, err
	}
	files.Locks = g.locks.versions
	g.scope.consumers, g.scope.locks = pin.WithLocks(s.consumers, s.locks), nil
	if err := g.addRecords(&files); err != nil {
		return gathered{}, err
	}
	if commits := files.PlainCommits(request); len(commits) > 0 {
		g.facts = commits.Over(g.facts)
		files.Facts = g.facts
		for key, decision := range g.record.inUse {
			commits[key] = cmp.Or(commits[key], decision)
		}
		g.record.inUse = commits
	}
	g.input.OfAbsent = g.blocksOfAbsent(ctx)
	g.input.Consumers, g.input.Now = g.scope.consumers, pin.NewState(files, pin.EntriesOf(request, g.facts))
	if co.Installed == IgnoreInstalled && !g.input.HandWritten {
		g.input = g.input.WithoutInstalled()
	} else {
		g.input.Installed = installedModules(ctx, g)
	}

	if g.input.Merge, err = g.pastRecords(g.scope.consumers, files.Book).Merge(ctx); err != nil {
		g.warnings = append(g.warnings, err.Error())
	}
	g.warnings = slices.Concat(g.warnings, g.locks.warnings(), overrideWarnings(g))
	return g, history.CheckSigners(g.input.Merge, request)
}

// newCatalog returns a pin.Catalog that answers from the stored facts. It sends no request unless the caller sets its Source.
func newCatalog(g gathered) *pin.Catalog {
	catalog := pin.NewCatalog(g.Verify.Request.Tool, g.facts)
	catalog.Evidence = history.Evidence(g.input.Merge, g.facts)
	catalog.Step, catalog.Texts = g.Verify.Step, g.texts
	catalog.Committed = func() fact.Facts {
		facts, _ := g.Verify.Committed() // verifying reports the error
		return facts
	}
	return catalog
}

package syncer

import (
	"cmp"
	"context"
	"maps"
	"path"
	"sync"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/model/inventory"
	"rules_tf_mirror/tools/internal/workspace/buildgen"
	"rules_tf_mirror/tools/internal/workspace/history"
)

// rules are the BUILD files of a checkout.
type rules struct {
	workspace *buildgen.Workspace // nil if no BUILD file lists versions, or is going to
	resolved  []string            // files that had conflicts
	hasUnread bool                // one of them, or a mirror_json file that is not ours, cannot be read
	warnings  []string
	units     []*pin.Target // of Terragrunt

	unmanaged map[string]pin.Unmanaged // by directory; only for the lock target
}

// loadRules reads the BUILD files. A run that writes first resolves the conflicts in their generated lists.
// o has the options of the command.
func loadRules(ctx context.Context, co checkout, o buildgen.Options) (rules, error) {
	o.Dir = co.dir
	o.Tool = co.Lock.Request.Tool
	o.MirrorJSON = co.mirror.name
	o.Unabridged = co.Unabridged
	o.IsToolLocal = co.Lock.Request.LocalTool != ""
	o.ToolVersion = sync.OnceValue(func() string { return toolVersion(ctx, co.Lock.Request, co.facts) })
	var r rules
	for {
		w, err := buildgen.Load(ctx, o)
		if err != nil {
			return r, err
		}
		if o.IsCheck || len(w.Resolved) == 0 {
			r.workspace = w
			r.units = unitTargets(co, w, !o.IsCheck)
			return r, nil
		}
		if err := w.Write(w.Resolved); err != nil {
			return r, err
		}
		for _, change := range w.Resolved {
			r.resolved = append(r.resolved, change.Path)
		}
	}
}

// hides reports whether a BUILD file that cannot be parsed hides the rules for a path.
func (r rules) hides(name string) bool {
	return r.workspace != nil && r.workspace.Tree.IsUnreadable(name)
}

// requirements are the root modules of the lock target.
type requirements struct {
	paths     []string // directories or single files
	lockFiles []string
}

// scope is what a run chooses versions for.
type scope struct {
	targets         []*pin.Target
	dependencyLocks []string          // the lock files of the requirements, unless their rules are hidden
	lockPaths       map[string]string // those of targets as the lock target names them, by directory
}

// findScope marks the targets that the lock target names, and adds one for each path that sync does not manage.
func findScope(co checkout, r rules, targets []*pin.Target, required requirements) (scope, error) {
	byDir := map[string]*pin.Target{}
	for _, t := range targets {
		if !t.IsRoot {
			byDir[t.Dir] = t
		}
	}
	var others []string
	for _, name := range required.paths {
		name = co.relative(name)
		if t := byDir[name]; t != nil {
			t.Gathered = true
		} else if !r.hides(name) {
			others = append(others, co.abs(name))
		}
	}
	jobs, err := config.Jobs(others, config.Options{
		Tool: co.Lock.Request.Tool, Base: co.abs(path.Dir(co.mirror.name)), DataDir: co.Lock.DataDir, Tests: true,
		Remote: pin.Recorded(co.files(), co.dir), Built: r.workspace.Built(),
	})
	if err != nil && co.mirror.path != "" {
		return scope{}, err
	}
	s := scope{targets: targets, lockPaths: map[string]string{}}
	for i, read := range config.ReadAll(jobs) {
		t := &pin.Target{Dir: co.relative(jobs[i].Dir), Config: read, Gathered: true}
		byDir[t.Dir] = cmp.Or(byDir[t.Dir], t)
		s.targets = append(s.targets, t)
	}
	for _, t := range s.targets {
		if t.Label == "" {
			t.Unmanaged = r.unmanaged[t.Dir]
		}
	}
	s.targets = append(s.targets, r.units...)
	for _, name := range required.lockFiles {
		dir := path.Dir(co.relative(name))
		if t := byDir[dir]; t != nil {
			t.Lock.IsWritten = true
			s.lockPaths[dir] = name
		}
		if !r.hides(dir) {
			s.dependencyLocks = append(s.dependencyLocks, name)
		}
	}
	return s, nil
}

// gathered is all that a choice depends on, apart from the answers of registries.
type gathered struct {
	checkout
	rules    rules
	scope    scope
	locks    lockFiles
	input    pin.Input
	warnings []string
}

// movesSince returns a function that tells where roots and directories have gone since an inventory, or since the last run for nil.
func movesSince(r rules, named []inventory.Move) func(*inventory.Inventory) pin.Moves {
	return func(earlier *inventory.Inventory) pin.Moves {
		moves := pin.Moves{}
		for _, move := range named {
			moves[move.From] = move.To
		}
		if r.workspace != nil {
			maps.Copy(moves, r.workspace.Roots.MovesSince(earlier))
		}
		return moves
	}
}

// gather finds what the targets have had in the working tree, and on the sides of a merge.
func gather(ctx context.Context, co checkout, r rules, s scope, upgrade pin.Upgrade) (gathered, error) {
	co.movesSince = movesSince(r, co.Moves)
	g := gathered{checkout: co, rules: r, scope: s, warnings: r.warnings}
	merge, err := co.history(s.targets).Merge(ctx)
	if err != nil {
		g.warnings = append(g.warnings, err.Error())
	}
	request := co.Lock.Request
	if err := history.CheckSigners(merge, request); err != nil {
		return gathered{}, err
	}
	files := co.files()
	files.Lists = map[string]pin.Lists{}
	if r.workspace != nil {
		files.Lists = r.workspace.Roots.Lists()
	}
	files.Moves = co.movesSince(nil)
	if g.locks, err = readLocks(ctx, co, s.targets, files.Lists); err != nil {
		return gathered{}, err
	}
	g.warnings = append(g.warnings, g.locks.warnings()...)
	files.Locks = g.locks.versions
	g.input = pin.Input{
		Targets: s.targets, Now: pin.NewState(files, pin.EntriesOf(request, co.facts)), Merge: merge, Upgrade: upgrade,
		Manifest: request, HasFacts: co.hasFacts, HandWritten: co.mirror.path == "",
	}
	return g, nil
}

// newCatalog returns one that knows the facts, and sends no request until it gets a Source.
func newCatalog(g gathered) *pin.Catalog {
	catalog := pin.NewCatalog(g.Lock.Request.Tool, g.facts)
	catalog.Evidence = history.Evidence(g.input.Merge, g.facts)
	catalog.Step = g.Lock.Step
	return catalog
}

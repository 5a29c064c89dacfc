package syncer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/workspace/history"
)

// requirements are the root modules of the lock target.
type requirements struct {
	paths     []string // directories or single files
	lockFiles []string
}

// addRequirements marks the targets that the lock target names, and adds one for each path that sync does not manage.
func (r *run) addRequirements(targets []*pin.Target, required requirements) ([]*pin.Target, error) {
	byDir := map[string]*pin.Target{}
	for _, t := range targets {
		if !t.IsRoot {
			byDir[t.Dir] = t
		}
	}
	var others []string
	for _, name := range required.paths {
		name = r.relative(name)
		if t := byDir[name]; t != nil {
			t.Gathered = true
		} else if !r.isUnreadable(name) {
			others = append(others, r.abs(name))
		}
	}
	jobs, err := config.Jobs(others, config.Options{
		Tool: r.Lock.Request.Tool, Base: r.abs(path.Dir(r.mirror.name)), DataDir: r.Lock.DataDir, Tests: true,
		Remote: pin.Recorded(r.files(), r.dir), Built: r.workspace.Built(),
	})
	if err != nil && r.mirror.path != "" {
		return nil, err
	}
	for i, read := range config.ReadAll(jobs) {
		t := &pin.Target{Dir: r.relative(jobs[i].Dir), Config: read, Gathered: true}
		byDir[t.Dir] = cmp.Or(byDir[t.Dir], t)
		targets = append(targets, t)
	}
	r.lockPaths = map[*pin.Target]string{}
	r.Lock.DependencyLocks = nil
	for _, name := range required.lockFiles {
		dir := path.Dir(r.relative(name))
		if t := byDir[dir]; t != nil {
			t.Lock.IsWritten = true
			r.lockPaths[t] = name
		}
		if !r.isUnreadable(dir) {
			r.Lock.DependencyLocks = append(r.Lock.DependencyLocks, name)
		}
	}
	return targets, nil
}

func (r *run) isUnreadable(name string) bool {
	return r.workspace != nil && r.workspace.IsUnreadable(name)
}

// gather sets the input and the catalog: what the targets have had in the working tree, in the last commit, and on the sides of a merge.
func (r *run) gather(ctx context.Context, targets []*pin.Target, upgrade pin.Upgrade) error {
	merge, err := r.history(targets).Merge(ctx)
	if err != nil {
		r.warnings = append(r.warnings, err.Error())
	}
	request := r.Lock.Request
	if err := history.CheckSigners(merge, request); err != nil {
		return err
	}
	files := r.files()
	files.Lists = map[string]pin.Lists{}
	if r.workspace != nil {
		files.Lists = r.workspace.Lists()
	}
	recalled := r.history(targets).Recall(ctx, files, merge)
	files.Moves = recalled.Moves
	files.Head = recalled.Head
	maps.Copy(files.Lists, recalled.Lists)
	for _, t := range targets {
		t.Restored = recalled.Lists[t.Label]
	}
	if files.Locks, err = r.readLocks(ctx, targets, files.Lists); err != nil {
		return err
	}
	r.input = pin.Input{
		Targets: targets, Now: pin.NewState(files, pin.EntriesOf(request, r.facts)), Merge: merge, Upgrade: upgrade,
		Manifest: request, HasFacts: r.hasFacts, HandWritten: r.mirror.path == "",
	}
	r.catalog = pin.NewCatalog(request.Tool, r.facts)
	r.catalog.Evidence = history.Evidence(merge, r.facts)
	r.catalog.Step = r.Lock.Step
	return nil
}

// choice is the versions of all targets, and the mirror that holds them.
type choice struct {
	plan *pin.Plan
	pin.Mirror
	diff        string // empty if mirror_json is up to date
	isPartial   bool   // something that may need an entry or a fact could not be read
	writesLists bool   // in BUILD files
}

// choose makes the choice for the input.
func (r *run) choose(ctx context.Context) (choice, error) {
	plan, err := pin.NewPlan(ctx, r.input, r.catalog)
	if err != nil {
		return choice{}, err
	}
	if r.workspace != nil {
		r.workspace.Adopt()
	}
	c := choice{plan: plan, isPartial: r.isPartial(), writesLists: r.writesLists()}
	c.Mirror = plan.Mirror(pin.MirrorOptions{
		Partial: c.isPartial, KeepListed: !c.writesLists, KeepAbsent: !r.generates, Retained: r.retained(c),
	})
	if !plan.HandWritten {
		c.diff = mirrorjson.Diff(r.mirror.name, r.mirror.text, c.File.Format())
	}
	return c, nil
}

// writesLists reports whether the lists in BUILD files are written. The lock target leaves them alone unless a version changes.
func (r *run) writesLists() bool {
	switch {
	case r.workspace == nil:
		return false
	case r.generates, r.input.Upgrade.IsRequested(), len(r.resolved) > 0:
		return true
	}
	return slices.ContainsFunc(r.input.Targets, r.input.Now.IsStale)
}

// Move is a directory that has moved, and keeps its versions.
type Move struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// String describes the move for people.
func (m Move) String() string {
	return fmt.Sprintf("%s has moved to %s, and keeps its versions", m.From, m.To)
}

// moves returns the directories that have moved since mirror_json was written.
func (r *run) moves() []Move {
	moves := []Move{}
	for _, old := range slices.Sorted(maps.Keys(r.input.Now.Moves)) {
		moves = append(moves, Move{old, r.input.Now.Moves[old]})
	}
	return moves
}

// Rename is a new root that continues another of its package, and keeps its versions.
type Rename struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// String describes the rename for people.
func (r Rename) String() string {
	return fmt.Sprintf("%s continues %s, and keeps its pins", r.To, r.From)
}

// renames returns the roots that have the pins of a rule with another name.
func (r *run) renames() []Rename {
	renames := []Rename{}
	for _, t := range r.input.Targets {
		lists := r.input.Now.Lists[t.Label]
		isRenamed := t.IsRoot && cmp.Or(lists.Former, t.Label) != t.Label
		if isRenamed && lists.HasVersions() {
			renames = append(renames, Rename{lists.Former, t.Label})
		}
	}
	return renames
}

// restored returns the labels of the reported targets whose pins come from Git.
func (r *run) restored() (labels []string) {
	for _, t := range r.input.Targets {
		if t.IsReported() && t.Restored.HasVersions() {
			labels = append(labels, t.Label)
		}
	}
	return labels
}

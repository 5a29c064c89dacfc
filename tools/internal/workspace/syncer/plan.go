package syncer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

const lockFile = ".terraform.lock.hcl"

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
			t.WritesLock = true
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

// newPlanner reads what the targets have had, in the working tree and on the sides of a merge.
func (r *run) newPlanner(ctx context.Context, targets []*pin.Target) (*pin.Planner, error) {
	merge, err := r.history(targets).Merge(ctx)
	if err != nil {
		r.warnings = append(r.warnings, err.Error())
	}
	if err := merge.CheckSigners(r.Lock.Request); err != nil {
		return nil, err
	}
	files := r.files()
	files.Moves = r.history(targets).Moves(files.Directories())
	if r.workspace != nil {
		files.Lists = r.workspace.Lists()
	}
	files.Locks = map[string]map[string]string{}
	for _, t := range targets {
		if t.Config != nil {
			files.Locks[t.Dir] = t.Config.Locked
		}
	}
	entries := pin.EntriesOf(r.Lock.Request, r.facts)
	return &pin.Planner{
		Targets: targets, Now: pin.NewState(files, entries), Merge: merge, Evidence: merge.Evidence(r.facts),
		Entries: entries, HandWritten: r.mirror.path == "", Facts: maps.Clone(r.facts), Learned: fact.Facts{}, Step: r.Lock.Step,
	}, nil
}

// choose chooses the versions of all targets.
func (r *run) choose(ctx context.Context) error {
	if err := r.planner.Plan(ctx); err != nil {
		return err
	}
	if r.workspace != nil {
		r.workspace.Adopt()
	}
	return nil
}

// lockWarnings names the lock files that disagree with the versions of their roots, and stay as they are.
func (r *run) lockWarnings() (warnings []string) {
	for _, t := range r.planner.Targets {
		dir := cmp.Or(t.Module, t)
		if !dir.IgnoresLock || dir.WritesLock || dir.MovesLock() || !t.IsReported() {
			continue
		}
		for _, use := range t.Uses {
			if locked := t.Config.Locked[use.Source]; locked != "" && use.Version != "" && locked != use.Version {
				warnings = append(warnings, fmt.Sprintf("%s keeps %s %s. %s, which Git ignores, has %s: delete that file",
					t.Name(), pin.Short(use.Source, r.Lock.Request.Tool), use.Version, path.Join(t.Dir, lockFile), locked))
			}
		}
	}
	return warnings
}

package syncer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/textfile"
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

// newPlanner gathers what the targets have had: in the working tree, in the last commit, and on the sides of a merge.
func (r *run) newPlanner(ctx context.Context, targets []*pin.Target) (*pin.Planner, error) {
	merge, err := r.history(targets).Merge(ctx)
	if err != nil {
		r.warnings = append(r.warnings, err.Error())
	}
	if err := merge.CheckSigners(r.Lock.Request); err != nil {
		return nil, err
	}
	files := r.files()
	if files.Locks, err = r.readLocks(ctx, targets); err != nil {
		return nil, err
	}
	files.Lists = map[string]pin.Lists{}
	if r.workspace != nil {
		files.Lists = r.workspace.Lists()
	}
	r.recalled = r.history(targets).Recall(ctx, files, merge)
	files.Moves = r.recalled.Moves
	maps.Copy(files.Lists, r.recalled.Lists)
	for _, t := range targets {
		t.Restored = r.recalled.Lists[t.Label]
	}
	entries := pin.EntriesOf(r.Lock.Request, r.facts)
	return &pin.Planner{
		Targets: targets, Now: pin.NewState(files, entries), Merge: merge, Evidence: merge.Evidence(r.facts),
		Entries: entries, HandWritten: r.mirror.path == "", Facts: maps.Clone(r.facts), Learned: fact.Facts{}, Step: r.Lock.Step,
	}, nil
}

// readLocks returns the versions in the lock files of the targets by directory, and notes whose those files are.
func (r *run) readLocks(ctx context.Context, targets []*pin.Target) (map[string]map[string]string, error) {
	versions := map[string]map[string]string{}
	var owners []*pin.Target
	var files []string
	for _, t := range targets {
		if t.Config == nil {
			continue
		}
		if len(t.Config.Locked) > 0 {
			versions[t.Dir] = t.Config.Locked
		}
		if text, err := textfile.Read(r.lockFileOf(t)); err == nil && !lockfile.IsGenerated(text) {
			owners = append(owners, t)
			files = append(files, r.lockFileOf(t))
		}
	}
	untracked, err := lockfile.Untracked(ctx, r.dir, files)
	if err != nil {
		return nil, err
	}
	r.lockUsers = map[string][]string{}
	for _, t := range owners {
		file := realPath(r.lockFileOf(t))
		r.lockUsers[file] = distinct(r.lockUsers[file], []string{t.Dir})
	}
	for _, t := range owners {
		name := r.lockFileOf(t)
		if len(t.Config.Locked) > 0 {
			t.Lock.IsUntracked = untracked[name]
		} else {
			t.Lock.IsEmpty = !untracked[name]
		}
		t.Lock.IsLinked = len(r.lockUsers[realPath(name)]) > 1
	}
	return versions, nil
}

// checkLinkedLocks refuses to rewrite the user's lock file for one of several directories that have it. That would drop the providers of
// the others, and change their versions.
func (r *run) checkLinkedLocks() error {
	for _, t := range r.planner.Targets {
		if !t.Lock.IsLinked || t.Lock.IsWritten {
			continue
		}
		if r.planner.WritesLock(t) {
			return fmt.Errorf("%s needs other versions in its %s, but these directories share that file through a symbolic link: %s. "+
				"Replace each link with a copy of the file, and run this command again",
				t.Dir, lockFile, strings.Join(r.lockUsers[realPath(r.lockFileOf(t))], ", "))
		}
	}
	return nil
}

func (r *run) lockFileOf(t *pin.Target) string { return r.abs(path.Join(t.Dir, lockFile)) }

// choose chooses the versions of all targets.
func (r *run) choose(ctx context.Context) error {
	defer r.adopt()
	return r.planner.Plan(ctx)
}

// adopt gives the workspace the configurations that the planner has read with the chosen remote modules.
func (r *run) adopt() {
	if r.workspace != nil {
		r.workspace.Adopt()
	}
}

// lockWarnings names the untracked lock files that disagree with the pins of their roots.
func (r *run) lockWarnings() (warnings []string) {
	for _, t := range r.planner.Targets {
		if !t.IsReported() {
			continue
		}
		for _, use := range t.Overruled() {
			warnings = append(warnings, fmt.Sprintf("%s keeps %s %s. %s, which Git does not track, has %s: delete that file, or add it "+
				"to Git to take its versions", t.Name(), pin.Short(use.Source, r.Lock.Request.Tool), use.Version,
				path.Join(t.Dir, lockFile), t.Config.Locked[use.Source]))
		}
	}
	return warnings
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
	for _, old := range slices.Sorted(maps.Keys(r.recalled.Moves)) {
		moves = append(moves, Move{old, r.recalled.Moves[old]})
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
	for _, t := range r.planner.Targets {
		lists := r.planner.Now.Lists[t.Label]
		isRenamed := t.IsRoot && cmp.Or(lists.Former, t.Label) != t.Label
		if isRenamed && lists.HasVersions() {
			renames = append(renames, Rename{lists.Former, t.Label})
		}
	}
	return renames
}

// restored returns the labels of the reported targets whose pins come from Git.
func (r *run) restored() (labels []string) {
	for _, t := range r.planner.Targets {
		if t.IsReported() && t.Restored.HasVersions() {
			labels = append(labels, t.Label)
		}
	}
	return labels
}

package syncer

import (
	"cmp"
	"context"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/lock"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// manifest returns the request with the entries of a plan.
func (r *run) manifest(plan mirrorPlan) *fact.Request {
	request := *r.Lock.Request
	if !r.planner.HandWritten {
		request.Providers = slices.Clone(request.Providers)
		request.Modules = slices.Clone(request.Modules)
		plan.file.AddTo(&request)
	}
	return &request
}

// lockOptions says how to verify and record a plan.
func (r *run) lockOptions(plan mirrorPlan) lock.Options {
	o, p := r.Lock, r.planner
	o.Request = r.manifest(plan)
	o.ModuleFacts = p.Learned
	o.Evidence = p.Evidence
	o.Built = r.workspace.Built()
	o.KeepAll = plan.partial
	o.Selections = maps.Clone(plan.selections)
	for key, version := range plan.selections {
		if p.IsNewest(key, version) {
			o.Selections[key] = "" // the same list gives the same version, and its warnings
		}
	}
	o.Remote = module.Known(p.Facts, o.Request.Tool)
	o.Versions = map[string]map[string]string{}
	remotes := map[string]config.RemoteFunc{}
	for _, t := range p.Targets {
		if !p.WritesLock(t) {
			continue
		}
		name := cmp.Or(r.lockPaths[t], r.lockFileOf(t))
		if !t.Lock.IsWritten && !slices.Contains(o.DependencyLocks, name) {
			o.DependencyLocks = append(slices.Clip(o.DependencyLocks), name)
		}
		o.Versions[name] = p.LockVersions(t)
		if !p.HandWritten {
			remotes[t.Dir] = p.Remote(t)
		}
	}
	selected := o.Remote
	o.Remote = func(call config.RemoteCall) *config.Remote {
		if pinned := remotes[r.relative(call.Root)]; pinned != nil {
			return pinned(call)
		}
		return selected(call)
	}
	return o
}

// verify locks a plan, or checks it, and tells the planner the outcome.
func (r *run) verify(ctx context.Context, plan mirrorPlan) (*lock.Report, error) {
	if err := r.checkLinkedLocks(); err != nil {
		return nil, err
	}
	o := r.lockOptions(plan)
	if server := lockfile.FindServer(r.Executable, o.Lockfile); server != nil && r.writes {
		server.ClearNotice()
		o.BeforeEdit = func() error { return server.PrepareEdit(ctx, o.Step) }
	}
	report, err := lock.Run(ctx, o)
	if err != nil {
		return nil, err
	}
	report.Rows = append(report.Rows, r.failedRows(report.Rows)...)
	outcome := pin.Outcome{Facts: report.Facts, Failed: map[string]error{}}
	for _, row := range report.Rows {
		if row.Error != nil {
			outcome.Failed[row.Source] = row.Error
		}
	}
	defer r.adopt()
	return report, r.planner.Conclude(ctx, r.Lock.Request, outcome)
}

// failedRows returns the failures of the planner that locking has not reported again.
func (r *run) failedRows(reported []lock.Row) (rows []lock.Row) {
	failures := r.planner.Failures()
	for _, source := range slices.Sorted(maps.Keys(failures)) {
		shown := module.Shown(source)
		if !slices.ContainsFunc(reported, func(row lock.Row) bool { return row.Source == shown && row.Error != nil }) {
			rows = append(rows, lock.FailedRow(shown, failures[source]))
		}
	}
	return rows
}

// staleLocks returns the lockfile and the dependency lock files if they select other versions than the plan.
func (r *run) staleLocks(plan mirrorPlan) (names []string) {
	for key, version := range plan.selections {
		if r.hasFacts && !fact.Same(r.facts[key], fact.Encode(fact.Selection{Version: version})) {
			names = []string{filepath.Base(r.Lock.Lockfile)}
		}
	}
	for _, t := range r.planner.Targets {
		if t.HasStaleLock() {
			names = append(names, path.Join(t.Dir, lockFile))
		}
	}
	return names
}

// isUnverified reports whether an entry lacks its facts, or a merge has left facts that no entry needs.
func (r *run) isUnverified(plan mirrorPlan) bool {
	needed := map[string]bool{}
	for _, e := range pin.EntriesOf(r.manifest(plan), r.facts) {
		verified := fact.VerifiedKeyOf(e.Source, e.Version)
		if e.Kind == pin.Provider && r.facts[verified] == nil {
			return true
		}
		needed[e.Key()] = true
		needed[verified] = true
	}
	if r.planner.Merge == nil || plan.partial {
		return false
	}
	for key := range r.facts {
		if namesVersion(fact.ParseKey(key)) && !needed[key] {
			return true
		}
	}
	return false
}

// namesVersion reports whether a fact selects a version, or says that it is verified.
func namesVersion(key fact.Key) bool {
	return key.Topic == fact.SelectionTopic || key.Topic == fact.VerifiedTopic
}

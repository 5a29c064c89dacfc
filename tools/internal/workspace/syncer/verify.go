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

// manifest returns the request with the entries of a choice.
func (r *run) manifest(c choice) *fact.Request {
	request := *r.Lock.Request
	if !r.input.HandWritten {
		request.Providers = slices.Clone(request.Providers)
		request.Modules = slices.Clone(request.Modules)
		c.File.AddTo(&request)
	}
	return &request
}

// lockOptions says how to verify and record a choice.
func (r *run) lockOptions(c choice) lock.Options {
	o := r.Lock
	o.Request = r.manifest(c)
	o.ModuleFacts = r.catalog.Learned
	o.DirectModules = r.input.DirectCalls()
	o.Evidence = r.catalog.Evidence
	o.Built = r.workspace.Built()
	o.KeepAll = c.isPartial
	o.Selections = maps.Clone(c.Selections)
	for key, version := range c.Selections {
		if r.catalog.IsNewest(key, version) {
			o.Selections[key] = "" // the same list gives the same version, and its warnings
		}
	}
	o.Remote = module.Known(r.catalog.Facts, o.Request.Tool)
	o.Versions = map[string]map[string]string{}
	remotes := map[string]config.RemoteFunc{}
	for _, t := range r.input.Targets {
		if !t.WritesLock() {
			continue
		}
		name := cmp.Or(r.lockPaths[t], r.lockFileOf(t))
		if !t.Lock.IsWritten && !slices.Contains(o.DependencyLocks, name) {
			o.DependencyLocks = append(slices.Clip(o.DependencyLocks), name)
		}
		o.Versions[name] = t.LockVersions()
		remotes[t.Dir] = c.plan.Remote(t)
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

// verify locks a choice, or checks it, and returns the choice to write. That is the same one unless a source fails: no target may move
// to a version that is not locked, so the choice is then made without that source.
func (r *run) verify(ctx context.Context, c choice) (*lock.Report, choice, error) {
	if err := r.checkLinkedLocks(); err != nil {
		return nil, c, err
	}
	o := r.lockOptions(c)
	if server := lockfile.FindServer(r.Executable, o.Lockfile); server != nil && r.writes {
		server.ClearNotice()
		o.BeforeEdit = func() error { return server.PrepareEdit(ctx, o.Step) }
	}
	report, err := lock.Run(ctx, o)
	if err != nil {
		return nil, c, err
	}
	report.Rows = append(report.Rows, r.failedRows(report.Rows)...)
	failedBefore := len(r.catalog.Failed)
	for _, row := range report.Rows {
		if row.Error != nil {
			r.catalog.Failed[row.Source] = row.Error
		}
	}
	if len(r.catalog.Failed) > failedBefore {
		c, err = r.choose(ctx)
	}
	return report, c, err
}

// failedRows returns the failures of the catalog that locking has not reported again.
func (r *run) failedRows(reported []lock.Row) (rows []lock.Row) {
	failures := r.catalog.Failed
	for _, source := range slices.Sorted(maps.Keys(failures)) {
		shown := module.Shown(source)
		if !slices.ContainsFunc(reported, func(row lock.Row) bool { return row.Source == shown && row.Error != nil }) {
			rows = append(rows, lock.FailedRow(shown, failures[source]))
		}
	}
	return rows
}

// staleLocks returns the lockfile and the dependency lock files if they select other versions than a choice.
func (r *run) staleLocks(c choice) (names []string) {
	for key, version := range c.Selections {
		if r.hasFacts && !fact.Same(r.facts[key], fact.Encode(fact.Selection{Version: version})) {
			names = []string{filepath.Base(r.Lock.Lockfile)}
		}
	}
	for _, t := range r.input.Targets {
		if t.HasStaleLock() {
			names = append(names, path.Join(t.Dir, lockFile))
		}
	}
	return names
}

// isUnverified reports whether an entry lacks its facts, or a merge has left facts that no entry needs.
func (r *run) isUnverified(c choice) bool {
	needed := map[string]bool{}
	for _, e := range pin.EntriesOf(r.manifest(c), r.facts) {
		verified := fact.VerifiedKeyOf(e.Source, e.Version)
		if e.Kind == pin.Provider && r.facts[verified] == nil {
			return true
		}
		needed[e.Key()] = true
		needed[verified] = true
	}
	if r.input.Merge == nil || c.isPartial {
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

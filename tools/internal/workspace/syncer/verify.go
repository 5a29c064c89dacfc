package syncer

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/lock"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// verify locks a choice, or checks it, and returns the choice to write. That is the same one unless a source fails: no target may move
// to a version that is not locked, so the choice is then made without that source.
func verify(ctx context.Context, g gathered, catalog *pin.Catalog, c choice) (*lock.Report, choice, error) {
	if err := g.locks.checkLinks(g.checkout, c.staleLocks); err != nil {
		return nil, c, err
	}
	o := lockOptions(g, catalog, c)
	if server := lockfile.FindServer(g.Executable, o.Lockfile); server != nil && o.Check == lock.Write {
		o.IsJustRecorded = server.MayHaveWritten()
		server.ClearNotice()
		o.BeforeEdit = func() error { return server.PrepareEdit(ctx, o.Notice) }
	}
	report, err := lock.Run(ctx, o)
	if err != nil {
		return nil, c, err
	}
	report.Rows = append(report.Rows, failedRows(catalog.Failed, report.Rows)...)
	failedBefore := len(catalog.Failed)
	for _, row := range report.Rows {
		if row.Error != nil {
			catalog.Failed[row.Source] = row.Error
		}
	}
	if len(catalog.Failed) > failedBefore {
		g.input = c.plan.Input // has the configurations that the workspace has adopted
		c, err = choose(ctx, g, catalog, c.command)
	}
	return report, c, err
}

// lockOptions says how to verify and record a choice.
func lockOptions(g gathered, catalog *pin.Catalog, c choice) lock.Options {
	o := g.Lock
	o.Request = c.manifest
	o.ModuleFacts = catalog.Learned
	o.DirectModules = c.plan.DirectCalls()
	o.Evidence = catalog.Evidence
	o.Built = g.rules.workspace.Built()
	o.KeepAll = c.isPartial
	o.Selections = maps.Clone(c.Selections)
	for key, version := range c.Selections {
		if catalog.IsNewest(key, version) {
			o.Selections[key] = "" // the same list gives the same version, and its warnings
		}
	}
	o.DependencyLocks = slices.Clone(g.scope.dependencyLocks)
	o.Versions = map[string]map[string]string{}
	remotes := map[string]config.RemoteFunc{}
	for _, t := range c.plan.Targets {
		if t.Unit != nil || !c.writesLock(t) {
			continue
		}
		name := g.lockFileOf(t)
		if t.Lock.IsWritten {
			name = g.scope.lockPaths[t.Dir]
		} else if !slices.Contains(o.DependencyLocks, name) {
			o.DependencyLocks = append(o.DependencyLocks, name)
		}
		o.Versions[name] = c.plan.Versions[t].LockVersions()
		remotes[t.Dir] = c.plan.Remote(t)
	}
	addUnitLocks(&o, g, c.plan)
	selected := module.Known(catalog.Facts, o.Request.Tool)
	o.Remote = func(call config.RemoteCall) *config.Remote {
		if pinned := remotes[g.relative(call.Root)]; pinned != nil {
			return pinned(call)
		}
		return selected(call)
	}
	return o
}

// addUnitLocks has the lock files of Terragrunt units written from the plan, and never from their directories alone.
func addUnitLocks(o *lock.Options, g gathered, plan *pin.Plan) {
	o.Units = map[string]pin.UnitLock{}
	isUnits := map[string]bool{}
	var rewritten []string
	for _, t := range plan.Targets {
		if !t.IsUnit() {
			continue
		}
		name := cmp.Or(g.scope.lockPaths[t.LockDir()], g.lockFileOf(t))
		isUnits[name] = true
		if plan.RewritesLock(t) {
			o.Units[name] = plan.UnitLock(t)
			rewritten = append(rewritten, name)
		}
	}
	o.DependencyLocks = append(slices.DeleteFunc(o.DependencyLocks, func(name string) bool { return isUnits[name] }), rewritten...)
}

// failedRows returns the failures of the catalog that locking has not reported again.
func failedRows(failures map[string]error, reported []lock.Row) (rows []lock.Row) {
	for _, source := range slices.Sorted(maps.Keys(failures)) {
		shown := module.Shown(source)
		if !slices.ContainsFunc(reported, func(row lock.Row) bool { return row.Source == shown && row.Error != nil }) {
			rows = append(rows, lock.FailedRow(shown, failures[source]))
		}
	}
	return rows
}

// staleFiles returns the lockfile and the dependency lock files if they select other versions than a choice.
func staleFiles(co checkout, c choice) (names []string) {
	for key, version := range c.Selections {
		if co.hasFacts && !fact.Same(co.facts[key], fact.Encode(fact.Selection{Version: version})) {
			names = []string{filepath.Base(co.Lock.Lockfile)}
		}
	}
	for _, t := range c.staleLocks {
		names = append(names, lockFileName(t))
	}
	return names
}

// needsLocking reports whether sync has anything to record.
func needsLocking(g gathered, catalog *pin.Catalog, c choice) bool {
	completesUnit := slices.ContainsFunc(c.plan.Targets, func(t *pin.Target) bool { return t.IsUnit() && t.Lock.IsWritten })
	switch {
	case len(g.scope.dependencyLocks) > 0, completesUnit, len(staleFiles(g.checkout, c)) > 0:
		return true
	case !g.Lock.Request.HasFacts:
		return false
	case c.diff != "", len(catalog.Learned) > 0:
		return true
	}
	return isUnverified(c, g.facts)
}

// isUnverified reports whether an entry lacks its facts, or a merge has left facts that no entry needs.
func isUnverified(c choice, facts fact.Facts) bool {
	needed := map[string]bool{}
	for _, e := range pin.EntriesOf(c.manifest, facts) {
		verified := fact.VerifiedKeyOf(e.Source, e.Version)
		if e.Kind == pin.Provider && facts[verified] == nil {
			return true
		}
		needed[e.Key()] = true
		needed[verified] = true
	}
	if c.plan.Merge == nil || c.isPartial {
		return false
	}
	for key := range facts {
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

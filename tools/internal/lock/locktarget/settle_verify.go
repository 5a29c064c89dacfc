package locktarget

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// missingPackages returns facts that mark each platform as unavailable, for the provider versions that have failed for lack of a package.
func missingPackages(failures []pin.Failure, platforms []provider.Platform) fact.Facts {
	missing := fact.Facts{}
	for _, f := range failures {
		if f.Kind == pin.Provider && fact.KindOf(f.Err) == fact.NoPackage {
			for _, p := range platforms {
				missing.Set(fact.PackageKeyOf(f.Source, f.Version, p.String()), fact.Package{Unavailable: true})
			}
		}
	}
	return missing
}

// mergeRows combines the report rows of two rounds of verification. It keeps the earlier rows that have failed or that recur in later, and
// appends the new rows of later. If a source has failed earlier, the verified version that its directory falls back to gets no row.
func mergeRows(earlier, later []verifier.Row) []verifier.Row {
	has := func(rows []verifier.Row, row verifier.Row) bool {
		return slices.ContainsFunc(rows, func(r verifier.Row) bool {
			return r.Source == row.Source && r.Version == row.Version && r.Status == row.Status
		})
	}
	rows := slices.DeleteFunc(slices.Clone(earlier), func(row verifier.Row) bool { return row.Error == nil && !has(later, row) })
	for _, row := range later {
		isFallback := slices.ContainsFunc(earlier, func(r verifier.Row) bool {
			return r.Source == row.Source && r.Error != nil && row.Status == verifier.Verified
		})
		if !isFallback && !has(earlier, row) {
			rows = append(rows, row)
		}
	}
	return rows
}

// newJob returns the verifier's job for a choice: the packages to verify, the selections to record, and the .terraform.lock.hcl files to
// check or rewrite, with their versions.
func newJob(g gathered, catalog *pin.Catalog, c choice) verifier.Job {
	o := verifier.Job{Options: g.Verify}
	o.Request = c.manifest
	o.FetchedModules = catalog.Fetched
	o.DirectModules = c.plan.DirectCalls()
	o.Texts = g.texts
	o.MergeEvidence = catalog.Evidence
	o.Built = g.rules.built()
	o.SkipsOverride = g.skipsOverride(g.rules.tree)
	o.Staged = g.staged
	o.IsPartial = c.isPartial
	o.Record = g.record.inUse
	o.Selections = c.Selections
	o.Decisions = c.plan.Verifying
	o.IsUnused = func(source, version string) bool { return c.plan.IsUnused(c.Mirror, module.Shown(source), version) }
	o.RootFlags = catalog.RootFlags(c.plan)
	o.DependencyLocks = slices.Clone(g.scope.dependencyLocks)
	o.OnlyFollowsPins = len(o.DependencyLocks) == 0 &&
		!slices.ContainsFunc(c.plan.Consumers, func(consumer *pin.Consumer) bool { return consumer.DependencyLock.IsWritten })
	o.LockVersions = map[string]map[string]string{}
	remotes := map[string]config.RemoteFunc{}
	for _, consumer := range c.plan.Consumers {
		if consumer.Unit != nil || !c.writesLock(consumer) {
			continue
		}
		name := g.lockFileOf(consumer)
		if consumer.DependencyLock.IsWritten {
			name = g.scope.lockPaths[consumer.Dir]
		} else if !slices.Contains(o.DependencyLocks, name) {
			o.DependencyLocks = append(o.DependencyLocks, name)
		}
		o.LockVersions[name] = c.plan.Versions[consumer].LockVersions()
		remotes[consumer.Dir] = catalog.Remote(c.plan, consumer)
	}
	addUnitLocks(&o, g, c.plan, c.staleLocks)
	addTrackedLocks(&o, g.checkout, c.plan)
	o.StateEntries = stateEntries(g.checkout, slices.Concat(c.kept, c.unrequired))
	if o.Prune = c.prunes; o.Prune {
		o.SparedLocks = sparedLocks(g.checkout, c)
	}
	selected := module.Known(catalog.Facts, o.Request.Tool)
	o.Remote = func(call config.RemoteCall) *config.Remote {
		if pinned := remotes[g.relative(call.Root)]; pinned != nil {
			return pinned(call)
		}
		return selected(call)
	}
	return o
}

// addUnitLocks adds to the job each Terragrunt unit's .terraform.lock.hcl that must be rewritten, with the versions from the plan. It
// removes the other units' files from the job, because a unit's directory alone does not show what the unit requires.
func addUnitLocks(o *verifier.Job, g gathered, plan *pin.Plan, stale []*pin.Consumer) {
	o.Units = map[string]pin.UnitLock{}
	isUnits := map[string]bool{}
	var rewritten []string
	for _, c := range plan.Consumers {
		if !c.IsUnit() {
			continue
		}
		name := cmp.Or(g.scope.lockPaths[c.LockDir()], g.lockFileOf(c))
		isFirst := !isUnits[name] // of the units that share the file of a template
		isUnits[name] = true
		if isFirst && (plan.LockFiles.RewritesLock(c) || slices.Contains(stale, c)) {
			o.Units[name] = plan.LockFiles.UnitLock(c)
			rewritten = append(rewritten, name)
		}
	}
	o.DependencyLocks = append(slices.DeleteFunc(o.DependencyLocks, func(name string) bool { return isUnits[name] }), rewritten...)
}

// withFailedQueries returns rows with a failed row for each request that has failed while choosing versions, unless a row already reports
// that failure. If a release is too recent, the message offers the command that selects it anyway.
func withFailedQueries(rows []verifier.Row, catalog *pin.Catalog, plan *pin.Plan) []verifier.Row {
	verified := slices.Clone(rows)
	for _, f := range catalog.FailedQueries {
		row := verifier.FailedRow(module.Shown(f.Source), f.Err)
		if f.Kind == pin.Provider {
			e := resolve.Entry{Source: f.Source, WantedBy: plan.WantedBy(f.Requirement), Err: f.Err}
			e.Constraint, _ = provider.ParseOptionalConstraint(f.Constraint) // an invalid one has its error
			row.Error = fact.Report(e.Describe())
			row.WantedBy = e.WantedBy
			row.Constraint = e.Constraint.Canonical()
		}
		var flags []string
		if row.Error.Kind == fact.TooYoung {
			for _, flag := range plan.FlagsForWaiting(f) {
				flags = append(flags, shell.Word(printable.Line(flag)))
			}
		}
		if len(flags) > 0 {
			row.Error.Message += ", or run:\n    " + hub.LockCommand(flags...)
		}
		reported := slices.IndexFunc(verified, func(r verifier.Row) bool {
			isAlike := r.Constraint == row.Constraint || f.Kind == pin.Provider && r.Version != "" && f.Allows(r.Version)
			return r.Error != nil && r.Source == row.Source && isAlike && r.Error.Kind == row.Error.Kind
		})
		if reported < 0 {
			rows = append(rows, row)
		} else if len(flags) > 0 {
			rows[reported].Error = row.Error
		}
	}
	return rows
}

// staleFiles returns the names of MODULE.bazel.lock and of the .terraform.lock.hcl files, where they select other versions than the choice.
func staleFiles(co checkout, c choice) (names []string) {
	if len(co.record.inUse.Overruled(co.record.storedFacts)) > 0 {
		names = []string{filepath.Base(co.Verify.Lockfile)}
	}
	for key, version := range c.Selections {
		if co.hasFacts && !fact.Same(co.facts[key], fact.Encode(fact.Selection{Version: version})) {
			names = []string{filepath.Base(co.Verify.Lockfile)}
		}
	}
	for _, consumer := range c.staleLocks {
		names = append(names, lockFileName(consumer))
	}
	return names
}

// needsLocking reports whether sync must run the verifier, because there are .terraform.lock.hcl files to write, or facts to record or
// remove.
func needsLocking(g gathered, catalog *pin.Catalog, c choice) bool {
	completesUnit := slices.ContainsFunc(c.plan.Consumers, func(c *pin.Consumer) bool { return c.IsUnit() && c.DependencyLock.IsWritten })
	switch {
	case len(g.scope.dependencyLocks) > 0, completesUnit, len(staleFiles(g.checkout, c)) > 0:
		return true
	case !g.Verify.Request.HasFacts:
		return false
	case c.diff != "", len(catalog.Fetched) > 0:
		return true
	}
	return isUnverified(c, g.facts)
}

// isUnverified reports whether a provider of the choice has no verified/ fact, or a merge has left facts about a version that nothing
// needs.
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
	return xslices.Any(maps.Keys(facts), func(key string) bool { return namesVersion(fact.ParseKey(key)) && !needed[key] })
}

// namesVersion reports whether a fact selects a version, or says that it is verified.
func namesVersion(key fact.Key) bool {
	return key.Topic == fact.SelectionTopic || key.Topic == fact.VerifiedTopic
}

package pin_test

import (
	"errors"
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// The methods run, choose and verify follow locktarget.settle and locktarget.settlePlan. The harness omits the following, so test them in
// tools/tfmirror:
//
//   - Every run writes. There is no --check, --base, --offline or sync, nor the lock files that only SurplusLocks or SwitchedLocks name.
//   - A stack keeps the units that a row has given it. It is not read again if it gets another commit of its templates.
//   - No package of a provider or a tool is verified. A provider fails only if it is unpublished or failToVerify names it, and a tool never
//     fails. Only a registry module is downloaded, and its failure does not fail a hand-written module that calls it.
//   - A recorded module is read again only under --refresh.
//   - The failures of all choices count, including that of a provider which a lock file has only for a state (locktarget.excuseAdopted).
//   - Of pin.DependencyLock, only IsUntracked and IsLinked are set. So there are no lock_files, and no ignored or generated lock files.

// lock runs //:providers_lock with some flags, such as "--upgrade --root=//dev". The run must pass. It also checks the invariant of the
// package, so each row tests that too; see checkInvariant.
func (r *repository) lock(flags string) {
	r.Helper()
	r.lockWith(r.parseFlags(flags))
	for _, f := range r.last.failures {
		r.Fatalf("the run with %q has failed: %v", flags, f.Err)
	}
}

// lockWithFailure is lock for a run that locks what it can, and then fails for one kind of reason.
func (r *repository) lockWithFailure(flags string, want fact.Kind) {
	r.Helper()
	r.lockWith(r.parseFlags(flags))
	var kinds []fact.Kind
	for _, f := range r.last.failures {
		kinds = append(kinds, fact.KindOf(f.Err))
	}
	if kinds = slices.Compact(kinds); !slices.Equal(kinds, []fact.Kind{want}) {
		r.Errorf("the run with %q has the failures %q, want %q", flags, kinds, want)
	}
}

// lockAndCommit is lock, followed by commit.
func (r *repository) lockAndCommit(flags string) {
	r.Helper()
	r.lock(flags)
	r.commit()
}

func (r *repository) lockWith(o options) {
	r.Helper()
	result, err := r.run(o)
	r.must(err)
	r.tree, r.last = result.written, result
	r.checkInvariant(result)
}

// killLock is lock for a run that is killed after it has written the records and mirror_json, and before it has written the lockfile.
// The next run lays the new record over the former facts.
func (r *repository) killLock(flags string) {
	r.Helper()
	result, err := r.run(r.parseFlags(flags))
	r.must(err)
	r.book, r.mirror = result.written.book, result.written.mirror
	r.facts = pin.RecordOf(result.written.facts, result.plan.Now.Tool).Over(r.facts)
}

// Most errors of the package have no type, so the harness adds which method has returned them.
var (
	errCheckPatterns      = errors.New("CheckPatterns")
	errCheckStacks        = errors.New("CheckStacks")
	errCheckMoves         = errors.New("CheckMoves")
	errCheckUpgrade       = errors.New("CheckUpgrade")
	errCheckExcluded      = errors.New("CheckExcluded")
	errCheckTemplateLocks = errors.New("CheckTemplateLocks")
	errCheckPromotion     = errors.New("CheckPromotion")
	errCheckLinks         = errors.New("locktarget's checkLinks")
)

// refuses expects a run to stop with an error of a kind, before it writes a file.
func (r *repository) refuses(flags string, want error) {
	r.Helper()
	if _, err := r.run(r.parseFlags(flags)); !errors.Is(err, want) {
		r.Errorf("the run with %q returns the error %v, want %v", flags, err, want)
	}
}

// result is what a run has found.
type result struct {
	plan     *pin.Plan
	mirror   pin.Mirror
	kept     []pin.StateProvider
	stale    []*pin.Consumer // whose lock files are rewritten
	written  tree
	failures []pin.Failure
	notTaken []pin.Hold
	warnings map[string][]string // by the name of the method that has returned them

	next *result // of the following run without flags; set by checkInvariant
}

// run follows locktarget.Lock: it chooses, verifies, and chooses again until nothing new fails. It leaves the working tree as it is.
func (r *repository) run(o options) (*result, error) {
	in := r.gather(o)
	if err := o.upgrade.CheckPatterns(in.Consumers); err != nil {
		return nil, errors.Join(errCheckPatterns, err)
	}
	catalog := r.newCatalog(in)
	res, err := r.choose(in, catalog, o)
	if err != nil {
		return nil, err
	}
	if err := checkRequest(res.plan); err != nil {
		return nil, err
	}
	if err := res.plan.CheckPrune(); o.prune && err != nil {
		return nil, err
	}

	var failures []pin.Failure
	for {
		if hasLinkedLock(res.stale) {
			return nil, errCheckLinks
		}
		if err := res.plan.LockFiles.CheckTemplateLocks(); err != nil {
			return nil, errors.Join(errCheckTemplateLocks, err)
		}
		failed := r.verify(res, catalog, o)
		missing := missingPackages(failed)
		hasNewObstacle := catalog.GiveUpRecalled(res.plan, failed) ||
			len(missing) > 0 && catalog.HoldBack(res.plan, missing, nil)
		if !hasNewObstacle {
			failures = append(failures, failed...)
			hasNewObstacle = catalog.HoldBack(res.plan, res.written.facts, failed)
		}
		if hasOtherCalls := catalog.CorrectCalls(res.written.facts); !hasNewObstacle && !hasOtherCalls {
			break
		}
		if res, err = r.choose(res.plan.Input, catalog, o); err != nil {
			return nil, err
		}
	}
	left, err := res.plan.CheckPromotion()
	if err != nil {
		return nil, errors.Join(errCheckPromotion, err)
	}
	res.failures, res.notTaken = append(failures, catalog.FailedQueries...), append(catalog.Holds(res.plan), left...)
	res.written.book = r.writeBook(res)
	r.addWarnings(res)
	r.rewriteLockFiles(res)
	r.rewriteLists(res)
	return res, nil
}

// choose makes a plan, and derives its mirror.
func (r *repository) choose(in pin.Input, catalog *pin.Catalog, o options) (*result, error) {
	plan, err := pin.NewPlan(r.Context(), in, catalog)
	for err == nil && avoidObstacles(catalog, plan) {
		plan, err = pin.NewPlan(r.Context(), in, catalog)
	}
	if err != nil {
		return nil, err
	}
	res := &result{plan: plan, stale: plan.LockFiles.StaleLocks(), written: r.clone(), warnings: map[string][]string{}}
	if res.warnings["CheckStacks"], err = catalog.CheckStacks(plan); err != nil {
		return nil, errors.Join(errCheckStacks, err)
	}

	isPartial := !plan.HandWritten && slices.ContainsFunc(plan.Consumers, plan.Versions.IsIncomplete)
	stateful := statefulDirectories(plan.Consumers)
	var keeping pin.MirrorOptions
	if o.prune && !isPartial && len(plan.Absent) == 0 {
		if keeping.Pruned = plan.SelectedDirectories(); len(plan.Upgrade.Roots) == 0 {
			keeping.Unused = pin.DropAll
		}
	}
	isPruned := func(k pin.StateProvider) bool { return keeping.Pruned[k.Dir] }
	unrequired := plan.Retention.Unrequired(stateful)
	res.kept = slices.DeleteFunc(plan.Retention.StateProviders(stateful, plan.Retention.Adopted(unrequired)), isPruned)
	unrequired = slices.DeleteFunc(unrequired, func(k pin.StateProvider) bool { return !isPruned(k) })
	res.stale = append(res.stale, plan.Retention.PrunedLocks(unrequired)...)
	keeping.Kept = res.kept
	res.mirror = plan.Mirror(keeping)
	res.written.mirror, err = mirrorjson.Parse(mirrorjson.File{Packages: res.mirror.Packages}.Format())
	return res, err
}

// avoidObstacles tells the catalog what the next plan must avoid before anything is verified, and reports whether any of that is new.
func avoidObstacles(catalog *pin.Catalog, plan *pin.Plan) bool {
	if catalog.GiveUpRecalled(plan, nil) {
		return true
	}
	wouldStop := hasLinkedLock(plan.LockFiles.StaleLocks()) || plan.Checks.CheckExcluded() != nil
	return wouldStop && catalog.HoldBack(plan, nil, nil)
}

func hasLinkedLock(consumers []*pin.Consumer) bool {
	return slices.ContainsFunc(consumers, func(c *pin.Consumer) bool { return c.DependencyLock.IsLinked })
}

// missingPackages returns facts that mark each platform as unavailable, for the provider versions that have failed for lack of a package.
func missingPackages(failures []pin.Failure) fact.Facts {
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

// checkRequest applies the checks that precede verifying.
func checkRequest(plan *pin.Plan) error {
	if err := plan.Checks.CheckMoves(); err != nil {
		return errors.Join(errCheckMoves, err)
	}
	if _, err := plan.Checks.CheckUpgrade(); err != nil {
		return errors.Join(errCheckUpgrade, err)
	}
	if err := plan.Checks.CheckExcluded(); err != nil {
		return errors.Join(errCheckExcluded, err)
	}
	return nil
}

// verify gives a result the facts that its mirror needs, and returns the providers and modules that cannot be locked.
func (r *repository) verify(res *result, catalog *pin.Catalog, o options) (failures []pin.Failure) {
	known, facts := maps.Clone(catalog.Facts), fact.Facts{}
	for key, recorded := range r.facts {
		if fact.ParseKey(key).Topic == fact.CallsTopic && catalog.Fetched[key] == nil {
			known[key] = recorded // the verifier starts from the lockfile, and does not see what CorrectCalls has told the catalog
		}
	}
	for key, version := range res.mirror.Selections {
		known.Set(key, fact.Selection{Version: version})
	}
	manifest := res.written.manifest()
	read, failures := r.readModules(manifest.Modules, known, catalog, o)
	maps.Copy(known, read)
	for _, e := range pin.EntriesOf(manifest, known) {
		if selection := known[e.Key()]; selection != nil {
			facts[e.Key()] = selection
		}
		if e.Kind != pin.Provider || e.Version == "" {
			continue
		}
		if err := r.verifyProvider(e.Source, e.Version); err != nil && known[fact.VerifiedKeyOf(e.Source, e.Version)] == nil {
			failures = append(failures, pin.Failure{Requirement: e.Requirement, Version: e.Version, Err: err})
		} else {
			r.addProviderFacts(facts, e.Source, e.Version)
		}
	}
	for _, call := range manifest.Modules {
		for _, key := range module.RecordedKeys(known, tool, call) {
			facts[key] = known[key]
		}
	}
	if slices.ContainsFunc(res.plan.Consumers, res.plan.Versions.IsIncomplete) { // what could not be read may need any fact
		maps.Copy(known, facts)
		facts = known
	}
	res.written.facts = facts
	return failures
}

// readModules downloads the registry modules whose calls have no facts, or all under --refresh. It returns their facts and failures.
func (r *repository) readModules(calls []fact.Module, known fact.Facts, catalog *pin.Catalog, o options) (fact.Facts, []pin.Failure) {
	needsNoReading := func(call fact.Module) bool { return !o.refresh && len(module.RecordedKeys(known, tool, call)) > 0 }
	if calls = slices.DeleteFunc(slices.Clone(calls), needsNoReading); len(calls) == 0 || catalog.Source == nil {
		return nil, nil
	}
	read, err := module.Run(r.Context(), module.Options{
		Tool: tool, Calls: calls, Facts: known, Source: catalog.Source,
		IsTrusted: func(key string) bool { return !o.refresh || fact.ParseKey(key).Topic == fact.SelectionTopic },
	})
	r.must(err)
	var failures []pin.Failure
	for _, a := range read.Answers {
		if a.Err != nil {
			failures = append(failures, pin.FailureOf(a, a.Err))
		}
	}
	return read.Facts, failures
}

func (r *repository) addWarnings(res *result) {
	p, w := res.plan, res.warnings
	w["CheckUpgrade"], _ = p.Checks.CheckUpgrade() // after a hold, the error is no news
	w["UnselectedCallers"], w["Contradictions"] = p.Checks.UnselectedCallers(), p.Checks.Contradictions()
	w["DivergedSources"] = p.DivergedSources()
	w["NotRecalled"], w["StillWithdrawn"] = p.NotRecalled(), p.StillWithdrawn()
	stillLocked, unused := p.Checks.ReviewExcluded(res.mirror, res.kept, res.written.manifest(), res.written.facts)
	w["ReviewExcluded"] = append(stillLocked, unused...)
	if r.head != nil && len(r.head.excluded) == 0 { // so each exclusion is new
		w["IdleExclusions"] = p.Checks.IdleExclusions(p.Excluded, r.head.facts)
	}
}

// rewriteLockFiles updates the stale .terraform.lock.hcl files. With a hand-written mirror, it updates all, as lock_files does.
func (r *repository) rewriteLockFiles(res *result) {
	for _, c := range res.plan.Consumers {
		var versions map[string]string
		switch {
		case c.IsUnit() && (res.plan.LockFiles.RewritesLock(c) || slices.Contains(res.stale, c)):
			versions = res.plan.LockFiles.UnitLock(c).Versions
		case c.Unit == nil && (slices.Contains(res.stale, c) || r.isHandWritten):
			versions = res.plan.Versions[c].LockVersions()
			for _, k := range res.kept {
				if k.Dir == c.Dir && c.Config.Locked[k.Source] != "" {
					versions[k.Source] = k.Version
				}
			}
		default:
			continue
		}
		dir := path.Dir(c.LockFile())
		d := res.written.directories[dir]
		d.lockFile = formatVersions(versions)
		res.written.directories[dir] = d
	}
}

// rewriteLists updates the lists of the rules, as sync does.
func (r *repository) rewriteLists(res *result) {
	for _, c := range res.plan.Consumers {
		if !c.Listed || c.HasKeepComment || !c.IsValid() {
			continue
		}
		lists := pin.Lists{IsRoot: c.IsRoot, Present: true}
		for source, version := range res.plan.Versions[c].LockVersions() {
			lists.Providers = append(lists.Providers, pin.Short(source, tool)+":"+version)
		}
		for _, call := range c.Config.Calls {
			if call.Found != nil {
				lists.Modules = append(lists.Modules, pin.Short(call.Found.Package, tool))
			}
		}
		slices.Sort(lists.Providers)
		lists.Modules = slices.Compact(slices.Sorted(slices.Values(lists.Modules)))
		res.written.lists[c.Label] = lists
	}
}

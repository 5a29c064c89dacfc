package pin_test

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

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

// killLock is lock for a run that is killed after it has written the lockfile, and before it has written the final mirror_json.
func (r *repository) killLock(flags string) {
	r.Helper()
	result, err := r.run(r.parseFlags(flags))
	r.must(err)
	interim, err := result.plan.Interim(r.Context(), result.mirror)
	r.must(err)
	if r.facts = result.written.facts; interim != nil {
		r.mirror = *interim
	}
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
	stale    []*pin.Target // whose lock files are rewritten
	written  tree
	failures []pin.Failure
	notTaken []pin.Hold
	warnings map[string][]string // by the name of the method that has returned them

	next *result // of the following run without flags; set by checkInvariant
}

// run follows syncer.Lock: it chooses, verifies, and chooses again until nothing new fails. It leaves the working tree as it is.
func (r *repository) run(o options) (*result, error) {
	in := r.gather(o)
	if err := o.upgrade.CheckPatterns(in.Targets); err != nil {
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

	var failures []pin.Failure
	for {
		if err := res.plan.LockFiles.CheckTemplateLocks(); err != nil {
			return nil, errors.Join(errCheckTemplateLocks, err)
		}
		failed := r.verify(res, catalog)
		if !catalog.GiveUpRecalled(res.plan, failed) {
			if failures = append(failures, failed...); !catalog.HoldBack(res.plan, res.written.facts, failed) {
				break
			}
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
	r.addWarnings(res)
	r.rewriteLockFiles(res)
	r.rewriteLists(res)
	return res, nil
}

// choose makes a plan, and derives its mirror.
func (r *repository) choose(in pin.Input, catalog *pin.Catalog, o options) (*result, error) {
	plan, err := pin.NewPlan(r.Context(), in, catalog)
	for err == nil && (catalog.GiveUpRecalled(plan, nil) || plan.Checks.CheckExcluded() != nil && catalog.HoldBack(plan, nil, nil)) {
		plan, err = pin.NewPlan(r.Context(), in, catalog)
	}
	if err != nil {
		return nil, err
	}
	res := &result{plan: plan, stale: plan.LockFiles.StaleLocks(), written: r.clone(), warnings: map[string][]string{}}
	if res.warnings["CheckStacks"], err = catalog.CheckStacks(plan); err != nil {
		return nil, errors.Join(errCheckStacks, err)
	}

	isPartial := !plan.HandWritten && slices.ContainsFunc(plan.Targets, plan.Versions.IsIncomplete)
	stateful := statefulDirectories(plan.Targets)
	if unrequired := plan.Retention.Unrequired(stateful); o.prune && !isPartial && len(plan.Absent) == 0 {
		res.stale = append(res.stale, plan.Retention.PrunedLocks(unrequired)...)
	} else {
		res.kept = plan.Retention.StateProviders(stateful, plan.Retention.Adopted(unrequired))
	}
	res.mirror = plan.Mirror(pin.MirrorOptions{Partial: isPartial, Retained: res.retainedItems(), Stateful: stateful})
	res.written.mirror, err = mirrorjson.Parse(res.mirror.File.Format())
	return res, err
}

// retainedItems returns the entries for states, and for the lock files of units.
func (res *result) retainedItems() []mirrorjson.Item {
	ofUnits := map[string][]string{}
	for _, t := range res.plan.Targets {
		if t.IsUnit() {
			for _, entry := range res.plan.LockFiles.UnitEntries(t) {
				ofUnits[entry] = append(ofUnits[entry], t.LockDir())
			}
		}
	}
	items := mirrorjson.Retained(ofUnits)
	for _, k := range res.kept {
		items = append(items, mirrorjson.Item{Entry: k.Entry(tool), WantedBy: []wantedby.Reason{wantedby.KeptFor(k.Dir)}})
	}
	items = mirrorjson.Join(items)
	slices.SortStableFunc(items, func(a, b mirrorjson.Item) int { return strings.Compare(a.Entry, b.Entry) })
	return items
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

// verify gives a result the facts that its mirror needs, and returns the providers that cannot be locked.
func (r *repository) verify(res *result, catalog *pin.Catalog) (failures []pin.Failure) {
	known, facts := maps.Clone(catalog.Facts), fact.Facts{}
	for key, version := range res.mirror.Selections {
		known.Set(key, fact.Selection{Version: version})
	}
	manifest := res.written.manifest()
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
	if slices.ContainsFunc(res.plan.Targets, res.plan.Versions.IsIncomplete) { // what could not be read may need any fact
		maps.Copy(known, facts)
		facts = known
	}
	res.written.facts = facts
	return failures
}

func (r *repository) addWarnings(res *result) {
	p, w := res.plan, res.warnings
	w["CheckUpgrade"], _ = p.Checks.CheckUpgrade() // after a hold, the error is no news
	w["UnselectedCallers"], w["Contradictions"] = p.Checks.UnselectedCallers(), p.Checks.Contradictions()
	w["DivergedSources"], w["UnclearRenames"] = p.DivergedSources(), p.UnclearRenames()
	w["NotRecalled"], w["StillWithdrawn"] = p.NotRecalled(), p.StillWithdrawn()
	stillLocked, unused := p.Checks.ReviewExcluded(res.mirror, res.kept, res.written.manifest(), res.written.facts)
	w["ReviewExcluded"] = append(stillLocked, unused...)
	if r.head != nil && len(r.head.excluded) == 0 { // so each exclusion is new
		w["IdleExclusions"] = p.Checks.IdleExclusions(p.Excluded, r.head.facts)
	}
}

// rewriteLockFiles updates the stale .terraform.lock.hcl files. With a hand-written mirror, it updates all, as lock_files does.
func (r *repository) rewriteLockFiles(res *result) {
	for _, t := range res.plan.Targets {
		var versions map[string]string
		switch {
		case t.IsUnit() && (res.plan.LockFiles.RewritesLock(t) || slices.Contains(res.stale, t)):
			versions = res.plan.LockFiles.UnitLock(t).Versions
		case t.Unit == nil && (slices.Contains(res.stale, t) || r.isHandWritten):
			versions = res.plan.Versions[t].LockVersions()
			for _, k := range res.kept {
				if k.Dir == t.Dir && t.Config.Locked[k.Source] != "" {
					versions[k.Source] = k.Version
				}
			}
		default:
			continue
		}
		dir := path.Dir(t.LockFile())
		d := res.written.directories[dir]
		d.lockFile = formatVersions(versions)
		res.written.directories[dir] = d
	}
}

// rewriteLists updates the lists of the rules, as sync does.
func (r *repository) rewriteLists(res *result) {
	for _, t := range res.plan.Targets {
		if !t.Listed || t.HasKeepComment || !t.IsValid() {
			continue
		}
		lists := pin.Lists{IsRoot: t.IsRoot, Present: true}
		for source, version := range res.plan.Versions[t].LockVersions() {
			lists.Providers = append(lists.Providers, pin.Short(source, tool)+":"+version)
		}
		for _, call := range t.Config.Calls {
			if call.Found != nil {
				lists.Modules = append(lists.Modules, pin.Short(call.Found.Package, tool))
			}
		}
		slices.Sort(lists.Providers)
		lists.Modules = slices.Compact(slices.Sorted(slices.Values(lists.Modules)))
		res.written.lists[t.Label] = lists
	}
}

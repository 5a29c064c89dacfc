package verifier_test

import (
	"errors"
	"os"
	"slices"
	"strings"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/client"
)

// verify gives a verifier the Job of the workspace.
func (w *workspace) verify(v *verifier.Verifier, options ...option) (*verifier.Report, error) {
	w.t.Helper()
	request := w.manifest
	request.Providers = slices.Clone(request.Providers)
	job := verifier.Job{
		Request: &request, Lockfile: w.lockfile(), Extension: w.extensionID(),
		Waiting: func(path string) { w.t.Fatalf("the run waits for %s", path) }, Progress: func(string, int64, int64) {},
		LockVersions: map[string]map[string]string{}, TrackedLocks: map[string]map[string]string{},
		StateEntries: map[string]map[string]string{}, Units: map[string]pin.UnitLock{},
	}
	job.Committed = func() (fact.Facts, error) {
		if job.Base != "" {
			return w.commits[job.Base], nil
		}
		return w.commits["HEAD"], nil
	}
	for _, change := range options {
		change(&job)
	}
	job.Source = w.source(&request)
	return v.Verify(w.ctx, job)
}

// try verifies, and makes the edits of the report. Without options, it locks.
func (w *workspace) try(options ...option) (*verifier.Report, error) {
	w.t.Helper()
	v := w.verifier
	if v == nil {
		v = &verifier.Verifier{}
		defer v.Close()
	}
	report, err := w.verify(v, options...)
	if err != nil {
		return nil, err
	}
	for _, edit := range report.Edits {
		if err := edit.Apply(); err != nil {
			return nil, err
		}
	}
	return report, nil
}

// run is try for a run that must not fail as a whole.
func (w *workspace) run(options ...option) *verifier.Report {
	w.t.Helper()
	report, err := w.try(options...)
	w.must(err)
	return report
}

// inOneCommand has all further runs share a Verifier, as the choices of one command do.
func (w *workspace) inOneCommand() {
	w.verifier = &verifier.Verifier{}
	w.t.Cleanup(w.verifier.Close)
}

func (w *workspace) source(request *fact.Request) *source.Set {
	set, err := source.New(source.Options{
		Request: request, Client: client.New(client.Options{Getenv: os.Getenv, RoundTripper: w.transport}), Getenv: os.Getenv,
		Config: func() *cliconfig.Config { return &cliconfig.Config{Hosts: w.hosts, Installation: w.methods} },
	})
	w.must(err)
	return set
}

// option changes the Job of a run.
type option func(*verifier.Job)

// The modes.

func write(j *verifier.Job) { j.Mode = verifier.Write }

func check(j *verifier.Job) { j.Mode = verifier.Check }

func checkAll(j *verifier.Job) { j.Mode = verifier.CheckFull }

func checkSince(revision string) option {
	return func(j *verifier.Job) { j.Mode, j.Base = verifier.Check, revision }
}

// What a command asks for.

func refresh(j *verifier.Job) { j.Refresh = true }

func trustingModules(j *verifier.Job) { j.TrustsRecordedModules = true }

func afterBuild(j *verifier.Job) { j.IsJustRecorded = true }

func withToolKey(j *verifier.Job) { withOtherToolKey(publisher)(j) }

func withOtherToolKey(key *registry.Key) option {
	return func(j *verifier.Job) { j.ToolKey = key.Armored() }
}

func (w *workspace) withDependencyLock(j *verifier.Job) { rewriting(w.dependencyLock())(j) }

func rewriting(paths ...string) option {
	return func(j *verifier.Job) { j.DependencyLocks = append(j.DependencyLocks, paths...) }
}

func withDataDir(dir string) option { return func(j *verifier.Job) { j.DataDir = dir } }

func reportingProgress(to func(what string, received, total int64)) option {
	return func(j *verifier.Job) { j.Progress = to }
}

func reportingSteps(to func(text string)) option { return func(j *verifier.Job) { j.Step = to } }

func waiting(to func(path string)) option { return func(j *verifier.Job) { j.Waiting = to } }

func withUnreadableCommit(j *verifier.Job) {
	j.Committed = func() (fact.Facts, error) { return nil, errors.New("unreadable commit") }
}

// What choosing has decided. A version is written "widget 1.4.0".

// upgrade and upgradeOf only tell the verifier of the flag. To give an entry another version, pass selecting.
func upgrade(j *verifier.Job) { j.Decisions.Upgrade.All = true }

func upgradeOf(source string) option {
	return func(j *verifier.Job) { j.Decisions.Upgrade.Sources = map[string]string{source: ""} }
}

func selecting(key, version string) option {
	return func(j *verifier.Job) { j.Selections = map[string]string{key: version} }
}

func planning(path string, versions ...string) option {
	return func(j *verifier.Job) { j.LockVersions[path] = bySource(versions) }
}

func tracking(path string, versions ...string) option {
	return func(j *verifier.Job) { j.TrackedLocks[path] = bySource(versions) }
}

func notTracking(path string) option {
	return func(j *verifier.Job) { j.UntrackedLocks = map[string]bool{path: true} }
}

func keepingForState(path string, versions ...string) option {
	return func(j *verifier.Job) { j.StateEntries[path] = bySource(versions) }
}

func usedWithoutEntry(version string) option {
	return func(j *verifier.Job) { j.UsedWithoutEntry = map[string]bool{qualified(version): true} }
}

// rewritingUnit takes the constraints that could be read, each written "widget ~> 1.0".
func (w *workspace) rewritingUnit(path string, versions []string, constraints ...string) option {
	unit := pin.UnitLock{Versions: bySource(versions), Constraints: map[provider.Address]provider.Constraint{}}
	for name, text := range bySource(constraints) {
		constraint, err := provider.ParseConstraint(text)
		w.must(err)
		unit.Constraints[w.address(name)] = constraint
	}
	return func(j *verifier.Job) { j.DependencyLocks, j.Units[path] = append(j.DependencyLocks, path), unit }
}

func (w *workspace) building(versions ...string) option {
	return func(j *verifier.Job) { j.Built = w.parseVersions(versions) }
}

// withKnownModules says what each remote module needs.
func withKnownModules(calls fact.ModuleCalls) option {
	return func(j *verifier.Job) {
		j.Remote = func(call config.RemoteCall) *config.Remote {
			return &config.Remote{Source: call.Source, ModuleCalls: calls}
		}
	}
}

func skippingOverrides(j *verifier.Job) { j.SkipsOverride = func(string) bool { return true } }

func followingPins(j *verifier.Job) { j.OnlyFollowsPins = true }

func pruning(j *verifier.Job) { j.Prune = true }

func partial(j *verifier.Job) { j.IsPartial = true }

func merging(theirs fact.Facts) option { return func(j *verifier.Job) { j.MergeEvidence = theirs } }

func havingFetched(modules fact.Facts) option {
	return func(j *verifier.Job) { j.FetchedModules = modules }
}

// afterFailureOf gives a run the decisions of the choice that follows a failed upgrade of a source.
func (w *workspace) afterFailureOf(kind pin.Kind, source string) option {
	w.t.Helper()
	tool, facts := w.manifest.Tool, w.facts()
	catalog := pin.NewCatalog(tool, facts)
	input := pin.Input{
		Manifest: &fact.Request{Tool: tool}, Now: pin.NewState(pin.Files{Tool: tool, Facts: facts}, nil),
		Upgrade: pin.Upgrade{Sources: map[string]string{source: ""}},
	}
	plan, err := pin.NewPlan(w.ctx, input, catalog)
	w.must(err)
	catalog.HoldBack(plan, nil, []pin.Failure{{Kind: kind, Source: source, Err: errors.New("failed")}})
	plan, err = pin.NewPlan(w.ctx, input, catalog)
	w.must(err)
	return func(j *verifier.Job) { j.Decisions = plan.Verifying }
}

// qualified adds the host and the namespace to a text that begins with a bare name, such as "widget 1.4.0".
func qualified(text string) string {
	if strings.Contains(text, "/") {
		return text
	}
	return host + "/acme/" + text
}

func bySource(texts []string) map[string]string {
	values := map[string]string{}
	for _, text := range texts {
		name, value, _ := strings.Cut(qualified(text), " ")
		values[name] = value
	}
	return values
}

func (w *workspace) address(name string) provider.Address {
	address, err := provider.ParseAddress(name, w.manifest.Tool)
	w.must(err)
	return address
}

func (w *workspace) parseVersions(texts []string) map[provider.Address]provider.Version {
	versions := map[provider.Address]provider.Version{}
	for name, text := range bySource(texts) {
		version, err := provider.ParseVersion(text)
		w.must(err)
		versions[w.address(name)] = version
	}
	return versions
}

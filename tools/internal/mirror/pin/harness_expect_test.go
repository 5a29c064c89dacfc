package pin_test

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// These methods compare the result of the last run. The order of the elements in a list does not matter.

// has compares what --tree shows for a directory, a unit or a label. A provider that only the state needs is written as
// "acme/widget 1.0.0 for its state".
func (r *repository) has(name, want string) {
	r.Helper()
	next := r.last.next
	trees := next.plan.Report.Trees(next.mirror)
	i := slices.IndexFunc(trees, func(tree resolution.Tree) bool { return tree.Root == name })
	if i < 0 {
		r.Fatalf("%s is not locked", name)
	}
	var got []string
	trees[i].Walk(func(n, _ *resolution.Node) {
		switch text := shortSource(n.Source) + " " + r.shortVersion(n.Version); {
		case n.Kind == resolution.LocalModule:
		case n.Rule == resolution.ForState:
			got = append(got, text+" for its state")
		default:
			got = append(got, text)
		}
	})
	r.expectSame(name+" has", got, elements(want))
}

// hasCall compares the version of one call of a registry module, such as "net", or "library.net" in a local module.
func (r *repository) hasCall(name, call, want string) {
	r.Helper()
	var got []string
	for c, uses := range r.last.plan.Versions {
		for _, use := range uses {
			if c.Name() == name && !use.Call.IsNested && strings.ReplaceAll(use.Call.Address, "module.", "") == call {
				got = append(got, use.Version)
			}
		}
	}
	r.expectSame("the call "+call+" of "+name+" has", got, []string{want})
}

// hasLockFile compares the versions in a directory's .terraform.lock.hcl.
func (r *repository) hasLockFile(name, want string) {
	r.Helper()
	r.expectSame("the lock file of "+name+" has", elements(r.directories[name].lockFile), elements(want))
}

// mirrors compares the versions and commits that have a line in mirror_json. One that nothing needs is written as
// "acme/widget 1.0.0 unused".
func (r *repository) mirrors(want string) {
	r.Helper()
	var got []string
	for _, p := range r.mirror.Packages {
		source, commit := module.CutCommit(p.Provider + p.Module)
		text := shortSource(source) + " " + r.shortVersion(cmp.Or(p.Version, commit, r.facts.Decision(fact.ModulePackageKey(source))))
		if r.last.mirror.WantedBy[p] == nil {
			text += " unused"
		}
		got = append(got, text)
	}
	r.expectSame("the mirror has", got, elements(want))
}

// selects compares the version of a hand-written entry.
func (r *repository) selects(requires, want string) {
	r.Helper()
	if got := parseRequirement(requires).Selected(r.facts); got != want {
		r.Errorf("the entry %q selects %q, want %q", requires, got, want)
	}
}

// notTaken compares the upgrades that were held back, and what a promotion has left. Each is written as "DIRECTORY: SOURCE VERSION",
// with "entry" in the place of the directory for a hand-written entry.
func (r *repository) notTaken(want ...string) {
	r.Helper()
	var got []string
	for _, h := range r.last.notTaken {
		got = append(got, words(cmp.Or(h.Dir, "entry")+":", shortSource(h.Source), r.shortVersion(h.Version)))
	}
	r.expectSame("not taken:", got, want)
}

// warnedBy compares the names of the methods that have returned warnings; see addWarnings.
func (r *repository) warnedBy(want ...string) {
	r.Helper()
	var got []string
	for method, warnings := range r.last.warnings {
		if len(warnings) > 0 {
			got = append(got, method)
		}
	}
	r.expectSame("there are warnings from", got, want)
}

// reports compares the changes that the run has made. Each is written as "DIRECTORY: ACTION SOURCE OLD NEW (CAUSE)", without the parts
// that it lacks.
func (r *repository) reports(want ...string) {
	r.Helper()
	report := r.last.plan.Report
	changes := report.WithoutRepairs(r.last.compare(report.WorkingTree(nil)), r.last.mirror, r.last.written.facts)
	r.expectSame("the run reports", r.describe(changes), want)
}

// disputes compares the versions that differ between the sides of a merge. Each is written as "DIRECTORY: SOURCE OURS THEIRS LOCKED".
func (r *repository) disputes(want ...string) {
	r.Helper()
	var got []string
	for _, d := range r.last.plan.Report.Disputed(r.last.mirror, r.last.written.facts) {
		versions := words(r.shortVersion(d.Ours), r.shortVersion(d.Theirs), r.shortVersion(d.Locked))
		got = append(got, words(d.Root+":", shortSource(d.Source), versions))
	}
	r.expectSame("the sides differ in", got, want)
}

// checkReports is reports for a check of the written files that has HEAD as its base.
func (r *repository) checkReports(want ...string) {
	r.Helper()
	next := r.last.next
	base := next.plan.Report.Revision(r.head.state(nil, r.book))
	r.expectSame("the check reports", r.describe(next.compare(base)), want)
}

func (res *result) compare(from pin.Baseline) []resolution.Change {
	return resolution.Diff(res.plan.Report.Resolutions(from, res.mirror, res.written.facts))
}

func (r *repository) describe(changes []resolution.Change) (lines []string) {
	for _, c := range changes {
		line := words(pin.LockDirOf(c.Root)+":", string(c.Action), shortSource(c.Source), r.shortVersion(c.Old), r.shortVersion(c.New))
		if c.Cause != "" {
			line += " (" + c.Cause + ")"
		}
		lines = append(lines, line)
	}
	return lines
}

// words joins the parts that are not empty.
func words(parts ...string) string {
	return strings.Join(strings.Fields(strings.Join(parts, " ")), " ")
}

// shortVersion returns the name of a commit, or a version as it is.
func (u upstream) shortVersion(version string) string {
	return cmp.Or(u.commits[version].name, version)
}

func (r *repository) expectSame(what string, got, want []string) {
	r.Helper()
	got, want = slices.Compact(slices.Sorted(slices.Values(got))), slices.Sorted(slices.Values(want))
	if !slices.Equal(got, want) {
		r.Errorf("%s %q, want %q\nproviders.json: %s%s", what, got, want, r.mirror.Format(), r.records())
	}
}

// checkInvariant reads the files that a run has written. The records must give each consumer the versions that the run has chosen, a check
// must pass, and a second run must change nothing.
func (r *repository) checkInvariant(first *result) {
	r.Helper()
	second, err := r.run(options{})
	if err != nil {
		r.Fatalf("a second run stops: %v", err)
	}
	first.next = second
	if outdated := second.plan.OutdatedRecords(second.mirror.Book); len(outdated) > 0 && !r.isHandWritten {
		r.Errorf("the check fails for %q%s", outdated, r.records())
	}
	for i, c := range first.plan.Consumers {
		chosen, again := first.plan.Versions[c], second.plan.Versions[second.plan.Consumers[i]]
		r.expectSame("in a second run, "+c.Name()+" has", packagesOf(second.plan.Consumers[i], again), packagesOf(c, chosen))
		for _, use := range chosen {
			if use.Version == "" || first.plan.HandWritten {
				continue
			}
			if old := again.Find(use.Source, use.Call.Site).Old; old != use.Version {
				r.Errorf("State gives %s %s %q, want %q%s", c.Name(), use.Source, old, use.Version, r.records())
			}
			if found := r.lookUp(c, use); len(found) != 1 || found[0].Version != use.Version || !found[0].IsCurrent() {
				r.Errorf("a run in %s finds %v, want %s %s%s", c.Name(), found, use.Source, use.Version, r.records())
			}
		}
	}

	was, is := first.written, second.written
	if !sameMirror(was.mirror, is.mirror) || !tfversions.File(was.book).Equal(tfversions.File(is.book)) {
		r.Errorf("a second run changes:\n%s%s\nto:\n%s%s", was.mirror.Format(), was.records(), is.mirror.Format(), is.records())
	}
	if !sameFacts(was.facts, is.facts) || !maps.Equal(was.directories, is.directories) || !maps.EqualFunc(was.lists, is.lists, sameLists) {
		r.Errorf("a second run changes the facts, a lock file or a list:\nbefore: %s %v %v\nafter:  %s %v %v",
			was.facts, was.directories, was.lists, is.facts, is.directories, is.lists)
	}
}

// packagesOf returns the versions of a consumer's uses, and the packages of its calls, whose names have any further commit.
func packagesOf(c *pin.Consumer, uses pin.Uses) (all []string) {
	for _, use := range uses {
		all = append(all, use.Source+" "+use.Call.Site+" "+use.Version)
	}
	for _, call := range c.Config.Calls {
		all = append(all, cmp.Or(call.Found, &config.Remote{}).Package)
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// lookUp returns the blocks that a run finds for a use, as with_mirror and the targets do without a State.
func (r *repository) lookUp(c *pin.Consumer, use pin.Use) tfversions.Blocks {
	record := r.book[c.LockDir()]
	blocks := record.All()
	if c.IsUnit() {
		blocks = record.OfUnit(use.Source, use.Allows)
	} else if c.IsRoot {
		blocks = record.OfTarget(tfversions.TargetName(c.Dir, c.Label), use.Source)
	}
	return blocks.Find(use.Source, use.Call.Site, use.Allows)
}

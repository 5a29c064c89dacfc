package main

import (
	"encoding/json"
	"fmt"
	"path"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// These tests read the report of a lock that resolves a merge.

type mergeReport struct {
	Diff  []resolution.Change
	Merge []resolution.Disputed
}

func (w *team) lockMerge(args ...string) (report mergeReport) {
	w.Helper()
	w.must(json.Unmarshal([]byte(w.lock(0, append(args, "--json")...)), &report))
	return report
}

// disputes returns lines of the directory, the source's last element, our version, theirs, and the locked one.
func (r mergeReport) disputes() (lines []string) {
	for _, d := range r.Merge {
		lines = append(lines, fmt.Sprint(d.Root, " ", path.Base(strings.TrimSuffix(d.Source, "/aws")), " ", d.Ours, " ", d.Theirs, " ", d.Locked))
	}
	return lines
}

func (r mergeReport) changesOf(dir string) (changes []resolution.Change) {
	for _, c := range r.Diff {
		if c.Root == dir {
			changes = append(changes, c)
		}
	}
	return changes
}

// newThreeStageTeam has widget and net at 1.0.0 in dev, prod and qa.
func newThreeStageTeam(t *testing.T) *team {
	w := newPatternTeam(t)
	w.publishWidgetAndNet("1.0.0")
	for _, dir := range []string{"dev", "prod", "qa"} {
		w.root(dir, "widget", "~> 1.0", "net", "~> 1.0")
	}
	w.lockAndCommit()
	return w
}

func TestMergeNamesTheVersionsThatDiffer(t *testing.T) {
	t.Parallel()
	for _, side := range []string{"--ours", "--theirs"} {
		t.Run(side, func(t *testing.T) {
			w := newThreeStageTeam(t)
			w.diverge(func() {
				w.publishWidgetAndNet("1.1.0")
				w.lock(0, "--upgrade", "--root=//dev", "--root=//qa")
			}, func() {
				w.publishWidgetAndNet("1.2.0")
				w.root("new", "widget", "~> 1.0")
				w.lock(0, "--upgrade", "--root=//dev", "--root=//new")
			})
			w.conflict("merge", "main")
			w.take(side, bazelLock)
			w.expectMentions(w.lock(0, "--dry-run"), map[string]int{"(ours: 1.2.0, theirs: 1.1.0)": 2, "(ours: ": 2})
			report := w.lockMerge()
			w.expectSame("versions that differ", []string{
				"dev net 1.2.0 1.1.0 1.2.0", "dev widget 1.2.0 1.1.0 1.2.0", "qa net 1.0.0 1.1.0 1.1.0", "qa widget 1.0.0 1.1.0 1.1.0",
			}, report.disputes())
			w.expectSame("changes of dev", 0, len(report.changesOf("dev")))
			w.commit()
			w.expectSame("versions that differ after the commit", 0, len(w.lockMerge().Merge))
		})
	}
}

func TestMergeIsSilentWhereOnlyOneSideHasChanged(t *testing.T) {
	w := newThreeStageTeam(t)
	w.diverge(func() {
		w.publishWidgetAndNet("1.1.0")
		w.lock(0, "--upgrade", "--root=//qa")
	}, func() {
		w.publishWidgetAndNet("1.2.0")
		w.lock(0, "--upgrade", "--root=//dev")
	})
	w.conflict("merge", "main")
	w.take("--ours", bazelLock)
	w.expectMentions(w.lock(0, "--dry-run"), map[string]int{"ours": 0, "sides": 0})
	w.git("checkout", "HEAD", "--", "qa") // this loses their upgrade
	w.expectMentions(w.lock(0), map[string]int{"1.0.0 is locked (ours: 1.0.0, theirs: 1.1.0)": 2, "(ours: ": 2})
}

// The two files come from different sides, so the run writes an entry for a version that does not change.
func TestMergeOmitsTheEntriesThatItWrites(t *testing.T) {
	w := newThreeStageTeam(t)
	w.diverge(func() {
		w.publishWidgetAndNet("1.1.0")
		w.lock(0, "--upgrade="+sourceNamed("widget"), "--root=//qa")
	}, func() {
		w.publishWidgetAndNet("1.2.0")
		w.lock(0, "--upgrade", "--root=//dev")
	})
	w.conflict("merge", "main")
	w.take("--ours", bazelLock)
	w.take("--theirs", "providers.json")
	w.expectMentions(w.lock(0), map[string]int{"widget 1.2.0": 0, "wrote MODULE.bazel.lock": 1})
}

func TestMergeNamesTheCommitsThatDiffer(t *testing.T) {
	w := newBranchTeam(t, "dev", "qa")
	w.diverge(func() { w.upgradeTo("older", "dev", "qa") }, func() { w.upgradeTo("newer", "dev") })
	w.conflict("merge", "main")
	w.take("--ours", bazelLock)
	var got []string
	for _, d := range w.lockMerge().Merge {
		got = append(got, strings.Join([]string{d.Root, w.names[d.Ours], w.names[d.Theirs], w.names[d.Locked]}, " "))
	}
	w.expectSame("commits that differ", []string{"dev newer older newer", "qa old older older"}, got)
}

func TestRevertOfAPromotionReportsNoChangeOfDev(t *testing.T) {
	t.Parallel()
	revert := func(w *team, upgrade func(version string, flags ...string), scope []string) {
		upgrade("1.1.0", "--root=//dev")
		w.commit()
		w.lockAndCommit("--upgrade", "--root=//prod", "--root=//qa", "--like=//dev")
		upgrade("1.2.0", scope...)
		w.commit()
		_, _ = w.tryGit("revert", "--no-commit", "HEAD~") // may conflict
		w.take("--ours", bazelLock)
		w.expectSame("changes of dev", []resolution.Change(nil), w.lockMerge().changesOf("dev"))
	}
	for name, scope := range map[string][]string{"dev": {"--root=//dev"}, "dev and qa": {"--root=//dev", "--root=//qa"}, "all": nil} {
		t.Run("versions of "+name, func(t *testing.T) {
			w := newThreeStageTeam(t)
			revert(w, func(version string, flags ...string) {
				w.publishWidgetAndNet(version)
				w.lock(0, append(flags, "--upgrade")...)
			}, scope)
			w.expect("dev", "net:1.2.0 widget:1.2.0")
		})
		t.Run("commits of "+name, func(t *testing.T) {
			w := newBranchTeam(t, "dev", "qa")
			revert(w.team, func(name string, flags ...string) {
				w.advance(name)
				w.lock(0, append(flags, "--upgrade="+w.source)...)
			}, scope)
			w.expectSame("commit of dev", "1.2.0", w.inRuns("dev"))
		})
	}
}

func TestMergedExclusionIsNotIdle(t *testing.T) {
	t.Parallel()
	const idle = "changes nothing"
	upgrade := func(w *team, version string) {
		w.publish("widget", version)
		w.lockAndCommit("--upgrade")
	}
	exclude := func(w *team, versions ...string) {
		w.excluded = nil
		for _, version := range versions {
			w.excluded = append(w.excluded, sourceNamed("widget")+":"+version)
		}
		w.write("MODULE.bazel", `tf.download(exclude_versions = ["`+strings.Join(w.excluded, `", "`)+`"])`)
	}
	t.Run("only the other side has had the release", func(t *testing.T) {
		w := newThreeStageTeam(t)
		w.diverge(func() {
			upgrade(w, "1.1.0")
			exclude(w, "1.1.0")
			w.lock(0)
		}, func() { w.write("notes.txt", "") })
		w.git("merge", "--no-commit", "main")
		w.expectMentions(w.lock(0)+w.gate(0), map[string]int{idle: 0})
		exclude(w, "1.1.0", "1.1.9")
		w.expectMentions(w.lock(0), map[string]int{idle: 1})
	})
	t.Run("main has upgraded past the release", func(t *testing.T) {
		w := newThreeStageTeam(t)
		upgrade(w, "1.1.0")
		w.diverge(func() { upgrade(w, "1.2.0") }, func() {
			exclude(w, "1.1.0")
			w.lock(0)
		})
		w.conflict("merge", "main")
		w.take("--ours", bazelLock)
		w.lockAndCommit()
		w.expectMentions(w.lock(0, "--check", fromMain), map[string]int{idle: 0})
	})
}

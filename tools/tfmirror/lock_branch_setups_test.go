package main

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// These tests take directories with their own commits of a branch through sparse checkouts, stacks, lists, kills and merges.

// upgradeTo adds a commit to the branch, and upgrades some directories to it.
func (w *branchTeam) upgradeTo(name string, dirs ...string) {
	w.Helper()
	w.advance(name)
	flags := []string{"--upgrade=" + w.source}
	for _, dir := range dirs {
		flags = append(flags, "--root=//"+dir)
	}
	w.lock(0, flags...)
}

// inRuns returns the names of the commits that with_mirror finds for some directories, once the extension has run.
func (w *branchTeam) inRuns(dirs ...string) string {
	w.record(*w.evaluate(), "module", "--archives", w.TempDir())
	var names []string
	for _, dir := range dirs {
		names = append(names, w.names[w.commitInRun(w.source, dir)])
	}
	return strings.Join(names, " ")
}

func TestSparseCheckoutKeepsTheCommitsOfAbsentDirectories(t *testing.T) {
	testtools.Long(t)
	w := newBranchTeam(t, "dev", "qa")
	w.upgradeTo("tested", "qa")
	w.commit()
	inCheckoutOf := func(dir string, change func()) {
		w.git("sparse-checkout", "set", dir)
		change()
		w.commit()
		w.git("sparse-checkout", "disable")
		w.lock(0, "--check", "--base="+w.git("rev-parse", "HEAD^"), "--forbid-downgrade")
	}

	// No directory in the checkout has the shared commit, but prod still needs it.
	inCheckoutOf("dev", func() {
		w.upgradeTo("tried", "dev")
		w.lock(0, "--prune")
	})
	w.expectSame("dev, qa and prod", "tried tested old", w.inRuns("dev", "qa", "prod"))

	// Nothing has the shared commit, but only a full checkout can tell.
	inCheckoutOf("prod", func() { w.upgradeTo("hotfix", "prod") })
	w.expectSame("dev, qa and prod", "tried tested hotfix", w.inRuns("dev", "qa", "prod"))
	w.lock(0)
	w.expectCommits("dev:tried prod:hotfix qa:tested")
}

func TestUpgradeOfASparseCheckoutLeavesPinsOfAbsentDirectories(t *testing.T) {
	testtools.Long(t)
	w := newBranchTeam(t, "dev", "qa")
	w.upgradeTo("tested", "dev", "qa")
	w.commit()
	w.git("sparse-checkout", "set", "dev", "prod")
	w.upgradeTo("tip")
	w.git("sparse-checkout", "disable")
	w.expectCommits("dev:tip prod:tip qa:tested")
}

func TestStackUnitsHaveTheirOwnCommits(t *testing.T) {
	t.Parallel()
	for name, template := range map[string]string{"source": sourceAt("main"), "local module": "${get_repo_root()}/modules/net"} {
		t.Run(name, func(t *testing.T) {
			if name != "source" {
				testtools.Long(t)
			}
			w := newBranchTeam(t)
			w.remove("prod")
			w.write("modules/net/main.tf", "locals {}\n")
			if name != "source" {
				w.write("modules/net/main.tf", moduletest.Call("shared", w.source, ""))
			}
			w.write("units/net/terragrunt.hcl", deploys(template))
			for _, file := range []string{devStack, prodStack} {
				w.write(file, stackBlock("unit", "net", "units/net"))
			}
			w.lock(0)
			w.commit()
			w.upgradeTo("tried", "live/dev/...")
			w.gate(0)
			w.commit()
			w.advance("untried")
			w.expectSame("dev and prod", "tried old", w.inRuns(devUnit, prodUnit))

			for _, dirs := range [][]string{{"live/dev", "units"}, {"live/prod", "units"}, {"live"}} {
				w.git(append([]string{"sparse-checkout", "set", "modules"}, dirs...)...)
				w.lock(0)
				w.expectSame("changes in a checkout of "+dirs[0], "", w.git("diff"))
			}
			w.git("sparse-checkout", "disable")
			w.lock(0)
			w.expectSame("changes", "", w.git("diff"))

			w.move("live/dev", "live/test")
			w.expectNoLock()
			const testUnit = "live/test/.terragrunt-stack/net"
			w.expectSame("test and prod", "tried old", w.inRuns(testUnit, prodUnit))

			w.lock(0, "--upgrade", "--root=//live/prod/...", "--like=//live/test/...")
			w.gate(0)
			w.expectSame("test and prod", "tried tried", w.inRuns(testUnit, prodUnit))
		})
	}
}

// Without mirror_json, no file could hold a pin.
func TestHandWrittenListHasOneCommitOfABranch(t *testing.T) {
	w := newBranchTeam(t, "dev")
	w.upgradeTo("tried", "dev")
	for _, name := range []string{"providers.json", "dev/" + tfversions.FileName, "prod/" + tfversions.FileName} {
		w.remove(name)
	}
	w.handWritten = []string{}
	w.commit()
	lock := func(code int, flags ...string) {
		request := w.evaluate()
		request.Modules = []fact.Module{{Source: w.source}}
		w.helper(code, request, w.lockCommand(flags...)...)
	}
	w.advance("tip")
	lock(0)
	w.expectSame("commit", "old", w.names[w.locked().Commit])
	w.expectMentions(w.read(bazelLock), map[string]int{"locked_commit": 0})
	lock(codeInput, "--upgrade="+w.source, "--root=//dev")
	lock(0, "--upgrade="+w.source)
	w.expectSame("commit", "tip", w.names[w.locked().Commit])
}

// An entry in MODULE.bazel may serve a caller that locking cannot see, so no pinned commit replaces the shared one.
func TestHandWrittenEntryKeepsTheSharedCommit(t *testing.T) {
	w := newBranchTeam(t, "dev")
	lock := func(flags ...string) {
		request := w.evaluate()
		request.Modules = append(request.Modules, fact.Module{Source: w.source})
		w.helper(0, request, w.lockCommand(flags...)...)
	}
	tried := w.advance("tried")
	lock("--upgrade="+w.source, "--root=//dev", "--root=//prod")
	lock("--check", "--base=HEAD", "--forbid-downgrade")
	w.expectSame("shared commit", "old", w.names[w.locked().Commit])
	w.expectSame("commits", []string{tried, tried}, []string{w.commitInRun(w.source, "dev"), w.commitInRun(w.source, "prod")})
}

// Bazel fetches only what remote_modules names, so a directory must not get a commit that its list cannot follow.
func TestKeptListKeepsItsCommit(t *testing.T) {
	w := newBranchTeam(t, "dev")
	w.write("BUILD.bazel", "")
	w.sync(0)
	w.replace("dev/BUILD.bazel", "\ntf_root_module(", "\n# keep\ntf_root_module(")
	w.commit()
	pinned := module.AtCommit(w.source, w.advance("tried"))
	w.lock(codeInput, "--upgrade="+w.source, "--root=//dev")
	w.expectSame("changes", "", w.git("diff"))

	w.replace("dev/BUILD.bazel", "# keep\n", "")
	w.lock(0, "--upgrade="+w.source, "--root=//dev")
	w.expectMentions(w.read("dev/BUILD.bazel"), map[string]int{pinned: 2})
}

func TestListFollowsARestoredCommit(t *testing.T) {
	w := newBranchTeam(t, "dev")
	w.write("BUILD.bazel", "")
	w.sync(0)
	w.commit()
	tried := w.advance("tried")
	w.lock(0, "--upgrade="+w.source, "--root=//dev")
	w.commit()
	w.git("checkout", "HEAD~1", "--", "dev/"+tfversions.FileName)
	w.lock(codeDifference, "--check")
	advice := []string{"--upgrade=" + w.source + ":" + tried, "--root=//dev:dev", "--root=//dev:tf"}
	w.expectMentions(w.lock(0), map[string]int{advice[0]: 1})
	w.expectMentions(w.read("dev/BUILD.bazel"), map[string]int{tried: 0})
	w.settled()
	w.lock(0, advice...)
	w.expectMentions(w.read("dev/BUILD.bazel"), map[string]int{tried: 2})
}

// prod is the last directory with its commit. It must never get that of qa.
func TestKillWhileACommitIsReplaced(t *testing.T) {
	testtools.Long(t)
	w := &branchTeam{gitTeam: &gitTeam{team: newSerialTeam(t), source: sourceAt("main")}, names: map[string]string{}}
	for _, variable := range w.reg.Env() { // afterWrite needs the helper in this process, so Git inherits them from here
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
	w.repository = w.reg.Host("github.com").Repository("acme/shared")
	w.archives = map[string]string{}
	w.write("BUILD.bazel", patternRule)
	w.advance("old")
	w.callRef("qa", "main")
	w.callRef("prod", "main")
	w.lock(0)
	w.upgradeTo("tested", "qa")
	w.commit()
	w.advance("hotfix")

	var killed []map[string]string
	w.afterWrite = func() { killed = append(killed, w.stored()) }
	w.lock(0, "--upgrade="+w.source, "--root=//prod")
	w.afterWrite = nil
	w.advance("later")
	if killed = slices.CompactFunc(killed, maps.Equal); len(killed) < 2 {
		t.Fatalf("%d states between the writes", len(killed))
	}
	for _, files := range killed[:len(killed)-1] {
		w.restore(files)
		inFile, inRun := w.names[w.commitInFile("prod", w.source)], w.inRuns("prod")
		if inFile != "old" && inFile != "hotfix" || inRun != inFile && inRun != "" { // a run fails if the mirror lacks its commit
			t.Errorf("prod has %q, and runs %q", inFile, inRun)
		}
		w.expectSame("qa before the next lock", "tested", w.inRuns("qa"))
		w.lock(0)
		w.expectCommits("prod:" + inFile + " qa:tested")
	}
}

// One side removes dev's call, which marks its block as removed. The other has applied a new call at that commit.
func TestMergeKeepsThePinOfACallThatOneSideAdds(t *testing.T) {
	testtools.Long(t)
	w := newBranchTeam(t, "dev")
	w.upgradeTo("tried", "dev")
	w.commit()
	w.diverge(func() {
		w.write("dev/main.tf", localBackend)
		w.lock(0)
	}, func() {
		w.write("dev/other.tf", moduletest.Call("other", w.source, ""))
		w.lock(0)
	})
	w.advance("untried")
	w.git("merge", "main")
	w.lock(0)
	w.commit()
	w.lock(0, "--check", fromMain, "--forbid-downgrade")
	w.expectSame("dev and prod", "tried old", w.inRuns("dev", "prod"))
}

// The merge has removed dev's block, and the user then restores the call. The other side has not added that call.
func TestReturnToABranchAfterAMergeGetsTheTip(t *testing.T) {
	testtools.Long(t)
	w := newBranchTeam(t, "dev")
	w.diverge(func() {
		w.write("dev/main.tf", localBackend)
		w.lock(0)
	}, func() { w.write("README.md", "other") })
	w.advance("new")
	w.git("merge", "main")
	w.write("dev/untracked.tf", moduletest.Call("again", w.source, ""))
	w.lock(0)
	w.expectSame("dev and prod", "new old", w.inRuns("dev", "prod"))
}

package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

var (
	promoteWithEdits = []string{"--upgrade", "--root=//prod/...", "--like=//dev/...", "--edit"}
	upgradeDevEdits  = []string{"--upgrade", "--root=//dev/...", "--edit"}
)

// newEditTeam has widget and net in 1.0.0, 1.1.0 and 2.0.0.
func newEditTeam(t *testing.T) *team {
	w := newPatternTeam(t)
	w.publish("widget", "1.1.0")
	for _, version := range []string{"1.0.0", "1.1.0", "2.0.0"} {
		w.publish("net", version)
	}
	return w
}

// newTagTeam also has a repository with some tags after v1.0.0, each on a new commit of main.
func newTagTeam(t *testing.T, tags ...string) *gitTeam {
	w := newGitTeam(t)
	for i, tag := range tags {
		w.repository.Tag(tag, w.push(fmt.Sprint("c", i)))
	}
	return w
}

// files returns all that are outside .git.
func (w *team) files() map[string]string {
	all := map[string]string{}
	for _, name := range fsutil.ListFiles(w.dir) {
		name = fsutil.Relative(w.dir, fsutil.Absolute(w.dir, name))
		all[name] = w.read(name)
	}
	return all
}

// edit runs a command, and compares its edits with lines such as "prod/main.tf:3 1.0.0 > 1.1.0". No other code may change.
func (w *team) edit(code int, args []string, want ...string) (report locktarget.LockJSON) {
	w.Helper()
	before := w.files()
	w.must(json.Unmarshal([]byte(w.lock(code, append(slices.Clip(args), "--json")...)), &report))
	var got []string
	for _, e := range report.Edits {
		got = append(got, fmt.Sprintf("%s:%d %s > %s", e.File, e.Line, e.Old, e.New))
		delete(before, e.File)
	}
	if !slices.Equal(want, got) {
		w.Fatalf("edits %q, want %q\n%+v", got, want, report.HeldBack)
	}
	for name, text := range before {
		if info, _ := os.Lstat(w.path(name)); slices.Contains([]string{".tf", ".hcl"}, path.Ext(name)) && info.Mode().IsRegular() {
			w.expectSame(name, text, w.read(name))
		}
	}
	w.lock(0, "--check", "--base=HEAD")
	return report
}

// expectFaithfulDryRun requires that a dry run writes nothing, and has the report and the exit code of the real run, which it then undoes.
func (w *team) expectFaithfulDryRun(code int, args []string) {
	w.Helper()
	before := w.files()
	preview := w.lock(code, slices.Concat(args, []string{"--json", "--dry-run"})...)
	w.expectSame("the files after a dry run", before, w.files())
	w.expectSame("the report of the real run", preview, w.lock(code, slices.Concat(args, []string{"--json"})...))
	for name, text := range before {
		w.write(name, text)
	}
}

// expectLeft compares what is not taken with lines such as "net 2.0.0 [dev] [dev/main.tf:3]".
func (w *team) expectLeft(report locktarget.LockJSON, want ...string) {
	w.Helper()
	var got []string
	for _, h := range report.HeldBack {
		got = append(got, fmt.Sprintf("%s %s %s %s", path.Base(strings.TrimSuffix(h.Source, "/aws")), h.Version, h.Dirs, h.Places))
	}
	slices.Sort(got)
	if !slices.Equal(want, got) {
		w.Fatalf("not taken: %q, want %q\n%+v", got, want, report.HeldBack)
	}
}

func TestEditPromotesConstraints(t *testing.T) {
	w := newEditTeam(t)
	for dir, pair := range map[string][2]string{
		"exact":   {">= 1.0", "= 1.0.0"},
		"range":   {"~> 2.0", "~> 1.0, != 1.1.0"},
		"allowed": {"2.0.0", ">= 1.0"},
		"banned":  {"2.0.0", ">= 1.0, != 2.0.0"},
		"newer":   {"1.0.0", "1.1.0"},
	} {
		w.root("dev/"+dir, "widget", pair[0], "net", pair[0])
		w.root("prod/"+dir, "widget", pair[1], "net", pair[1])
	}
	w.root("behind", "widget", "1.0.0")
	w.lock(0)
	w.lock(0, "--upgrade", "--root=//dev/...")
	w.commit()

	const command = "bazel run //:providers_lock -- --upgrade --root=//prod/... --like=//dev/... --edit"
	w.expectMentions(w.lock(0, promoteWithEdits[:3]...), map[string]int{command: 1})
	report := w.edit(0, promoteWithEdits,
		"prod/exact/main.tf:3 = 1.0.0 > = 2.0.0", "prod/exact/main.tf:8 = 1.0.0 > = 2.0.0",
		"prod/range/main.tf:3 ~> 1.0, != 1.1.0 > ~> 2.0, != 1.1.0", "prod/range/main.tf:8 ~> 1.0, != 1.1.0 > ~> 2.0, != 1.1.0")
	w.expectLeft(report, "net 1.0.0 [prod/newer] []", "net 2.0.0 [prod/banned] [prod/banned/main.tf:8]",
		"widget 1.0.0 [prod/newer] []", "widget 2.0.0 [prod/banned] [prod/banned/main.tf:3]")
	w.expect("prod/exact", "net:2.0.0 widget:2.0.0")
	w.expect("prod/range", "net:2.0.0 widget:2.0.0")
	w.expect("behind", "widget:1.0.0")
	w.edit(0, promoteWithEdits)
	w.expectMentions(w.lock(0, promoteWithEdits[:3]...), map[string]int{command: 0})
}

func TestEditUpgradesExactVersions(t *testing.T) {
	w := newEditTeam(t)
	for _, version := range []string{"0.1.0", "0.1.1", "0.1.2", "0.1.3-rc1", "0.2.0"} {
		w.publish("gadget", version)
	}
	w.excluded = []string{sourceNamed("gadget") + ":0.1.2"}
	w.root("dev/a", "widget", "1.0.0", "gadget", "0.1.0", "net", "v1.0.0")
	w.root("dev/range", "widget", "~> 1.0.0")
	w.root("prod", "widget", "1.0.0", "net", "1.0.0")
	w.lockAndCommit()

	before := w.files()
	out := w.lock(0, append(upgradeDevEdits, "--dry-run")...)
	w.expectMentions(out, map[string]int{"--- a/dev/a/main.tf\n+++ b/dev/a/main.tf\n": 1, "@@ -9 +9 @@": 1, `"v1.1.0"` + "\n": 2})
	w.expectSame("files after a dry run", before, w.files())

	summary := w.TempDir() + "/summary"
	report := w.edit(0, append(upgradeDevEdits, "--summary="+summary),
		"dev/a/main.tf:3 1.0.0 > 1.1.0", "dev/a/main.tf:4 0.1.0 > 0.1.1", "dev/a/main.tf:9 v1.0.0 > v1.1.0")
	w.expectLeft(report,
		"gadget 0.2.0 [dev/a] [dev/a/main.tf:4]", "net 2.0.0 [dev/a] [dev/a/main.tf:9]", "widget 2.0.0 [dev/a] [dev/a/main.tf:3]")
	w.expectMentions(fsutil.Load(summary), map[string]int{"dev/a/main.tf:": 3})
	w.expect("prod", "net:1.0.0 widget:1.0.0")

	named := []string{"--upgrade=net:2.0.0", "--root=//prod"}
	w.expectMentions(w.lock(codeInput, named...), map[string]int{"--upgrade=net:2.0.0 --root=//prod --edit": 1})
	w.edit(0, append(named, "--edit", "--dry-run"), "prod/main.tf:8 1.0.0 > 2.0.0")
	w.edit(0, append(named, "--edit"), "prod/main.tf:8 1.0.0 > 2.0.0")
	w.edit(0, []string{"--upgrade=widget:1.0.0", "--root=//dev/a", "--edit"}, "dev/a/main.tf:3 1.1.0 > 1.0.0")
	w.edit(codeNetwork, []string{"--upgrade=widget:9.0.0", "--root=//dev/a", "--edit"})

	for _, flag := range []string{"--check", "--tree", "--table", "--outdated", "--sbom", "--why=net", "--prune"} {
		w.lock(codeInput, "--edit", flag)
	}
	w.lock(codeInput, "--edit", "--upgrade", "--check")
}

func TestEditLeavesWhatOthersRead(t *testing.T) {
	w := newEditTeam(t)
	w.publish("outernet", "1.0.0", needs("net", "1.0.0"))
	w.write("library/main.tf", needs("widget", "1.0.0"))
	w.write("own/main.tf", needs("net", "1.0.0"))
	w.write("dev/main.tf", callLibrary+moduletest.Call("own", "../own", "")+moduletest.Call("outer", sourceNamed("outernet"), "")+localBackend)
	w.write("prod/main.tf", callLibrary+localBackend)
	w.write("prod/net.tf", moduletest.Call("net", sourceNamed("net"), "1.0.0"))
	w.must(os.Symlink("../prod/net.tf", w.path("dev/net.tf")))
	w.write("dev/more.tf.json", fmt.Sprintf(`{"module": {"json": {"source": %q, "version": "1.0.0"}}}`, sourceNamed("net")))
	w.write("dev/computed.tf", strings.Replace(moduletest.Call("computed", sourceNamed("net"), "1.0.0"), `"1.0.0"`, `"${"1.0"}.0"`, 1))
	w.lockAndCommit()

	report := w.edit(0, []string{"--upgrade=net", "--upgrade=widget", "--root=//dev", "--edit"}, "own/main.tf:7 1.0.0 > 1.1.0")
	reasons := map[string]string{}
	for _, h := range slices.DeleteFunc(report.HeldBack, func(h locktarget.HeldBack) bool { return h.Version != "1.1.0" }) {
		reasons[h.Places[0]] = h.Reason
	}
	w.expectSame("places", []string{"dev/computed.tf:3", "dev/more.tf.json:1", "library/main.tf:3", "prod/net.tf:3"},
		slices.DeleteFunc(slices.Sorted(maps.Keys(reasons)), func(place string) bool { return strings.HasPrefix(place, "dev/main.tf") }))
	w.expectMentions(reasons["library/main.tf:3"]+reasons["prod/net.tf:3"], map[string]int{"prod": 2})
	w.expect("prod", "net:1.0.0 widget:1.0.0")

	w.lock(codeInput, "--upgrade=widget:1.1.0", "--root=//dev", "--edit")
	w.edit(0, []string{"--upgrade", "--edit"}, "library/main.tf:3 1.0.0 > 1.1.0", "prod/net.tf:3 1.0.0 > 1.1.0")
	if info, _ := os.Lstat(w.path("dev/net.tf")); info.Mode().IsRegular() {
		t.Error("the link was replaced")
	}
}

func TestEditLeavesDisputedVersions(t *testing.T) {
	w := newEditTeam(t)
	w.root("dev/eu/a", "widget", "1.1.0")
	w.root("dev/us/a", "widget", "2.0.0")
	w.root("prod/asia/a", "widget", "1.0.0")
	w.write("prod/library/main.tf", needs("net", "1.0.0"))
	for dir, version := range map[string]string{"b": "1.1.0", "c": "2.0.0"} {
		w.root("dev/"+dir, "net", version)
		w.write("prod/"+dir+"/main.tf", callLibrary+localBackend)
	}
	w.lockAndCommit()
	w.expectLeft(w.edit(0, promoteWithEdits, "prod/asia/a/main.tf:3 1.0.0 > 1.1.0"),
		"net 1.1.0 [prod/b] [prod/library/main.tf:7]", "net 2.0.0 [prod/c] [prod/library/main.tf:7]",
		"widget 2.0.0 [prod/asia/a] []") // its constraint is not the cause
}

func TestEditDropsWhatCannotBeLocked(t *testing.T) {
	w := newPatternTeam(t)
	for _, name := range []string{"widget", "gadget", "net", "subnet", "internet"} {
		w.publish(name, "1.0.0")
	}
	w.root("dev/conflict", "widget", "1.0.0", "net", "1.0.0", "subnet", "1.0.0")
	w.root("dev/failure", "widget", "1.0.0", "gadget", "1.0.0", "internet", "1.0.0")
	w.lockAndCommit()
	w.publish("widget", "1.1.0")
	w.publish("gadget", "1.1.0")
	w.publish("net", "1.1.0", needs("widget", ">= 2.0"))
	w.publish("subnet", "1.1.0", needs("widget", ">= 1.1"))
	w.publish("internet", "1.1.0", needs("missing", ">= 1.0"))
	w.withdraw("gadget", "1.1.0")

	w.expectFaithfulDryRun(codeNetwork, upgradeDevEdits)
	w.edit(codeNetwork, upgradeDevEdits,
		"dev/conflict/main.tf:3 1.0.0 > 1.1.0", "dev/conflict/main.tf:12 1.0.0 > 1.1.0", "dev/failure/main.tf:3 1.0.0 > 1.1.0")
	w.expect("dev/conflict", "net:1.0.0 subnet:1.1.0 widget:1.1.0")
	w.expect("dev/failure", "gadget:1.0.0 internet:1.0.0 widget:1.1.0")
	w.edit(0, []string{"--upgrade", "--root=//dev/conflict", "--edit"})
	w.edit(codeInput, []string{"--upgrade=" + sourceNamed("net"), "--root=//dev/conflict", "--edit"})
}

func TestEditInEachSetup(t *testing.T) {
	inEachSetup(t, func(w *team) {
		for _, dir := range []string{"dev", "prod"} {
			w.replace(dir+"/main.tf", "~> 1.0", "1.0.0")
		}
		w.update()
		w.commit()
		w.lock(0, upgradeDevEdits...)
		w.expect("dev", "net:1.1.0 widget:1.1.0")
		w.expect("prod", "net:1.0.0 widget:1.0.0")
		w.lock(0, promoteWithEdits...)
		w.expect("prod", "net:1.1.0 widget:1.1.0")
		w.settled()
	})
}

func TestEditWaitsForYoungRelease(t *testing.T) {
	withEachSource(t, func(w *agedTeam, name string) {
		w.require("prod", name, "1.0.0")
		w.lockAndCommit()
		w.release(name, "1.1.0", 10)
		w.release(name, "1.2.0", 1)
		w.lock(0, "--upgrade", "--edit")
		w.expectMentions(w.read("prod/main.tf"), map[string]int{`"1.1.0"`: 1})
	})
}

func TestEditPromotesModuleWithItsProviders(t *testing.T) {
	w := newPatternTeam(t)
	w.publish("gadget", "1.0.0")
	w.publish("net", "1.0.0", needs("widget", "~> 1.0"))
	w.publish("net", "2.0.0", needs("widget", "~> 2.0", "gadget", ">= 1.0"))
	w.root("dev", "widget", "~> 2.0", "net", "2.0.0")
	w.root("prod", "widget", "~> 1.0", "net", "1.0.0")
	w.lockAndCommit()
	w.publish("gadget", "1.1.0")
	w.expectFaithfulDryRun(0, promoteWithEdits)
	w.expectLeft(w.edit(0, promoteWithEdits, "prod/main.tf:3 ~> 1.0 > ~> 2.0", "prod/main.tf:8 1.0.0 > 2.0.0"))
	w.expect("prod", "gadget:1.0.0 net:2.0.0 widget:2.0.0")
}

func TestEditSurvivesKillsAndSaves(t *testing.T) {
	w := newEditTeam(t)
	w.root("dev", "widget", "2.0.0", "net", "2.0.0")
	w.write("prod/library/main.tf", needs("widget", "1.0.0"))
	w.write("prod/a/main.tf", needs("widget", "1.0.0", "net", "1.0.0")+callLibrary+localBackend)
	w.lockAndCommit()
	start := w.files()
	var states []map[string]string
	w.afterWrite = func() { states = append(states, w.files()) }
	w.lock(0, promoteWithEdits...)
	w.afterWrite = nil
	want := w.files()
	reset := func(state map[string]string) {
		for name, text := range state {
			w.write(name, text)
		}
	}
	for i, state := range states {
		reset(state)
		w.lock(0, promoteWithEdits...)
		w.expectSame(fmt.Sprint("files after a kill at write ", i), want, w.files())
	}

	reset(start)
	const saved = "# saved\n"
	w.afterWrite = func() { w.write("prod/library/main.tf", saved+start["prod/library/main.tf"]) }
	w.lock(codeInput, promoteWithEdits...)
	w.afterWrite = nil
	w.expectSame("the lock file", start["MODULE.bazel.lock"], w.read("MODULE.bazel.lock"))
	w.lock(0, promoteWithEdits...)
	w.expectSame("the saved file", saved+want["prod/library/main.tf"], w.read("prod/library/main.tf"))
}

func TestEditDowngradesNoProvider(t *testing.T) {
	w := newPatternTeam(t)
	w.publish("net", "1.0.0", needs("widget", ">= 1.0"))
	w.root("dev", "net", "1.0.0")
	w.lockAndCommit()
	w.publish("net", "1.1.0", needs("widget", "< 2.0"))
	w.expectSame("the upgrades that are not taken", 1, len(w.edit(0, upgradeDevEdits).HeldBack))
	w.expect("dev", "net:1.0.0 widget:2.0.0")
	w.edit(0, append(upgradeDevEdits, "--upgrade=net"), "dev/main.tf:7 1.0.0 > 1.1.0") // as the report advises
	w.expect("dev", "net:1.1.0 widget:1.0.0")
}

func TestEditListsEditsIfWritingFails(t *testing.T) {
	w := newEditTeam(t)
	w.root("dev", "widget", "1.0.0")
	w.lockAndCommit()
	writes := 0
	w.afterWrite = func() {
		if writes++; writes != 2 { // the first write of the lock
			return
		}
		for name := range w.files() {
			if name != "dev/main.tf" {
				w.must(os.Remove(w.path(name)))
				w.write(name+"/obstacle", "")
			}
		}
	}
	w.expectMentions(w.lock(codeInput, upgradeDevEdits...), map[string]int{"+++ b/dev/main.tf\n": 1})
}

func TestEditLeavesRemoteModule(t *testing.T) {
	w := newEditTeam(t)
	w.publish("outernet", "1.0.0", needs("widget", "1.0.0"))
	w.root("dev", "widget", "2.0.0")
	w.write("prod/main.tf", moduletest.Call("outer", sourceNamed("outernet"), "1.0.0")+localBackend)
	w.lockAndCommit()
	w.expectLeft(w.edit(0, promoteWithEdits), "outernet  [prod] []", "widget 2.0.0 [prod] [prod/main.tf:1]")
}

func TestEditGivesMajorVersionOnlyToNamesake(t *testing.T) {
	w := newEditTeam(t)
	w.root("dev/app", "widget", "~> 2.0", "net", "2.0.0")
	for _, dir := range []string{"prod/app", "prod/legacy"} {
		w.root(dir, "widget", "~> 1.0.0", "net", "1.0.0")
	}
	w.write("prod/app/other.tf", moduletest.Call("other", sourceNamed("net"), "1.0.0"))
	w.lockAndCommit()
	report := w.edit(0, promoteWithEdits, "prod/app/main.tf:3 ~> 1.0.0 > ~> 2.0.0", "prod/app/main.tf:8 1.0.0 > 2.0.0")
	w.expectLeft(report, "net 2.0.0 [prod/app] [prod/app/other.tf:3]", "net 2.0.0 [prod/legacy] [prod/legacy/main.tf:8]",
		"widget 2.0.0 [prod/legacy] [prod/legacy/main.tf:3]")

	advice := []string{"--upgrade=" + sourceNamed("widget") + ":2.0.0", "--root=//prod/legacy", "--edit"}
	w.expectMentions(w.lock(0, promoteWithEdits...), map[string]int{strings.Join(advice, " "): 1, " follows ": 1, "prod/legacy follows": 1})
	w.edit(0, advice, "prod/legacy/main.tf:3 ~> 1.0.0 > ~> 2.0.0")
	w.edit(0, []string{"--upgrade", "--root=//prod/legacy", "--like=//dev/app", "--edit"}, "prod/legacy/main.tf:8 1.0.0 > 2.0.0")
}

func TestEditConflictRepeatsNoRequest(t *testing.T) {
	w := newPatternTeam(t)
	pairs := []string{"widget", "~> 1.0"}
	for _, name := range []string{"anet", "bnet", "cnet"} {
		pairs = append(pairs, name, "1.0.0")
		w.publish(name, "1.0.0")
		w.publish(name, "1.1.0", needs("widget", ">= 1.0"))
	}
	w.root("dev", pairs...)
	w.lockAndCommit()
	requests := func() int {
		before := len(w.reg.Requests())
		w.lock(0, append(upgradeDevEdits, "--dry-run")...)
		return len(w.reg.Requests()) - before
	}
	plain := requests()
	w.publish("bnet", "1.2.0", needs("widget", ">= 2.0"))
	w.expectSame("the requests with a conflict", plain, requests())

	w.root("other", "widget", "~> 1.0", "bnet", "1.2.0") // only its download shows the conflict
	w.lock(codeInput, upgradeDevEdits...)
	w.expectMentions(w.read("dev/main.tf"), map[string]int{`"1.1.0"`: 2})
}

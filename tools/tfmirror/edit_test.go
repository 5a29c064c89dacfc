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

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/textfile"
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
	w.expectLeft(w.edit(0, promoteWithEdits), "net 1.1.0 [prod/b] [prod/library/main.tf:7]", "net 2.0.0 [prod/c] [prod/library/main.tf:7]",
		"widget 2.0.0 [prod/asia/a] [prod/asia/a/main.tf:3]")
}

func TestEditUndoesWhatCannotBeLocked(t *testing.T) {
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

	var killed map[string]string // before the first edit is undone
	w.afterWrite = func() {
		if killed == nil {
			killed = w.files()
		}
	}
	w.edit(codeNetwork, upgradeDevEdits,
		"dev/conflict/main.tf:3 1.0.0 > 1.1.0", "dev/conflict/main.tf:12 1.0.0 > 1.1.0", "dev/failure/main.tf:3 1.0.0 > 1.1.0")
	w.expect("dev/conflict", "net:1.0.0 subnet:1.1.0 widget:1.1.0")
	w.expect("dev/failure", "gadget:1.0.0 internet:1.0.0 widget:1.1.0")
	w.edit(0, []string{"--upgrade", "--root=//dev/conflict", "--edit"})
	w.edit(codeInput, []string{"--upgrade=" + sourceNamed("net"), "--root=//dev/conflict", "--edit"})

	for name, text := range killed {
		w.write(name, text)
	}
	if out := w.lock(codeInput, "--upgrade", "--root=//dev/conflict", "--edit"); !strings.Contains(out, "dev/conflict/main.tf:6") {
		t.Errorf("the call of net is not named:\n%s", out)
	}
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
	w.expectSame("the undone file", start["prod/a/main.tf"], w.read("prod/a/main.tf"))
	w.lock(0, promoteWithEdits...)
	w.expectSame("the saved file", saved+want["prod/library/main.tf"], w.read("prod/library/main.tf"))
}

func TestEditChangesOnlyTheLiteral(t *testing.T) {
	w := newTagTeam(t)
	text := func(ref string) string {
		source := strings.Replace(sourceAt(ref), "?", "//first?depth=1&", 1)
		return textfile.BOM + "module \"shared\" { # ?ref=v1.0.0\r\n\tsource    =  \"" + source + "\" // v1.0.0\r\n}"
	}
	w.repository.Tag("v1.2.0-${x}\"", w.repository.Commit(registry.Files{"first/main.tf": ""}))
	w.write("dev/main.tf", strings.Replace(text(`v1.2.0-$${x}\"`), "depth=1&", "", 1))
	w.write("prod/main.tf", text("v1.0.0"))
	w.must(os.Chmod(w.path("prod/main.tf"), 0o750))
	w.lockAndCommit()
	w.expectLeft(w.edit(0, promoteWithEdits, `prod/main.tf:2 v1.0.0 > v1.2.0-${x}"`))
	w.expectSame("the file", text(`v1.2.0-$${x}\"`), w.read("prod/main.tf"))
	info, _ := os.Stat(w.path("prod/main.tf"))
	w.expectSame("the mode", os.FileMode(0o750), info.Mode())
	w.edit(0, []string{"--upgrade=shared:v1.0.0", "--root=//prod", "--edit"}, `prod/main.tf:2 v1.2.0-${x}" > v1.0.0`)
	w.expectSame("the file", text("v1.0.0"), w.read("prod/main.tf"))
}

func TestEditUpgradesTags(t *testing.T) {
	w := newTagTeam(t, "v1.1.0", "v1.2.0-rc1", "v2.0.0", "db/v1.0.0", "db/v1.5.0")
	refs := map[string]string{"dev/a": "v1.0.0", "dev/db": "db/v1.0.0", "dev/commit": w.first, "dev/v1": "v1", "prod": "v1.0.0"}
	for dir, ref := range refs {
		w.callRef(dir, ref)
	}
	w.lockAndCommit()
	report := w.edit(0, []string{"--upgrade=shared", "--root=//dev/...", "--edit"},
		"dev/a/main.tf:2 v1.0.0 > v1.1.0", "dev/db/main.tf:2 db/v1.0.0 > db/v1.5.0")
	w.expectLeft(report, "shared.git?ref=v2.0.0  [dev/a] [dev/a/main.tf:2]")
	w.edit(0, []string{"--upgrade=" + sharedRepository + ":v2.0.0", "--root=//dev/...", "--edit"}, "dev/a/main.tf:2 v1.1.0 > v2.0.0")
	w.edit(codeNetwork, []string{"--upgrade=shared:v3.0.0", "--root=//dev/a", "--edit"})
	w.lock(codeInput, "--upgrade=shared:v2.0.0", "--root=//dev/commit", "--edit")

	w.commit()
	w.repository.Tag("v2.0.0", w.push("moved"))
	w.source = sourceAt("v2.0.0")
	before := w.locked()
	w.tryHelper(w.evaluate(), w.lockCommand("--upgrade="+w.source, "--edit")...)
	w.expectSame("the commit of a moved tag", before.Commit, w.locked().Commit)
}

func TestEditPromotesRefs(t *testing.T) {
	w := newTagTeam(t, "v1.1.0", "v1.1.0-hotfix")
	tip := w.push("tip")
	for dir, refs := range map[string][2]string{
		"tag": {"v1.1.0", "v1.0.0"}, "newer": {"v1.0.0", "v1.1.0"}, "hotfix": {"v1.1.0", "v1.1.0-hotfix"},
		"commit": {tip, "v1.0.0"}, "ahead": {w.first, tip}, "branch": {"main", "v1.0.0"},
	} {
		w.callRef("dev/"+dir, refs[0])
		w.callRef("prod/"+dir, refs[1])
	}
	w.lockAndCommit()
	preview := w.lock(0, append(promoteWithEdits, "--dry-run")...)
	w.expectMentions(preview, map[string]int{"+++ b/": 2, "for prod/tag": 0, "for prod/newer": 1})
	report := w.edit(0, promoteWithEdits, "prod/commit/main.tf:2 v1.0.0 > "+tip, "prod/tag/main.tf:2 v1.0.0 > v1.1.0")
	var left []string
	for _, h := range report.HeldBack {
		left = append(left, h.Dirs...)
	}
	w.expectSame("not taken", []string{"prod/ahead", "prod/branch", "prod/hotfix", "prod/newer"}, slices.Sorted(slices.Values(left)))
}

func TestEditTerragrunt(t *testing.T) {
	w := newTagTeam(t, "v1.1.0")
	for version, tag := range map[string]string{"1.0.0": "v1.0.1", "1.1.0": "v1.1.1"} {
		w.publish("net", version)
		w.repository.Tag(tag, w.repository.Commit(registry.Files{"main.tf": "", "unit/terragrunt.hcl": "# " + tag, "unit/main.tf": ""}))
	}
	const readsEnv = "locals {\n  env = read_terragrunt_config(find_in_parent_folders(\"env.hcl\"))\n}\n"
	w.write("root.hcl", "locals {\n  base = \""+sharedRepository+"\"\n}\n")
	w.write("units/net/terragrunt.hcl", deploys(registrySource("net", `${try(values.version, "1.0.0")}`)))
	for env, version := range map[string]string{"dev": "1.1", "prod": "1.0"} {
		w.write(env+"/env.hcl", fmt.Sprintf("locals {\n  refs = { shared = \"%s.0\" }\n}\n", version))
		w.write(env+"/git/terragrunt.hcl", includesRoot+deploys("${include.root.locals.base}?ref=v"+version+".0"))
		w.unit(env+"/tfr", registrySource("net", version+".0"))
		for _, dir := range []string{"/a", "/b"} {
			w.write(env+dir+"/terragrunt.hcl", readsEnv+deploys(sourceAt(`v${local.env.locals.refs["shared"]}`)))
		}
		w.write(env+"/input/terragrunt.hcl", readsEnv+deploys(sourceAt("v1.1.0"))+"inputs = { tag = local.env.locals.refs.shared }\n")
		w.write(env+"/stack/terragrunt.stack.hcl", stackBlock("unit", "net", "units/net", `values = { version = "`+version+`.0" }`)+
			fmt.Sprintf("unit \"remote\" {\nsource = \"%s//unit?ref=v%s.1\"\npath = \"remote\"\n}\n", sharedRepository, version))
	}
	w.git("add", "-A")
	w.lockAndCommit()

	w.expectLeft(w.edit(0, []string{"--upgrade", "--root=//prod/a", "--like=//dev/...", "--edit"}),
		"shared.git?ref=v1.0.0  [prod/a] [prod/env.hcl:2]")
	w.edit(0, []string{"--upgrade", "--root=//prod/a", "--root=//prod/b", "--like=//dev/...", "--edit"})
	w.expectLeft(w.edit(0, promoteWithEdits, "prod/env.hcl:2 v1.0.0 > v1.1.0", "prod/git/terragrunt.hcl:6 v1.0.0 > v1.1.0",
		"prod/stack/terragrunt.stack.hcl:4 1.0.0 > 1.1.0", "prod/stack/terragrunt.stack.hcl:7 v1.0.1 > v1.1.1",
		"prod/tfr/terragrunt.hcl:2 1.0.0 > 1.1.0"))
	for name, text := range w.files() {
		if rest, isDev := strings.CutPrefix(name, "dev/"); isDev && path.Ext(name) == ".hcl" {
			w.expectSame(rest, text, w.read("prod/"+rest))
		}
	}
}

func TestEditNoticesReaderBehindFunction(t *testing.T) {
	w := newEditTeam(t)
	const readsEnv = "locals {\n  env = read_terragrunt_config(\"../env.hcl\").locals\n}\n"
	w.write("env.hcl", "locals {\n  net = \"1.0.0\"\n}\n")
	w.write("dev/terragrunt.hcl", readsEnv+deploys(registrySource("net", "${local.env.net}")))
	w.write("prod/terragrunt.hcl", readsEnv+deploys(registrySource("net", `${lookup(local.env, "net", "")}`)))
	w.git("add", "-A")
	w.lockAndCommit()
	w.afterWrite = func() { w.expectMentions(w.read("env.hcl"), map[string]int{"1.0.0": 1}) }
	for _, args := range [][]string{upgradeDevEdits, append(upgradeDevEdits, "--dry-run")} {
		w.expectLeft(w.edit(0, args), "net 1.1.0 [dev] [env.hcl:2]", "net 2.0.0 [dev] [env.hcl:2]")
	}
	w.edit(0, []string{"--upgrade", "--edit", "--dry-run"}) // prod is selected, but has not asked for the edit
}

func TestEditEvaluatesOutsideUnits(t *testing.T) {
	w := newEditTeam(t)
	const readsEnv = "locals {\n  env = read_terragrunt_config(\"../env.hcl\")\n" +
		"  derived = upper(local.env.locals.net)\n  unknown = \"${get_env(\"BASE\")}${local.env.locals.net}\"\n}\n"
	fixed := deploys(registrySource("net", "1.0.0"))
	cases := map[string]string{
		"object":   readsEnv + fixed + "inputs = merge(local.env.locals, { a = 1 })\n",
		"derived":  readsEnv + fixed + "inputs = { a = local.derived }\n",
		"unknown":  readsEnv + fixed + "inputs = { a = local.unknown }\n",
		"included": "include {\n  path = \"../common.hcl\"\n}\n" + fixed + "inputs = { a = 1 }\n",
		"source":   readsEnv + deploys(`${get_env("BASE")}?ref=${local.env.locals.net}`),
		"stack":    "",
		"unread":   readsEnv + fixed + "inputs = merge(get_env(\"A\"), { a = local.env.locals.other })\n",
	}
	w.write("units/net/terragrunt.hcl", fixed+"inputs = { a = values.a }\n")
	for name, text := range cases {
		w.write(name+"/env.hcl", "locals {\n  net = \"1.0.0\"\n  other = 1\n}\n")
		w.write(name+"/common.hcl", readsEnv+"inputs = { b = local.env.locals.net }\n")
		w.write(name+"/a/terragrunt.hcl", readsEnv+deploys(registrySource("net", "${local.env.locals.net}")))
		if text == "" {
			w.write(name+"/b/terragrunt.stack.hcl", readsEnv+stackBlock("unit", "net", "units/net", "values = { a = local.derived }"))
		} else {
			w.write(name+"/b/terragrunt.hcl", text)
		}
	}
	w.git("add", "-A")
	w.lockAndCommit()
	args := []string{"--upgrade", "--edit"}
	for name := range cases {
		args = append(args, "--root=//"+name+"/a")
	}
	report := w.edit(0, args, "unread/env.hcl:2 1.0.0 > 1.1.0")
	for name := range cases {
		isNamed := slices.ContainsFunc(report.HeldBack, func(h locktarget.HeldBack) bool { return strings.Contains(h.Reason, name+"/b") })
		w.expectSame("whether the reader is named in "+name, name != "unread", isNamed)
	}
}

func TestEditDowngradesNoProvider(t *testing.T) {
	w := newPatternTeam(t)
	w.publish("net", "1.0.0", needs("widget", ">= 1.0"))
	w.root("dev", "net", "1.0.0")
	w.lockAndCommit()
	w.publish("net", "1.1.0", needs("widget", "< 2.0"))
	w.expectSame("the upgrades that are not taken", 1, len(w.edit(0, upgradeDevEdits).HeldBack))
	w.expect("dev", "net:1.0.0 widget:2.0.0")
}

func TestEditKeepsHotfix(t *testing.T) {
	w := newTagTeam(t, "v1.2.0-rc1", "v1.2.0", "v1.2.0-hotfix")
	w.callRef("dev/candidate", "v1.2.0-rc1")
	w.callRef("dev/hotfix", "v1.2.0-hotfix")
	w.lockAndCommit()
	w.expectLeft(w.edit(0, upgradeDevEdits, "dev/candidate/main.tf:2 v1.2.0-rc1 > v1.2.0"),
		"shared.git?ref=v1.2.0  [dev/hotfix] [dev/hotfix/main.tf:2]")
}

func TestEditShowsNoOtherString(t *testing.T) {
	w := newEditTeam(t)
	w.write("units/net/terragrunt.hcl", deploys(registrySource("net", "${values.version}")))
	const file = "dev/terragrunt.stack.hcl"
	w.write(file, stackBlock("unit", "net", "units/net", `values = { version = "1.0.0", db_password = "made-up" }`))
	w.git("add", "-A")
	w.lockAndCommit()
	want := map[string]int{"made-up": 0, "+... 1.1.0 ...": 1}
	w.expectMentions(w.lock(0, append(upgradeDevEdits, "--dry-run")...), want)
	w.afterWrite = func() { w.write(file, w.read(file)+"unfinished {\n") } // so the edit cannot be undone
	w.expectMentions(w.lock(codeInput, upgradeDevEdits...), want)
}

func TestEditAdviceAsksNoGitServer(t *testing.T) {
	w := newTagTeam(t)
	w.callRef("dev", w.push("tip"))
	w.callRef("prod", "v1.0.0")
	w.lockAndCommit()
	plain := w.gitRequests(func() { w.lock(0, "--upgrade", "--root=//prod") })
	advised := w.gitRequests(func() { w.expectMentions(w.lock(0, promoteWithEdits[:3]...), map[string]int{"//dev/... --edit": 1}) })
	if advised > plain {
		t.Errorf("%d requests, want at most %d", advised, plain)
	}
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

func TestEditNamesOneTag(t *testing.T) {
	w := newTagTeam(t, "v1.1.0", "v1.2.0")
	w.callRef("dev", "v1.1.0")
	w.callRef("prod", "v1.0.0")
	w.lockAndCommit()
	w.lock(codeInput, "--upgrade=shared:v1.1.0", "--upgrade=shared:v1.2.0", "--edit")
	w.edit(0, append([]string{"--upgrade=shared"}, promoteWithEdits[1:]...), "prod/main.tf:2 v1.0.0 > v1.1.0")

	namesake := w.reg.Host("github.com").Repository("other/shared")
	namesake.Tag("v1.0.0", namesake.Commit(registry.Files{"main.tf": ""}))
	w.write("other/main.tf", moduletest.Call("shared", "git::"+namesake.URL()+"?ref=v1.0.0", "")+localBackend)
	w.lockAndCommit()
	w.expectMentions(w.lock(codeInput, "--upgrade=shared:v1.2.0", "--edit"),
		map[string]int{sharedRepository + ":v1.2.0": 1, namesake.URL() + ":v1.2.0": 1, "add --edit": 0})
}

func TestEditLeavesRemoteModule(t *testing.T) {
	w := newEditTeam(t)
	w.publish("outernet", "1.0.0", needs("widget", "1.0.0"))
	w.root("dev", "widget", "2.0.0")
	w.write("prod/main.tf", moduletest.Call("outer", sourceNamed("outernet"), "1.0.0")+localBackend)
	w.lockAndCommit()
	w.expectLeft(w.edit(0, promoteWithEdits), "outernet  [prod] []", "widget 2.0.0 [prod] [prod/main.tf:1]")
}

func TestEditTofuFile(t *testing.T) {
	w := newTagTeam(t, "v1.1.0")
	w.tool = provider.OpenTofu
	w.write("dev/main.tofu", moduletest.Call("shared", sourceAt("v1.0.0"), "")+localBackend)
	w.lockAndCommit()
	w.edit(0, upgradeDevEdits, "dev/main.tofu:2 v1.0.0 > v1.1.0")
}

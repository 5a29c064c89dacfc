package main

import (
	"encoding/json"
	"os"
	"path"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const prodVersions = "prod/" + tfversions.FileName

// expectNothingWritten runs the lock target, which has to fail and to name a text.
func (w *team) expectNothingWritten(text string, args ...string) {
	w.Helper()
	state := func() string {
		return w.git("status", "--porcelain", "--ignored", "--untracked-files=all") + w.git("diff")
	}
	before := state()
	w.expectMentions(w.lock(codeInput, args...), map[string]int{text: 1})
	w.expectSame("the files", before, state())
}

func TestIgnoredVersionsFileIsNotWritten(t *testing.T) {
	w := newPatternTeam(t)
	w.root("prod", "widget", "~> 1.0")
	w.write(".gitignore", "*.tfv*\n")
	w.commit()
	const cure = "!" + tfversions.FileName
	w.expectNothingWritten(cure)

	w.write(".gitignore", w.read(".gitignore")+cure+"\n")
	w.relock()
	w.commit()
	w.expectSame("tracked", prodVersions, w.git("ls-files", prodVersions))

	w.write(".gitignore", "*.tfv*\n") // Git still commits the changes of a tracked file
	w.publish("widget", "1.1.0")
	w.relock("--upgrade")
	w.expect("prod", "widget:1.1.0")
}

// Git makes no exception for a file in an ignored directory.
func TestForcedDirectoryKeepsItsVersionsInTheTopFile(t *testing.T) {
	w := newPatternTeam(t)
	w.write(".gitignore", "/out/\n")
	for _, dir := range []string{"prod", "out/forced"} {
		w.root(dir, "widget", "~> 1.0")
	}
	w.git("add", "--force", "out/forced")
	w.relock()
	w.commit()
	w.expectSame("tracked", tfversions.FileName+"\n"+prodVersions, w.git("ls-files", "*"+tfversions.FileName))

	w.git("clean", "-fdX", "out")
	w.publish("widget", "1.1.0")
	w.upgrade("widget", "--root=//prod")
	w.lock(0, "--check", "--base=HEAD")
	w.expect("prod", "widget:1.1.0")
	w.expect("out/forced", "widget:1.0.0")
}

func TestVersionsFileWithoutConfiguration(t *testing.T) {
	w := newTrialTeam(t, "main.tf", needs("widget", "~> 1.0")+localBackend)
	w.upgrade("widget", "--root=//prod")
	w.commit()
	w.move("prod/main.tf", "live/main.tf")
	w.expectNothingWritten(prodVersions)
	w.expectNothingWritten(prodVersions, "--check")

	w.move(prodVersions, "live/"+tfversions.FileName)
	w.gate(0)
	w.expect("live", "widget:1.1.0")
	w.commit()

	w.remove("live/main.tf")
	w.expectNothingWritten("live/" + tfversions.FileName)
	w.remove("live")
	w.relock()
	w.expect("dev", "widget:1.0.0")
}

func TestRootThatReadsItsDirectoryGetsASection(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"archive": "data \"archive_file\" \"a\" {\n  provider   = widget\n  source_dir = path.module\n}\n",
		"hash":    "output \"hash\" {\n  value = sha1(join(\"\", [for f in fileset(path.module, \"**\") : filesha1(f)]))\n}\n",
	} {
		t.Run(name, func(t *testing.T) {
			w := newPatternTeam(t)
			w.root("dev", "widget", "~> 1.0")
			w.root("prod", "widget", "~> 1.0")
			w.write("prod/read.tf", text)
			w.relock()
			w.publish("widget", "1.1.0")
			w.upgrade("widget", "--root=//prod")
			w.commit()
			w.expectSame("the files of prod", "prod/main.tf\nprod/read.tf", w.git("ls-files", "prod"))
			w.expectSame("the role of prod", tfversions.Directory, w.recordOf("prod").Role)
			w.expectSame("the role of dev", tfversions.InOwnFile, w.recordOf("dev").Role)
			w.expect("prod", "widget:1.1.0")

			w.git("mv", "prod", "live") // the section stays behind
			w.expectNothingWritten("--moved=prod=live")
			w.relock("--moved=prod=live")
			w.gate(0)
			w.expect("live", "widget:1.1.0")
			w.expect("dev", "widget:1.0.0")
			w.expectSame("live has a file", false, fsutil.Exists(w.path("live/"+tfversions.FileName)))
		})
	}
}

func TestNamedVersionOfAModuleThatWasNeverLocked(t *testing.T) {
	w := newPatternTeam(t)
	w.root("dev", "widget", "~> 1.0")
	w.relock()
	w.commit()
	w.publish("net", "1.0.0")
	w.publish("net", "1.1.0")
	w.root("prod", "net", "~> 1.0")
	w.upgrade("net:1.0.0", "--root=//prod")
	w.gate(0)
	w.expect("prod", "net:1.0.0")
	w.expect("dev", "widget:1.0.0")
}

func TestUntrackedDirectoryIsLockedAlongWithAnUpgrade(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"another version":           needs("widget", "0.9.0", "net", "1.0.0"),
		"other sources":             needs("gadget", "~> 1.0", "subnet", "~> 1.0"),
		"a shared module":           callLibrary,
		"a shared module of itself": "module \"own\" {\n  source = \"./own\"\n}\n",
	} {
		t.Run(name, func(t *testing.T) {
			w := newTrialTeam(t, "main.tf", callLibrary+localBackend)
			w.commit()
			w.git("tag", "base")
			w.publish("gadget", "1.0.0")
			w.publish("subnet", "1.0.0")
			w.publish("widget", "0.9.0")
			w.write("scratch/main.tf", text+localBackend)
			if name == "a shared module of itself" {
				w.write("scratch/own/main.tf", needs("gadget", "~> 1.0"))
			}
			w.relock("--upgrade", "--root=//dev", "--root=//scratch")
			w.git("commit", "-am", "a")
			w.remove("scratch") // as CI gets it
			w.passesGate()
			w.lock(0, "--check")
			w.expect("dev", "library.net:1.1.0 widget:1.1.0")
			w.expect("prod", "library.net:1.0.0 widget:1.0.0")
		})
	}
}

func TestPromotionDoesNotWarnOfAProviderThatOnlyProdHas(t *testing.T) {
	w := newPatternTeam(t)
	w.publish("gadget", "1.0.0")
	w.root("dev/app", "widget", "~> 1.0")
	w.root("prod/app", "widget", "~> 1.0", "gadget", "~> 1.0")
	w.lock(0)
	w.publish("widget", "1.1.0")
	w.lock(0, "--upgrade", "--root=//dev/...")
	w.commit()
	var report locktarget.LockJSON
	w.must(json.Unmarshal([]byte(w.promote(promotion("--upgrade")...)), &report))
	w.expectSame("warnings", []string{}, report.Warnings)
	w.expect("prod/app", "gadget:1.0.0 widget:1.1.0")
}

func TestLinkedVersionsFileIsRefused(t *testing.T) {
	w := newAheadTeam(t)
	w.root("qa", "widget", "~> 1.0", "net", "~> 1.0")
	if err := os.Symlink("../"+prodVersions, w.path("qa/"+tfversions.FileName)); err != nil {
		t.Skip(err)
	}
	w.expectNothingWritten("qa/"+tfversions.FileName, "--upgrade", "--root=//qa")
}

func TestHandEditBesideAConflictStays(t *testing.T) {
	w := newAheadTeam(t)
	w.diverge(func() { w.upgrade("net:1.1.0", "--root=//prod") }, func() { w.upgrade("net:1.2.0", "--root=//prod") })
	w.conflict("merge", "main")
	w.take("--ours", bazelLock)
	w.replace(prodVersions, `"1.0.0"`, `"1.1.0"`) // of the provider
	w.relock()
	w.expect("prod", "net:1.2.0 widget:1.1.0")
}

func TestCallThatMovesToAnUnreadableModuleKeepsItsVersion(t *testing.T) {
	w := newAheadTeam(t)
	w.write("dev/net.tf", callLibrary)
	w.write("library/main.tf", needs("net", "~> 1.0")+"resource {")
	w.tryHelper(w.evaluate(), w.lockCommand()...)
	w.replace("library/main.tf", "resource {", "")
	w.relock()
	w.expect("dev", "library.net:1.1.0 widget:1.1.0")
	w.expect("prod", "net:1.0.0 widget:1.0.0")
}

func TestSparseCheckoutTakesNoVersionThatWasRolledBack(t *testing.T) {
	w := newAheadTeam(t)
	w.relock("--upgrade=widget:1.0.0", "--root=//dev")
	w.commit()
	w.git("sparse-checkout", "set", "qa")
	w.root("qa", "widget", "~> 1.0")
	w.lock(0)
	w.expect("qa", "widget:1.0.0")
}

// The copy sorts first, and both directories are in HEAD.
func TestCommittedCopyGetsTheNewID(t *testing.T) {
	t.Parallel()
	for _, original := range []string{"prod", "renamed"} {
		t.Run(original, func(t *testing.T) {
			w := newAheadTeam(t)
			if original != "prod" {
				w.git("mv", "prod", original)
				w.commit()
			}
			file := original + "/" + tfversions.FileName
			before := w.read(file)
			w.must(os.CopyFS(w.path("eu"), os.DirFS(w.path(original))))
			w.commit()
			w.expectMentions(w.lock(codeDifference, "--check"), map[string]int{"eu/" + tfversions.FileName: 1, file: 0})
			w.relock()
			w.expectSame(file, before, w.read(file))
			w.expectSame("the ids are equal", false, w.recordOf("eu").ID == w.recordOf(original).ID)
			w.expect("eu", "net:1.0.0 widget:1.0.0")
		})
	}
}

// One commit has both directories, so only the path tells which is the copy.
func TestHexadecimalIDStaysWithTheOriginal(t *testing.T) {
	w := newPatternTeam(t)
	w.root("prod", "widget", "~> 1.0")
	w.lock(0)
	id := tfversions.HexadecimalID("prod")
	w.replace("prod/"+tfversions.FileName, w.recordOf("prod").ID, id)
	w.must(os.CopyFS(w.path("eu"), os.DirFS(w.path("prod"))))
	w.commit()
	w.relock()
	w.expectSame("the id of prod", id, w.recordOf("prod").ID)
	w.expectSame("the letters in the id of eu", "", strings.Trim(w.recordOf("eu").ID, "0123456789"))
}

func TestCommittedConflictIsReported(t *testing.T) {
	w := newAheadTeam(t)
	w.diverge(func() { w.upgrade("net:1.2.0", "--root=//dev") }, func() { w.upgrade("net:1.0.0", "--root=//dev") })
	w.conflict("merge", "--squash", "main")
	w.git("checkout", "main", "--", bazelLock, "providers.json")
	w.commit()
	w.expectMentions(w.lock(codeDifference, "--check"), map[string]int{"line 9": 1})
	w.expectMentions(w.relock(), map[string]int{"1.0.0 and 1.2.0": 1})
	w.expect("dev", "net:1.2.0 widget:1.1.0")
}

func TestCheckNamesTheVersionThatTheMirrorLacks(t *testing.T) {
	w := newAheadTeam(t)
	w.upgrade("net:1.2.0", "--root=//dev")
	w.git("checkout", "providers.json")
	w.expectMentions(w.lock(codeDifference, "--check"), map[string]int{sourceNamed("net") + " 1.2.0": 1})
}

func TestReportShowsOneOfTwoCallsLeavingTheirVersion(t *testing.T) {
	w := newAheadTeam(t)
	w.write("dev/second.tf", moduletest.Call("second", sourceNamed("net"), "~> 1.0"))
	w.commit()
	w.write("dev/second.tf", moduletest.Call("second", sourceNamed("net"), "1.0.0"))
	for _, args := range [][]string{nil, {"--check", "--base=HEAD", "--forbid-downgrade"}} {
		got := (&lockHistory{team: w}).run(args...)
		if d := got.Diff; got.Code != 0 || len(d) != 1 || d[0].Root != "dev" || d[0].Old != "1.1.0" || d[0].New != "1.0.0" {
			t.Errorf("%q exits with %d and reports %+v, want 0 and dev's change from 1.1.0 to 1.0.0", args, got.Code, d)
		}
	}
}

func TestNextRunRemovesTheTemporaryFilesOfAKilledOne(t *testing.T) {
	inEachSetup(t, func(w *team) {
		leftovers := []string{prodVersions, "prod/.terraform.lock.hcl", "prod/BUILD.bazel", tfversions.FileName, bazelLock, "providers.json",
			"BUILD.bazel", "REPO.bazel", "tf_inventory.json"}
		for _, name := range append(leftovers, "prod/notes") {
			dir, base := path.Split(name)
			w.write(dir+"."+base+".123456.tmp", "half")
		}
		w.update()
		w.expectSame("changes", "?? prod/.notes.123456.tmp", w.git("status", "--short", "--ignored"))
	})
}

func TestModuleThatCannotBePlannedGetsASection(t *testing.T) {
	const variable = "variable \"name\" {}\n"
	w, widget := newAheadTeam(t), needs("widget", "~> 1.0")
	w.write("earlier/main.tf", widget)
	w.lockAndCommit()
	roles := map[string]tfversions.Role{}
	for dir, c := range map[string]struct {
		text string
		role tfversions.Role
	}{
		"module":   {variable, tfversions.Directory},
		"earlier":  {variable, tfversions.InOwnFile},
		"trial":    {"", tfversions.InOwnFile},
		"default":  {"variable \"name\" {\n  default = null\n}\n", tfversions.InOwnFile},
		"tfvars":   {variable, tfversions.InOwnFile},
		"unit":     {variable, tfversions.InOwnFile},
		"backend":  {variable + localBackend, tfversions.InOwnFile},
		"provider": {variable + "provider \"widget\" {}\n", tfversions.InOwnFile},
		"library":  {variable, tfversions.SharedModule},
	} {
		w.write(dir+"/main.tf", widget+c.text)
		roles[dir] = c.role
	}
	w.write("tfvars/a.auto.tfvars", "name = \"a\"\n")
	w.write("unit/terragrunt.hcl", "")
	w.write("dev/call.tf", callLibrary)
	expectRoles := func() {
		w.Helper()
		w.lock(0)
		w.expectBoth(versionOfEnvironment)
		for dir, role := range roles {
			w.expectSame("the role of "+dir, role, w.recordOf(dir).Role)
		}
		w.gate(0)
		w.commit()
	}
	expectRoles()

	w.remove("dev/call.tf")
	roles["library"] = tfversions.Directory
	expectRoles()

	w.relock("--upgrade")
	w.expect("module", "widget:1.2.0")
	w.expectSame("changes in the modules", "", w.git("status", "--short", "module", "library"))
}

func TestFirstCallerGetsTheVersionsOfAModuleWithASection(t *testing.T) {
	w := newPatternTeam(t)
	w.write("library/main.tf", needs("widget", "~> 1.0")+"variable \"name\" {}\n")
	w.lockAndCommit()
	w.publish("widget", "1.1.0")
	w.write("dev/main.tf", callLibrary+localBackend)
	w.relock()
	w.expect("dev", "widget:1.0.0")
}

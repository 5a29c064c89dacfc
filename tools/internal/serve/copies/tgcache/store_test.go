package tgcache_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	unitA     = "/.terragrunt-stack/a"
	stackPlan = "terragrunt stack run plan"
	outDir    = ` --out-dir "$HOME/plans"`
	applied   = "Apply complete"

	stackApply  = "terragrunt stack run apply" + outDir
	deleteStore = `rm -rf "${XDG_CACHE_HOME:-$HOME/.cache}/terragrunt/cas" "$HOME/Library/Caches/terragrunt/cas"`
)

var outdated = tgcache.ErrPlanOutdated.Error()

func newStoreBed(t testing.TB) *bed {
	b := newRealBed(t, provider.Terraform)
	b.env = append(b.env, "TG_EXPERIMENT=cas", "TG_TF_FORWARD_STDOUT=true")
	return b
}

// storedCatalog has a template whose source Terragrunt stores. Its terraform block has more settings, and other blocks follow.
func storedCatalog(word, settings, blocks string) registry.Files {
	return registry.Files{
		"unit/terragrunt.hcl":      "terraform {\nsource = \"..//net\"\n" + withStore + settings + "}\n" + blocks,
		"env/terragrunt.stack.hcl": storedBlock("a") + storedBlock("b"),
		"net/main.tf":              resource + gives(word),
	}
}

func storedBlock(name string) string {
	return strings.Replace(remoteBlock("unit", name, "..//unit"), "}", withStore+"}", 1)
}

// pull locks a new commit of the catalog's branch.
func (b *bed) pull(files registry.Files) (commit string) {
	commit = b.catalog().Commit(files)
	b.lockStored("main", commit, "unit/terragrunt.hcl", files)
	return commit
}

// asUser returns a command for a script that cannot write to the read-only files of the store, even if the test runs as root.
func asUser(script string) []string {
	command := []string{"setpriv", "--bounding-set=-dac_override", "sh", "-ec", script}
	if os.Getuid() != 0 || exec.Command(command[0], command[1], "true").Run() != nil {
		return command[2:]
	}
	return command
}

// in runs a script in a directory, under --locked.
func (b *bed) in(dir string, code int, script string) string {
	b.Helper()
	return b.withMirror(code, append([]string{"--locked"}, asUser("cd "+dir+"; "+script)...)...)
}

// plainIn runs a script with plain Terragrunt, which links the files of a copy from its store.
func (b *bed) plainIn(dir, script string) string {
	b.Helper()
	return b.run(0, asUser("cd "+dir+"; export TG_TF_PATH="+b.program+"; "+script)...)
}

// moduleOf returns the module's directory in a unit's only copy. Before 1.1, Terragrunt stores only that directory.
func (b *bed) moduleOf(unit string) string {
	b.Helper()
	if dir := filepath.Join(b.copyOf(unit), "net"); fsutil.Exists(dir) {
		return dir
	}
	return b.copyOf(unit)
}

// editInPlace changes a unit's copy as an editor does that keeps hard links. It returns another name of the edited file.
func (b *bed) editInPlace(unit, word string) (link string) {
	b.Helper()
	file := filepath.Join(b.moduleOf(unit), "main.tf")
	info, err := os.Stat(file)
	b.must(err)
	b.must(os.Chmod(file, 0o644))
	b.must(os.WriteFile(file, []byte(resource+gives(word)), 0o644))
	b.must(os.Chmod(file, info.Mode()))
	link = filepath.Join(b.TempDir(), "link")
	b.must(os.Link(file, link))
	return link
}

func TestEditedStoreReachesNoUnit(t *testing.T) {
	t.Parallel()
	b := newStoreBed(t)
	b.pull(storedCatalog("locked", "", ""))
	for _, dir := range []string{"dev", "prod", "plain", "past"} {
		b.stack(dir, "main")
	}
	b.plainIn("dev", "terragrunt stack run apply")
	link := b.editInPlace("dev"+unitA, "edited")
	b.shows(b.plainIn("plain", stackPlan), "<edited>")

	b.shows(b.in("prod", 0, stackPlan), "<locked>", "!<edited>", silent)
	b.shows(b.in("dev", 0, stackPlan), "No changes", "main.tf", "!<edited>")
	b.expect("", registry.Files{link: resource + gives("edited")}) // the repair has not written through the link

	const pastTheShim = `terragrunt stack generate; cd .terragrunt-stack/a; "$UNSHIMMED" plan`
	b.shows(b.in("past", 1, pastTheShim), tgcache.ErrRefilled.Error(), "!<edited>")
	b.shows(b.in("past", 0, pastTheShim), "<locked>", silent)
}

// The stack of the catalog has Terragrunt rewrite the template before it stores the source of the second unit.
func TestEditStaysInItsStoredCopy(t *testing.T) {
	t.Parallel()
	for name, plan := range map[string]string{"filled": stackPlan, "downloaded": `"$UNSHIMMED" run --all --no-stack-generate plan`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newStoreBed(t)
			files := storedCatalog("locked", "", "")
			files["other/terragrunt.hcl"] = files["unit/terragrunt.hcl"]
			files["env/terragrunt.stack.hcl"] = storedBlock("a") + strings.Replace(storedBlock("b"), "..//unit", "..//other", 1)
			files["net/main.tf"] += "module \"tags\" { source = \"./tags\" }\n"
			files["net/tags/main.tf"], files["link@"] = "", "net"
			b.pull(files)
			b.write("live/terragrunt.stack.hcl", remoteBlock("stack", "env", catalogURL+"//env?ref=main"))
			b.shows(b.in("live", 0, "terragrunt stack generate; "+plan), "<locked>", silent)

			const units = "live/.terragrunt-stack/env/.terragrunt-stack/"
			b.editInPlace(units+"a", "edited")
			b.shows(b.in(units+"b", 0, "terragrunt plan"), "<locked>", silent)
			b.stack("plain", "main")
			b.shows(b.plainIn("plain", stackPlan), "<locked>")
		})
	}
}

func TestStoredSourceMayBeChangedByItsUnit(t *testing.T) {
	t.Parallel()
	const hook = "before_hook \"edit\" {\ncommands = [\"plan\"]\n" +
		"execute = [\"sh\", \"-ec\", \"chmod u+w note.txt; printf x >>note.txt; echo >added.tf\"]\n}\n"
	for name, settings := range map[string]string{"linked": hook, "mutable": hook + "mutable = true\n"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newStoreBed(t)
			blocks := generates("replaced.tf", "overwrite", gives("generated")) + generates("main.tf", "skip", gives("skipped"))
			files := storedCatalog("locked", settings, blocks)
			files["net/note.txt"], files["unit/own.tf"] = "note", gives("own")
			if name == "mutable" { // before 1.1, Terragrunt cannot generate over a read-only file of its download
				files["net/replaced.tf"] = gives("replaced")
			}
			commit := b.pull(files)
			b.lockStored(commit, commit, "unit/terragrunt.hcl", files) // another package, whose stored source has the same name
			b.stack("live/dev", "main")
			b.stack("live/prod", commit)
			b.stack("past", "main")
			for range 2 {
				want := []string{"<locked>", "<generated>", "<own>", "!<replaced>", "!<skipped>", silent}
				b.shows(b.in("live", 0, stackPlan), want...)
				b.shows(b.in("past", 0, `terragrunt stack generate; cd .terragrunt-stack/a; "$UNSHIMMED" plan`), want...)
			}
			for _, dir := range []string{"live/dev", "live/prod", "past"} {
				b.expect(b.moduleOf(dir+unitA), registry.Files{"note.txt": "notexx"})
			}
		})
	}
}

// The edit might be the work of the hook, so it cannot be undone.
func TestEditedStoreIsRefusedBesideAHook(t *testing.T) {
	t.Parallel()
	for name, command := range map[string]string{"unknown": `get_env("HOOKED", "plan")`, "of the download": `"init-from-module"`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newStoreBed(t)
			b.pull(storedCatalog("locked", "after_hook \"h\" {\ncommands = ["+command+"]\nexecute = [\"true\"]\n}\n", ""))
			b.stack("dev", "main")
			b.stack("prod", "main")
			b.plainIn("dev", stackPlan)
			b.editInPlace("dev"+unitA, "edited")
			b.shows(b.in("prod", 1, stackPlan), tgcache.ErrNotLocked.Error(), "terragrunt/cas", "!<edited>")
			b.shows(b.sh(0, "cd prod; "+stackPlan), tgcache.ErrNotLocked.Error(), "<edited>")

			b.must(os.RemoveAll(b.copyOf("prod" + unitA)))
			b.sh(0, deleteStore)
			b.shows(b.in("prod", 0, stackPlan), "<locked>", silent)
		})
	}
}

func TestVariablesOfAHookKeepThePlanOfAnUnstampedCopy(t *testing.T) {
	t.Parallel()
	b := newStoreBed(t)
	const hook = "before_hook \"h\" {\ncommands = [\"plan\"]\nexecute = [\"sh\", \"-c\", \"echo >secret.auto.tfvars\"]\n}\n"
	b.pull(storedCatalog("first", hook, ""))
	b.stack("live", "main")
	b.plainIn("live", stackPlan+outDir)
	b.shows(b.in("live", 0, stackApply), applied, "!"+outdated)
}

func TestInitOfDependentsKeepsAPlanRefused(t *testing.T) {
	t.Parallel()
	b := newStoreBed(t)
	b.stack("live", "main")
	b.write("app/terragrunt.hcl", strings.Replace(dependsOn("../live"+unitA), "}", "mock_outputs = { x = 1 }\n}", 1))
	b.write("app/main.tf", resource)
	b.pull(storedCatalog("first", "", ""))
	b.in("live", 0, `terragrunt stack generate; cd .terragrunt-stack/a; terragrunt plan -out "$HOME/saved"`)
	b.pull(storedCatalog("second", "", ""))
	b.in("live", 0, "terragrunt stack generate; cd ../app; terragrunt run --all init")
	b.shows(b.in("live"+unitA, 1, `terragrunt apply "$HOME/saved"`), outdated, "!"+applied)
}

func TestUnwritableCopyIsRepairedAfterItsCure(t *testing.T) {
	t.Parallel()
	b := newStoreBed(t)
	b.pull(storedCatalog("locked", "", ""))
	b.stack("dev", "main")
	b.plainIn("dev", "terragrunt stack run apply")
	b.editInPlace("dev"+unitA, "edited")
	dir := b.moduleOf("dev" + unitA)
	b.must(os.Chmod(dir, 0o555))
	t.Cleanup(func() { _ = os.Chmod(dir, 0o755) })
	if probe := asUser("touch probe"); runIn(dir, probe) == nil {
		t.Skip("this user can write to any directory")
	}
	b.shows(b.in("dev", 1, stackPlan), "writable", "!Moved what differed", "!<edited>")
	b.must(os.Chmod(dir, 0o755))
	b.shows(b.in("dev", 0, stackPlan), "No changes", "!<edited>")
}

func runIn(dir string, line []string) error {
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Dir = dir
	return cmd.Run()
}

// Only the stamp knows that file, once it is no read-only link and the store has no listing of its commit.
func TestDataFileOfAFormerDownloadGoesWithoutTheStore(t *testing.T) {
	t.Parallel()
	b := newStoreBed(t)
	v1, v2 := registry.Files{"net/main.tf": resource, "net/old.json": "1"}, registry.Files{"net/main.tf": resource}
	b.tag("v1", v1)
	b.tag("v2", v2)
	b.lock(gitPackage, "", v1)
	b.unit("app", gitSource)
	b.in("app", 0, `"$UNSHIMMED" plan; `+deleteStore)
	b.lock(strings.Replace(gitPackage, "v1", "v2", 1), "", v2)
	b.unit("app", strings.Replace(gitSource, "v1", "v2", 1))
	b.in("app", 0, `"$UNSHIMMED" plan`)
	b.expect(b.copyOf("app"), registry.Files{"net/old.json": ""})
}

// Earlier releases have left such a copy as plain Terragrunt does, without a stamp.
func TestUnstampedStoredCopyKeepsItsStateAndPlan(t *testing.T) {
	t.Parallel()
	b := newStoreBed(t)
	b.pull(storedCatalog("first", "", ""))
	for _, dir := range []string{"dev", "prod"} {
		b.stack(dir, "main")
		b.plainIn(dir, "terragrunt stack run apply; cd .terragrunt-stack/a; terragrunt plan -replace=terraform_data.kept -out=saved")
	}
	b.shows(b.in("dev"+unitA, 0, "terragrunt apply saved"), "1 added, 0 changed, 1 destroyed", silent)
	b.shows(b.in("dev", 0, stackPlan), "No changes", silent)

	saved := filepath.Join(b.moduleOf("prod"+unitA), "saved")
	b.must(os.Link(saved, filepath.Join(b.home, "saved")))
	b.pull(storedCatalog("second", "", ""))
	b.shows(b.in("prod", 1, `terragrunt run --all apply "$HOME/saved"`), outdated, "!"+applied)
}

func TestSavedPlanIsRefusedOnceItsUnstampedCopyIsRestored(t *testing.T) {
	t.Parallel()
	b := newStoreBed(t)
	b.stack("live", "main", "main")
	const hook = "before_hook \"h\" {\ncommands = [\"plan\"]\nexecute = [\"sh\", \"-c\", \"printf built >fn.zip\"]\n}\n"
	files := storedCatalog("first", "mutable = true\n"+hook, "")
	files["net/fn.zip"] = "committed"
	b.pull(files)
	b.plainIn("live", stackPlan+outDir)
	b.write(filepath.Join(b.moduleOf("live/.terragrunt-stack/b"), "fn.zip"), "committed")
	b.shows(b.in("live", 0, stackApply+" --filter b"), applied) // which restores the copy of a
	b.shows(b.in("live", 1, stackApply+" --filter a"), outdated, "!"+applied)
	b.shows(b.in("live", 0, stackPlan+outDir+"; "+stackApply), applied)
	b.expect(b.moduleOf("live"+unitA), registry.Files{"fn.zip": "built"})
}

// Terragrunt runs init by itself in the copy of the new commit, where the shim sees no saved plan.
func TestAutomaticInitKeepsASavedPlanRefused(t *testing.T) {
	t.Parallel()
	const apply = `terragrunt apply "$HOME/saved"`
	for name, c := range map[string]struct{ settings, script string }{
		"an extra argument": {"extra_arguments \"p\" {\ncommands = [\"apply\"]\narguments = [\"HOME/saved\"]\n}\n", "terragrunt apply"},
		"a dependent":       {"", `(cd "$BUILD_WORKSPACE_DIRECTORY/app"; terragrunt init; terragrunt plan -out=saved); ` + apply},
		"past the shim":     {"", `"$UNSHIMMED" apply "$HOME/saved"`},
		"an unsaved plan":   {"", "terragrunt plan; " + apply},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newStoreBed(t)
			b.stack("live", "main")
			b.write("app/terragrunt.hcl", strings.Replace(dependsOn("../live"+unitA), "}", "mock_outputs = { x = 1 }\n}", 1))
			b.write("app/main.tf", resource)
			const enter, plan = "terragrunt stack generate; cd .terragrunt-stack/a; ", `terragrunt plan -out "$HOME/saved"; `
			settings := strings.Replace(c.settings, "HOME", b.home, 1)
			b.pull(storedCatalog("first", settings, ""))
			b.in("live", 0, enter+plan)
			b.pull(storedCatalog("second", settings, ""))
			b.shows(b.in("live", 1, enter+c.script), outdated, "!"+applied)
			b.shows(b.in("live", 0, enter+plan+c.script), applied, "<second>")
		})
	}
}

func TestUsedRunnerAppliesAnUnmarkedPlanOfAnotherJobAfterInit(t *testing.T) {
	t.Parallel()
	b := newStoreBed(t)
	b.stack("planner", "main")
	b.stack("runner", "main")
	b.pull(storedCatalog("first", "", ""))
	b.in("planner", 0, stackPlan+outDir)
	b.shows(b.in("runner", 0, stackApply), applied, silent)
	b.pull(storedCatalog("second", "", ""))
	b.plainIn("planner", stackPlan+outDir)
	b.shows(b.in("runner", 1, stackApply), outdated, "!"+applied)
	b.shows(b.in("runner", 0, "terragrunt stack run init --filter a; "+stackApply), applied, "<second>", silent)
}

func TestUsedRunnerAppliesOnlyACurrentPlanOfAStoredSource(t *testing.T) {
	t.Parallel()
	b := newStoreBed(t)
	b.stack("planner", "main")
	b.stack("runner", "main")
	b.pull(storedCatalog("first", "", ""))
	b.in("planner", 0, stackPlan+outDir)
	b.in("runner", 0, "terragrunt stack run init")
	b.pull(storedCatalog("second", "", ""))
	b.shows(b.in("runner", 1, "terragrunt stack run init; "+stackApply), outdated, "!"+applied)
	b.pull(storedCatalog("third", "", ""))
	b.in("planner", 0, stackPlan+outDir)
	b.shows(b.in("runner", 0, stackApply), applied, "<third>", silent)
}

func TestSavedPlanOfAStoredSourceIsRefusedAfterAPull(t *testing.T) {
	t.Parallel()
	b := newStoreBed(t)
	b.stack("live", "main")
	const hook = "before_hook \"h\" {\ncommands = [\"apply\"]\nexecute = [\"terraform\", \"validate\"]\n}\n"
	first := b.pull(storedCatalog("first", "", ""))
	b.in("live", 0, stackPlan+outDir)
	second := b.pull(storedCatalog("second", hook, ""))
	for _, script := range []string{
		stackApply,
		stackApply + " --filter a",
		"terragrunt stack output; " + stackApply,
		`cd .terragrunt-stack/a; terragrunt apply "$HOME/plans/.terragrunt-stack/a/tfplan.tfplan"`,
	} {
		b.shows(b.in("live", 1, script), outdated, "!"+applied)
	}
	b.in("live", 0, stackPlan+outDir)
	b.lockStored("main", first, "unit/terragrunt.hcl", storedCatalog("first", "", "")) // a revert, to a commit that has a copy
	b.shows(b.in("live", 1, stackApply), outdated, "!"+applied)

	b.lockStored("main", second, "unit/terragrunt.hcl", storedCatalog("second", hook, ""))
	b.must(os.RemoveAll(b.path("live/.terragrunt-stack"))) // as in another job
	b.shows(b.in("live", 0, stackApply), "<second>", silent)
}

func TestLeftOutUnitWithAStoredSourceStopsNoSavedPlan(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ plan, apply string }{
		"a reused directory": {stackPlan + outDir, stackApply},
		"one file":           {"terragrunt run --all -- plan -out=saved", "terragrunt run --all apply saved"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newStoreBed(t)
			b.stack("live", "main", "main")
			b.pull(storedCatalog("first", "", ""))
			b.in("live", 0, c.plan)
			b.pull(storedCatalog("second", "", ""))
			b.write("live/.terragrunt-excludes", "./.terragrunt-stack/b\n")
			b.shows(b.in("live", 0, c.plan+"; "+c.apply), applied, "<second>", silent)

			b.must(os.Remove(b.path("live/.terragrunt-excludes"))) // so the plan of the first commit is all that b has
			b.shows(b.in("live", 1, c.apply+" --filter b"), outdated, "!"+applied)
		})
	}
}

// Terragrunt runs init in the dependency's new copy, to read its outputs.
func TestDependencyWithAStoredSourceStopsNoSavedPlan(t *testing.T) {
	t.Parallel()
	b := newStoreBed(t)
	backend := generates("backend.tf", "overwrite", "terraform {\nbackend \"local\" { path = \""+b.home+"/state\" }\n}\n")
	b.pull(storedCatalog("first", "", backend))
	b.stack("live", "main")
	b.write("app/terragrunt.hcl", dependsOn("../live"+unitA)+"inputs = { x = dependency.d.outputs.first }\n")
	b.write("app/main.tf", resource)
	b.in("live", 0, "terragrunt stack run apply; cd ../app; terragrunt plan -out=saved")
	b.pull(storedCatalog("second", "", backend))
	b.shows(b.in("live", 0, "terragrunt stack generate; cd ../app; terragrunt apply saved"), applied, silent)
}

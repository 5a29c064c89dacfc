package tgcache_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

const catalogURL = "git::https://" + gitHost + "/infra/modules.git"

func remoteBlock(kind, name, source string) string {
	return fmt.Sprintf("%s %q {\npath = %[2]q\nsource = %q\n}\n", kind, name, source)
}

// catalogOf has a template whose plan shows the word once for its own files, and once for its source.
func catalogOf(word, ref string) registry.Files {
	return registry.Files{
		"net/main.tf":              gives("source-" + word),
		"unit/terragrunt.hcl":      "terraform {\nsource = \"" + catalogURL + "//net" + ref + "\"\n}\n",
		"unit/own.tf":              gives("template-" + word),
		"env/terragrunt.stack.hcl": remoteBlock("unit", "inner", catalogURL+"//unit"+ref),
	}
}

func TestRemoteTemplatesAreServed(t *testing.T) {
	bothWays(t, func(b *bed) {
		stack, want := "", []string{silent}
		for word, ref := range map[string]string{
			"tag": "?ref=v1", "branch": "?ref=feature/x&depth=1", "default": "", "commit": "?ref=0123456789abcdef0123456789abcdef01234567",
		} {
			b.lock(catalogURL+ref, "", catalogOf(word, ref))
			stack += remoteBlock("unit", word, catalogURL+"//unit"+ref)
			want = append(want, "<source-"+word+">", "<template-"+word+">")
		}
		b.lock("git::ssh://git@"+gitHost+"/infra/top.git?ref=v1", "", registry.Files{"terragrunt.hcl": "", "main.tf": gives("top")})
		stack += remoteBlock("unit", "top", "git::git@"+gitHost+":infra/top.git?ref=v1") + remoteBlock("stack", "env", catalogURL+"//env?ref=v1")
		b.write("live/terragrunt.stack.hcl", stack)
		b.write("live/.terragrunt-stack/commit/.terragrunt-cache/kept", "")
		locked := func(line string) string { return b.withMirror(0, "--locked", "sh", "-ec", "cd live; terragrunt "+line) }
		b.shows(locked("stack generate"), "Generating unit inner", silent)
		if isStored := b.env[len(b.env)-1] == "TG_EXPERIMENT=cas"; isStored && len(b.glob("live/*/commit/.terragrunt-cache/kept")) == 0 {
			b.Error("the generation has deleted a cached copy, which plain Terragrunt keeps")
		}
		b.shows(locked("run --all -- plan"), append(want, "<top>", "env/.terragrunt-stack/inner")...)
		locked("backend bootstrap --all")
		b.wasOffline()
	})
}

func TestPlainTerragruntIgnoresServedTemplates(t *testing.T) {
	bothWays(t, func(b *bed) {
		b.lock(gitPackage, "", catalogOf("locked", "?ref=v1"))
		b.tag("v1", catalogOf("moved", "?ref=v1"))
		b.write("live/terragrunt.stack.hcl", remoteBlock("unit", "a", catalogURL+"//unit?ref=v1"))
		generated := func() string { return fsutil.Load(b.path("live/.terragrunt-stack/a/own.tf")) }
		for _, step := range [][2]string{{"terragrunt", "locked"}, {`"$UNSHIMMED"`, "moved"}, {"terragrunt", "locked"}} {
			b.sh(0, "cd live; "+step[0]+" stack generate")
			b.shows(generated(), step[1])
		}
	})
}

func TestUnlockedTemplateIsNamed(t *testing.T) {
	bothWays(t, func(b *bed) {
		b.lock(gitPackage, "", catalogOf("locked", "?ref=v1"))
		b.tag("v2", registry.Files{"unit/terragrunt.hcl": "", "unit/main.tf": gives("unlocked")})
		b.write("live/terragrunt.stack.hcl", remoteBlock("unit", "a", catalogURL+"//unit?ref=v2"))
		b.shows(b.withMirror(1, "--locked", "terragrunt", "--working-dir=live", "stack", "run", "plan"), "template of live/", "providers_lock")
		b.wasOffline()
		b.shows(b.sh(0, "cd live; terragrunt stack run plan"), "<unlocked>", "warning: the template of")

		b.must(os.RemoveAll(b.path("live")))
		b.write("live/terragrunt.stack.hcl", remoteBlock("unit", "a", catalogURL+"//unit?ref=v1"))
		b.shows(b.withMirror(1, "--locked", "terragrunt", "--working-dir=live", "run", "--all", "--filter=[HEAD]", "plan"), "Git filter")
	})
}

func (b *bed) lockBranch(ref string, files registry.Files) tfversions.Block {
	commit := fmt.Sprintf("%040x", ref)
	b.write("BUILD.bazel", `tf_providers_lock(name = "providers_lock", requirements = ["..."])`)
	b.lockCommit(catalogURL+"?ref="+ref, commit, files)
	return recordstest.Module(catalogURL+"?ref="+ref, commit)
}

// dev has applied the branch work, which is merged now, and returns to main without locking. The locked commit of main is prod's.
func TestTemplateOfABranchThatIsLockedForOthersIsNotServed(t *testing.T) {
	bothWays(t, func(b *bed) {
		b.record("live/dev", map[string]tfversions.Block{"a": b.lockBranch("work", ownFiles("work"))})
		b.record("live/prod", map[string]tfversions.Block{"a": b.lockBranch("main", ownFiles("main"))})
		b.stack("live/dev", "main")
		b.stack("live/prod", "main")
		b.shows(b.sh(1, "cd live/dev; terragrunt stack run plan"), tgcache.ErrNotLocked.Error()) // Terragrunt asks the server for the tip
		b.shows(b.sh(0, "cd live/prod; terragrunt stack run plan"), "<main>", silent)
	})
}

// The next lock would not change what the new unit b runs, and it never records extra. Only c has applied another ref.
func TestUnitThatSharesTheCommitOfItsStackRuns(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	files := ownFiles("locked")
	files["env/extra/terragrunt.hcl"], files["env/extra/main.tf"] = "", gives("extra")
	main, work := b.lockBranch("main", files), b.lockBranch("work", files)
	b.record("live", map[string]tfversions.Block{"a": main, "env": main, "env/.terragrunt-stack/a": main, "c": work})
	b.stack("live", "main", "main", "main")
	b.write("live/terragrunt.stack.hcl", fsutil.Load(b.path("live/terragrunt.stack.hcl"))+
		remoteBlock("stack", "env", catalogURL+"//env?ref=main"))
	b.sh(0, "cd live; terragrunt stack generate")
	b.shows(b.sh(0, "cd live/.terragrunt-stack/b; terragrunt plan"), "<locked>")
	b.shows(b.sh(0, "cd live/.terragrunt-stack/env/extra; terragrunt plan"), silent)
	b.shows(b.sh(1, "cd live/.terragrunt-stack/c; terragrunt plan"), records.ErrSwitchedRef.Error())
}

// Before any other command, --source-update makes Terragrunt delete the generated directories.
func TestSourceUpdateKeepsTheStateOfADestroy(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.env = append(b.env, "TG_EXPERIMENT=cas")
	b.lock(mainPackage, "", registry.Files{
		"unit/main.tf": resource,
		"unit/terragrunt.hcl": "remote_state {\nbackend = \"local\"\nconfig = { path = \"${get_terragrunt_dir()}/terraform.tfstate\" }\n" +
			"generate = { path = \"backend.tf\", if_exists = \"overwrite\" }\n}\n",
	})
	b.stack("live", "main")
	for _, destroy := range []string{
		"terragrunt stack run destroy --source-update",
		"TG_SOURCE_UPDATE=true terragrunt destroy --all",
		"terragrunt stack run --source-update -- apply -destroy",
		"TG_SOURCE_UPDATE=true terragrunt stack run plan --source-update=false; terragrunt stack run destroy",
	} {
		b.shows(b.locked(0, "cd live; terragrunt stack run apply; "+destroy), "1 destroyed")
	}
}

func TestFailedFetchOfACatalogIsNotRepeated(t *testing.T) {
	b := newBed(t)
	b.lock(mainPackage, "", ownFiles("locked"))
	b.stack("live", "main", "main", "main")
	cache, fetches, unreachable := b.cache(), 0, errors.New("the server is unreachable")
	cache.Fetch = func(m stage.RemoteModule) (stage.RemoteModule, error) {
		fetches++
		return m, unreachable
	}
	command, _ := tgcache.ParseCommand([]string{"stack", "generate"}, b.path("live"), func(string) string { return "" })
	_, err := cache.GenerateStacks(b.Context(), command, process.Terminal{}, "terragrunt", nil)
	if !errors.Is(err, unreachable) || fetches != 1 {
		t.Errorf("got %v after %d fetches", err, fetches)
	}
}

// A unit is added to a stack, and tried before locking. Its package is locked, but the lock file has no record of its template.
func TestNewUnitWithAStoredSource(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.env = append(b.env, "TG_EXPERIMENT=cas")
	unit := "terraform {\nsource = \"..//net\"\n" + withStore + "}\n"
	files := registry.Files{"unit/terragrunt.hcl": unit, "new/terragrunt.hcl": unit, "net/main.tf": gives("locked")}
	commit := b.catalog().Commit(files)
	b.catalog().TagAnnotated("v1", commit)
	b.write("live/terragrunt.stack.hcl", remoteBlock("unit", "new", catalogURL+"//new?ref=v1"))

	b.lock(gitPackage, "", files).Commit = commit
	b.shows(b.sh(1, "cd live; terragrunt stack generate"), "providers_lock", "!listed")

	b.lockStored("v1", commit, "unit/terragrunt.hcl", files) // another template has the objects of the same ref
	b.shows(b.locked(0, "cd live; terragrunt stack run plan"), "<locked>", silent)
}

// Another template was first locked after the tag had moved, so its record lacks the tag, after which Terragrunt names the unit's copy.
func TestTemplateIsServedWithItsOwnObjects(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.env = append(b.env, "TG_EXPERIMENT=cas")
	files := registry.Files{"unit/terragrunt.hcl": "terraform {\nsource = \"..//net\"\n" + withStore + "}\n", "net/main.tf": resource}
	files["later/terragrunt.hcl"], files["new/terragrunt.hcl"] = files["unit/terragrunt.hcl"], files["unit/terragrunt.hcl"]
	commit := b.catalog().Commit(files)
	b.catalog().TagAnnotated("v1", commit)
	b.lockStored("v1", commit, "unit/terragrunt.hcl", files)
	b.stack("live", "v1")
	b.locked(0, "cd live; terragrunt stack run apply")

	object := b.run(0, "sh", "-ec", "git clone -q "+catalogAddress+" ../clone; git -C ../clone cat-file commit v1")
	own := fmt.Sprintf("%q", fact.ModuleCallsKey(gitPackage, "unit/terragrunt.hcl"))
	later := fmt.Sprintf(`%q: {"tool": "terraform", "template": {"commit_object": %q}},`,
		fact.ModuleCallsKey(gitPackage, "later/terragrunt.hcl"), base64.StdEncoding.EncodeToString([]byte(object)))
	b.write("MODULE.bazel.lock", strings.Replace(fsutil.Load(b.path("MODULE.bazel.lock")), own, later+own, 1))
	b.shows(b.locked(0, "cd live; terragrunt stack run plan"), "No changes", silent)

	// Git has one object for a ref. Neither the later template nor a new one may decide it for the unit, even if its block comes first.
	stack := fsutil.Load(b.path("live/terragrunt.stack.hcl"))
	for _, template := range []string{"later", "new"} {
		b.write("live/terragrunt.stack.hcl", remoteBlock("unit", template, catalogURL+"//"+template+"?ref=v1")+stack)
		b.shows(b.locked(0, "cd live; terragrunt stack generate; cd .terragrunt-stack/a; terragrunt plan"), "No changes", silent)
		b.shows(b.locked(0, "cd live/.terragrunt-stack/"+template+"; terragrunt plan"), "1 to add", silent)
	}

	// Each stack keeps its names, whether it is generated alone or from the top.
	b.write("earlier/terragrunt.stack.hcl", remoteBlock("unit", "later", catalogURL+"//later?ref=v1"))
	b.locked(0, "cd earlier; terragrunt stack run apply; cd ..; terragrunt stack generate")
	for _, unit := range []string{"earlier/.terragrunt-stack/later", "live/.terragrunt-stack/a"} {
		b.shows(b.locked(0, "cd "+unit+"; terragrunt plan"), "No changes", silent)
	}
}

func TestGenerationLogsAsAsked(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lock(mainPackage, "", ownFiles("locked"))
	b.stack("live", "main")
	b.shows(b.locked(0, "cd live; terragrunt stack generate --log-format json"), `"msg":"Generating unit a`)
	b.shows(b.locked(0, "cd live; terragrunt stack run --log-level=warn -- plan -no-color"), "<locked>")
}

// The unit's own template has named main all along, so only the record of its remote stack shows the return.
func TestRemoteStackThatReturnsToTheBranchOfItsUnitsIsNotServed(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	main, work := b.lockBranch("main", ownFiles("main")), b.lockBranch("work", ownFiles("work"))
	b.record("dev", map[string]tfversions.Block{"env": work, "env/.terragrunt-stack/a": main})
	b.record("prod", map[string]tfversions.Block{"env": main, "env/.terragrunt-stack/a": main})
	for _, dir := range []string{"dev", "prod"} {
		b.write(dir+"/terragrunt.stack.hcl", remoteBlock("stack", "env", catalogURL+"//env?ref=main"))
	}
	b.shows(b.sh(1, "cd dev; terragrunt stack run plan"), tgcache.ErrNotLocked.Error())
	b.shows(b.sh(0, "cd prod; terragrunt stack run plan"), silent)
}

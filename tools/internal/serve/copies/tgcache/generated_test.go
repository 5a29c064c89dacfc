package tgcache_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	catalogAddress = "https://" + gitHost + "/infra/modules.git"
	mainPackage    = catalogURL + "?ref=main"
	someCommit     = "0123456789abcdef0123456789abcdef01234567"
	withStore      = "update_source_with_cas = true\n"
)

// ownFiles is a catalog whose unit deploys the files of its template.
func ownFiles(word string) registry.Files {
	return registry.Files{
		"unit/terragrunt.hcl": "", "unit/main.tf": gives(word),
		"env/terragrunt.stack.hcl": remoteBlock("unit", "a", catalogURL+"//unit?ref=main"),
	}
}

func (b *bed) catalog() *registry.Repository { return b.reg.Host(gitHost).Repository("infra/modules") }

// stack writes a stack file whose units a, b and so on take the template of ownFiles at some refs.
func (b *bed) stack(dir string, refs ...string) {
	text := ""
	for i, ref := range refs {
		block := remoteBlock("unit", string(rune('a'+i)), catalogURL+"//unit?ref=REF")
		text += strings.Replace(block, "REF", ref, 1) // an expression must not be quoted
	}
	b.write(dir+"/terragrunt.stack.hcl", text)
}

// hasGenerated checks the units of stack against the words of ownFiles.
func (b *bed) hasGenerated(dir string, words ...string) {
	b.Helper()
	for i, word := range words {
		b.expect(b.path(dir), registry.Files{fmt.Sprintf(".terragrunt-stack/%c/main.tf", 'a'+i): gives(word)})
	}
}

func (b *bed) locked(code int, script string) string {
	b.Helper()
	return b.withMirror(code, "--locked", "sh", "-ec", script)
}

// withMovedBranch is bothWays with a locked branch main, whose tip has other files.
func withMovedBranch(t *testing.T, test func(*bed)) {
	bothWays(t, func(b *bed) {
		b.lock(mainPackage, "", ownFiles("locked"))
		b.tag("v2", ownFiles("moved"))
		test(b)
	})
}

func TestUnlockedRefUnlocksNoOther(t *testing.T) {
	withMovedBranch(t, func(b *bed) {
		b.stack("live/dev", "v2", "main")
		b.stack("live/prod", "main")
		b.locked(1, "cd live; terragrunt stack generate")
		b.shows(b.sh(1, "cd live; terragrunt stack generate"), "providers_lock", "!Generating")
		b.wasOffline()
		b.stack("live/dev", "v2")
		b.shows(b.sh(0, "cd live; terragrunt stack generate"), "not locked")
		b.hasGenerated("live/dev", "moved")
		b.hasGenerated("live/prod", "locked")
	})
}

func TestUnreadBlockIsNotLocked(t *testing.T) {
	withMovedBranch(t, func(b *bed) {
		b.stack("live", `${try(get_env("CATALOG"), "v2")}`)
		b.shows(b.locked(1, "cd live; terragrunt stack generate"), "get_env")
		b.sh(0, "cd live; terragrunt stack generate")
		b.stack("live", `${try(get_env("CATALOG"), "v2")}`, "main")
		b.shows(b.sh(1, "cd live; terragrunt stack generate"), "get_env")
		b.write("live/.terragrunt-stack/b/terragrunt.hcl", "")
		b.write("live/.terragrunt-stack/b/main.tf", gives("locked"))
		b.hasGenerated("live", "moved", "locked")
		b.shows(b.locked(1, "cd live/.terragrunt-stack/a; terragrunt plan"), "not locked", "!<moved>")
		b.shows(b.locked(0, "cd live/.terragrunt-stack/b; terragrunt plan"), "<locked>", silent)
	})
}

func TestGenerationChangesNoOtherRepository(t *testing.T) {
	bothWays(t, func(b *bed) {
		b.lock(catalogURL+"?ref="+someCommit, "", ownFiles("locked"))
		b.stack("live", someCommit)
		script := "cd ../../clone && git fetch -q --prune && git hash-object -w --stdin </dev/null"
		b.write("live/terragrunt.stack.hcl", fsutil.Load(b.path("live/terragrunt.stack.hcl"))+
			fmt.Sprintf("locals {\nfetched = run_cmd(\"sh\", \"-c\", %q)\n}\n", script))
		b.run(0, "sh", "-ec", "cd ..; git init -q origin; git -C origin -c user.name=a -c user.email=a@acme.test commit -q --allow-empty -m a;"+
			"git clone -q origin clone; git -C clone branch mine; git -C clone checkout -q --detach")
		b.locked(0, "cd live; terragrunt stack generate")
		b.hasGenerated("live", "locked")
		const emptyFile = "e69de29bb2d1d6434b8b29ae775ad8c2e48c5391" // the catalog has one too
		b.run(0, "sh", "-ec", "cd ../clone; git rev-parse --verify refs/heads/mine; git cat-file -e "+emptyFile)
	})
}

func TestURLsAreConfirmed(t *testing.T) {
	withMovedBranch(t, func(b *bed) {
		b.lock(strings.Replace(mainPackage, ".git?", "?", 1), "", ownFiles("locked"))
		b.reg.Host(gitHost).Repository("infra/modules-extra").Commit(ownFiles("extra"))
		short := strings.TrimSuffix(catalogURL, ".git")
		b.write("both/terragrunt.stack.hcl", remoteBlock("unit", "a", short+"//unit?ref=main")+remoteBlock("unit", "b", short+"-extra.git//unit"))
		b.sh(0, "cd both; terragrunt stack generate")
		b.hasGenerated("both", "locked", "extra")

		b.stack("live", "main")
		b.run(0, "git", "clone", "-q", catalogAddress, "../fork")
		b.write("../gitconfig", fmt.Sprintf("[url %q]\ninsteadOf = %s\n", b.path("../fork"), catalogAddress))
		b.env = append(b.env, "GIT_CONFIG_GLOBAL="+b.path("../gitconfig"))
		b.shows(b.locked(1, "cd live; terragrunt stack generate"), "insteadOf")
		b.sh(1, "cd live; terragrunt stack generate")
		b.expect(b.path("live"), registry.Files{".terragrunt-stack/a/main.tf": ""})
	})
}

func TestSimilarRefsGetTheirOwnFiles(t *testing.T) {
	withMovedBranch(t, func(b *bed) {
		for ref, word := range map[string]string{"main&depth=1": "shallow", "release": "short", "release/1.0": "long"} {
			b.lock(catalogURL+"?ref="+ref, "", ownFiles(word))
		}
		b.stack("live/dev", "main&depth=1")
		b.stack("live/prod", "main", "release", "release/1.0")
		b.locked(0, "cd live; terragrunt stack generate")
		b.hasGenerated("live/dev", "shallow")
		b.hasGenerated("live/prod", "locked", "short", "long")
		b.stack("live/prod", "main", "main&depth=1")
		b.sh(1, "cd live; terragrunt stack generate")
		b.hasGenerated("live/prod", "locked", "short")
		b.wasOffline()
	})
}

func TestWholeRepositoryIsServedUnderAnyRef(t *testing.T) {
	bothWays(t, func(b *bed) {
		stack, words := "", []string{}
		commit := b.catalog().Commit(registry.Files{"terragrunt.hcl": "", "main.tf": gives("ref0")})
		b.lockStored(commit, commit, "terragrunt.hcl", registry.Files{"terragrunt.hcl": "", "main.tf": gives("ref0")})
		b.reg.Reset()
		for i, ref := range []string{commit, someCommit[:8], "refs/heads/main", "refs/tags/v1", "release", "release/1.0"} {
			words = append(words, fmt.Sprint("ref", i))
			if ref != commit {
				b.lock(catalogURL+"?ref="+ref, "", registry.Files{"terragrunt.hcl": "", "main.tf": gives(words[i])})
			}
			stack += remoteBlock("unit", string(rune('a'+i)), catalogURL+"?ref="+ref)
		}
		b.write("live/terragrunt.stack.hcl", stack)
		b.locked(0, "cd live; terragrunt stack generate; terragrunt stack generate")
		b.hasGenerated("live", words...)
		b.wasOffline()
	})
}

func TestStacksGetTheirOwnCommits(t *testing.T) {
	withMovedBranch(t, func(b *bed) {
		b.lock(module.AtCommit(mainPackage, someCommit), "", ownFiles("pinned")).Commit = someCommit
		b.record("live/dev", map[string]tfversions.Block{"b": recordstest.Module(mainPackage, someCommit)})
		b.stack("live/dev", "main", "main") // the first is excluded, and so has no record
		b.write("live/prod/terragrunt.stack.hcl", remoteBlock("stack", "env", catalogURL+"//env?ref=main"))
		b.locked(0, "terragrunt --working-dir live stack generate")
		b.hasGenerated("live/dev", "pinned", "pinned")
		b.shows(b.locked(0, "cd live/dev/.terragrunt-stack/a; terragrunt plan"), "<pinned>", silent)
		b.hasGenerated("live/prod/.terragrunt-stack/env", "locked")
		b.shows(b.locked(0, "cd live/prod/.terragrunt-stack/env; terragrunt run --all plan"), "<locked>", silent)
		b.wasOffline()
	})
}

func TestListedTemplatesAreDownloaded(t *testing.T) {
	withMovedBranch(t, func(b *bed) {
		b.write("live/dev/BUILD.bazel", "# tf:terragrunt listed\n")
		b.stack("live/dev", "main", `${try(get_env("CATALOG"), "v2")}`)
		b.stack("live/prod", "main")
		b.shows(b.locked(0, "cd live; terragrunt stack generate"), silent)
		b.hasGenerated("live/dev", "moved", "moved")
		b.hasGenerated("live/prod", "locked")
		b.stack("live/dev", "main")
		b.must(os.RemoveAll(b.path("live/dev/.terragrunt-stack")))
		b.shows(b.locked(0, "cd live/dev; terragrunt stack run plan"), "<moved>", silent)
		b.shows(b.sh(0, "cd live/dev/.terragrunt-stack/a; terragrunt plan"), "<moved>", silent)
	})
}

func TestUnitFromAMovedRefIsNotLocked(t *testing.T) {
	withMovedBranch(t, func(b *bed) {
		const plan = "cd live/.terragrunt-stack/a; terragrunt plan"
		generate := func(files registry.Files) {
			b.catalog().Commit(files)
			b.run(0, "sh", "-ec", `cd live; "$UNSHIMMED" stack generate`)
		}
		b.stack("live", "main")
		files := ownFiles("locked")
		generate(files)
		b.shows(b.locked(0, plan), "<locked>", silent)

		files["unit/more.tf"] = gives("more")
		generate(files)
		b.shows(b.locked(1, plan), "more.tf", "delete it", "!<more>")

		generate(ownFiles("moved"))
		b.shows(b.locked(1, plan), "stack generate", "!<moved>")
		b.shows(b.locked(1, "cd live; terragrunt run --all --no-stack-generate --filter a plan"), "not locked", "!<moved>")
		b.shows(b.sh(0, plan), "not locked", "<moved>")
	})
}

// Plain Terragrunt is the twin. Its store keeps a generated directory, and without the store only a failed generation does.
func TestGenerationKeepsTheStatesThatTerragruntKeeps(t *testing.T) {
	bothWays(t, func(b *bed) {
		for _, version := range []string{"v1", "v2"} {
			b.lock(catalogURL+"?ref="+version, "", ownFiles(version))
			b.tag(version, ownFiles(version))
		}
		for _, ref := range []string{"v1", "v2", "v1", "absent", "v1"} {
			for _, dir := range []string{"plain", "ours"} {
				b.stack(dir, ref)
				b.write(dir+"/.terragrunt-stack/a/.terragrunt-cache/copy/terraform.tfstate", "state")
			}
			code := map[string]int{"absent": 1}[ref]
			b.run(code, "sh", "-ec", `cd plain; "$UNSHIMMED" stack generate`)
			b.sh(code, "cd ours; terragrunt stack generate")
			for _, name := range []string{".terragrunt-stack/a/.terragrunt-cache/copy/terraform.tfstate", ".terragrunt-stack/a/main.tf"} {
				b.expect(b.path("ours"), registry.Files{name: fsutil.Load(b.path("plain/" + name))})
			}
		}
	})
}

func TestTemplateWritesNothingOutsideItsUnit(t *testing.T) {
	bothWays(t, func(b *bed) {
		files := ownFiles("locked")
		files["unit/terragrunt.values.hcl@"] = b.path("kept")
		files["env/terragrunt.stack.hcl"] = strings.Replace(files["env/terragrunt.stack.hcl"], `path = "a"`, `path = "../../../../out"`, 1)
		b.lock(mainPackage, "", files).Commit = someCommit
		b.write("kept", "mine")
		b.write("live/terragrunt.stack.hcl", "unit \"a\" {\npath = \"a\"\nvalues = { a = 1 }\nsource = \""+catalogURL+"//unit?ref=main\"\n}\n")
		b.locked(0, "cd live; terragrunt stack generate")
		b.write("live/terragrunt.stack.hcl", remoteBlock("stack", "env", catalogURL+"//env?ref=main"))
		b.sh(1, "cd live; terragrunt stack generate")
		b.expect(b.top, registry.Files{"kept": "mine", "out/main.tf": ""})
	})
}

// lockStored locks a commit of the catalog under a ref, with the Git objects that locking records for update_source_with_cas.
func (b *bed) lockStored(ref, commit, file string, files registry.Files) {
	b.lock(catalogURL+"?ref="+ref, "", files).Commit = commit
	clone := b.TempDir()
	b.run(0, "git", "clone", "-q", catalogAddress, clone)
	template := &fact.Template{Commit: []byte(b.run(0, "git", "-C", clone, "cat-file", "commit", commit))}
	if strings.HasPrefix(ref, "v") {
		template.Tag = []byte(b.run(0, "git", "-C", clone, "cat-file", "tag", ref))
	}
	objects, archive := module.PackGitObjects(template.Commit, template.Tag)
	template = module.WithoutText(template)
	served := stage.RemoteModule{Source: objects.NameFor(catalogURL + "?ref=" + ref), Package: objects.Package}
	served.Archive = filepath.Join(b.home, objects.Package.SHA256)
	b.write(served.Archive, string(archive))
	b.mirror.Modules = append(b.mirror.Modules, served)
	key := fact.ModuleCallsKey(catalogURL+"?ref="+ref, file)
	b.facts[key] = map[string]any{"tool": b.tool, "template": template}
	b.saveFacts()
}

func (b *bed) saveFacts() {
	b.must(fsutil.SaveJSON(b.path("MODULE.bazel.lock"), map[string]any{
		"lockFileVersion": 24, "facts": map[string]any{"@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories": b.facts},
	}))
}

func TestStoredSourceRunsWhereItsStateIs(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"main", "v1", "commit"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			b := newRealBed(t, "terraform")
			b.env = append(b.env, "TG_EXPERIMENT=cas")
			files := registry.Files{
				"unit/terragrunt.hcl":      "terraform {\nsource = \"..//net\"\n" + withStore + "}\n",
				"env/terragrunt.stack.hcl": "unit \"a\" {\npath = \"a\"\nsource = \"..//unit\"\n" + withStore + "}\n",
				"net/main.tf":              gives("locked"), "run.sh*": "", "link@": "net",
			}
			b.catalog().Commit(ownFiles("parent"))
			commit := b.catalog().Commit(files)
			b.catalog().TagAnnotated("v1", commit)
			ref := strings.Replace(kind, "commit", commit, 1)
			b.stack("live", ref)
			if kind == "v1" {
				b.write("live/terragrunt.stack.hcl", remoteBlock("stack", "env", catalogURL+"//env?ref=v1"))
			}
			b.lockStored(ref, commit, "unit/terragrunt.hcl", files)
			b.run(0, "sh", "-ec", `cd live; XDG_CACHE_HOME="$HOME/other" "$UNSHIMMED" stack run apply --tf-path `+b.program)
			files["net/main.tf"] = gives("moved")
			b.catalog().Commit(files)
			requests := len(b.reg.Requests())
			b.shows(b.locked(0, "cd live; terragrunt stack run plan"), "No changes", silent)
			if sent := len(b.reg.Requests()) - requests; sent > 0 {
				b.Errorf("%d requests", sent)
			}
			if kind != "main" {
				return
			}
			b.run(0, "sh", "-ec", `cd live; "$UNSHIMMED" stack generate`)
			b.shows(b.locked(1, "cd live/.terragrunt-stack/a; terragrunt plan"), "not locked", "!<moved>")

			files["submodule/main.tf"] = "" // the locked files are not the tree of the commit
			b.lockStored(ref, commit, "unit/terragrunt.hcl", files)
			b.shows(b.locked(1, "cd live; terragrunt stack generate"), "update_source_with_cas")
			b.shows(b.sh(1, "cd live; terragrunt stack generate"), "tf:terragrunt listed")
		})
	}
}

func TestConvertedFactKeepsTheStateOfAForgottenTag(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, "terraform")
	b.env = append(b.env, "TG_EXPERIMENT=cas")
	files := registry.Files{"unit/terragrunt.hcl": "terraform {\nsource = \"..//net\"\n" + withStore + "}\n", "net/main.tf": gives("locked")}
	commit := b.catalog().Commit(files)
	b.catalog().TagAnnotated("v1", commit)
	b.stack("live", "v1")
	b.lockStored("v1", commit, "unit/terragrunt.hcl", files)
	served := b.mirror.Modules[len(b.mirror.Modules)-1]
	_, head, _ := fact.CutObjectsName(served.Source)
	objects, err := module.ReadGitObjects(served.Archive, fact.GitObjects{Head: head, Package: served.Package})
	b.must(err)
	const commitLock = "git init -q; git add MODULE.bazel.lock; git -c user.name=a -c user.email=a@acme.test commit -qm a"
	converted := fsutil.Load(b.path("MODULE.bazel.lock"))
	b.facts[fact.ModuleCallsKey(catalogURL+"?ref=v1", "unit/terragrunt.hcl")] = map[string]any{"tool": b.tool, "template": objects}
	b.saveFacts()
	b.run(0, "sh", "-ec", commitLock)
	b.locked(0, "cd live; terragrunt stack run apply")

	b.write("MODULE.bazel.lock", converted)
	_, withoutTag := module.PackGitObjects(objects.Commit, nil)
	b.write(served.Archive, string(withoutTag))
	b.shows(b.locked(0, "cd live; terragrunt stack run plan"), "No changes", "!no longer has")
	b.run(0, "sh", "-ec", commitLock)
	b.shows(b.locked(0, "cd live; terragrunt stack run plan"), "No changes", "!no longer has")

	b.run(0, "sh", "-ec", "rm -rf .git; "+commitLock) // as in a shallow clone
	if out := b.locked(0, "cd live; terragrunt stack run plan"); strings.Count(out, "no longer has") != 1 {
		t.Errorf("want one warning of the tag:\n%s", out)
	}
}

func TestUnreadStackGetsNoCommitOfItsNeighbor(t *testing.T) {
	withMovedBranch(t, func(b *bed) {
		b.stack("live/dev", `${try(get_env("CATALOG"), "main")}`)
		b.stack("live/prod", "main")
		b.sh(0, "cd live; terragrunt stack generate")
		b.hasGenerated("live/dev", "moved")
		b.hasGenerated("live/prod", "locked")
	})
}

func TestUnitInsideATemplateIsLocked(t *testing.T) {
	bothWays(t, func(b *bed) {
		files := ownFiles("outer")
		files["unit/inner/terragrunt.hcl"], files["unit/inner/main.tf"] = "", gives("inner")
		b.lock(mainPackage, "", files)
		b.stack("live", "main")
		b.shows(b.locked(0, "cd live; terragrunt stack generate; cd .terragrunt-stack/a/inner; terragrunt plan"), "<inner>")
	})
}

// The lock has this repository with .git at its end. Terragrunt's store gives Git the address as it is written.
func TestWebAddressIsServed(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, "terraform")
	b.env = append(b.env, "TG_EXPERIMENT=cas")
	b.lock("git::https://github.com/infra/modules.git?ref=main", "", ownFiles("locked"))
	b.reg.Host("github.com").Repository("infra/modules").Commit(ownFiles("moved"))
	b.write("live/terragrunt.stack.hcl", remoteBlock("unit", "a", "https://github.com/infra/modules//unit?ref=main"))
	b.shows(b.sh(0, "cd live; terragrunt stack run plan"), "<locked>", silent)
	b.wasOffline()
}

// The store of newer Terragrunt releases formats the stack file of every template. Here, hcl fmt does the same.
func TestFormattedStackFileIsLocked(t *testing.T) {
	t.Parallel()
	const generated, plan = "live/.terragrunt-stack/env/terragrunt.stack.hcl", "cd live/.*-stack/env/.*-stack/a; terragrunt plan"
	b := newRealBed(t, "terraform")
	b.lock(mainPackage, "", ownFiles("locked"))
	b.write("live/terragrunt.stack.hcl", remoteBlock("stack", "env", catalogURL+"//env?ref=main"))
	b.locked(0, "cd live; terragrunt stack generate")
	b.run(0, b.terragrunt, "hcl", "fmt", "--file", generated)
	b.shows(fsutil.Load(b.path(generated)), "  path   =")
	b.shows(b.locked(0, plan), "<locked>", silent)

	b.write(generated, strings.Replace(fsutil.Load(b.path(generated)), "ref=main", "ref=v2", 1))
	b.shows(b.locked(1, plan), "differs from it: terragrunt.stack.hcl")
}

func TestCommitIsServedUnderAnyNameOfTheRemote(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, "terraform")
	b.write("../gitconfig", "[clone]\ndefaultRemoteName = upstream\n")
	b.env = append(b.env, "TG_NO_CAS=true", "GIT_CONFIG_GLOBAL="+b.path("../gitconfig"))
	b.lock(catalogURL+"?ref="+someCommit, "", ownFiles("locked"))
	b.stack("live", someCommit)
	b.locked(0, "cd live; terragrunt stack generate")
	b.hasGenerated("live", "locked")
}

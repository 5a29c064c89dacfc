package tgcache_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// checkUnit is the check before each command of the tool, for a unit without a source.
func (b *bed) checkUnit(cache tgcache.Cache, dir string) error {
	b.write(dir+"/terragrunt.hcl", "")
	return cache.Check(b.Context(), b.path(dir), b.path(dir+"/.terragrunt-cache/a/b"), tfcli.UsesConfiguration)
}

func TestUnitThatALockedStackLacksIsNotLocked(t *testing.T) {
	b := newBed(t)
	files := ownFiles("locked")
	b.lock(mainPackage, "", files)
	b.write("live/terragrunt.stack.hcl", remoteBlock("stack", "env", catalogURL+"//env?ref=main"))
	const env = "live/.terragrunt-stack/env"
	b.write(env+"/terragrunt.stack.hcl", files["env/terragrunt.stack.hcl"])
	b.write(env+"/.terragrunt-stack/a/main.tf", gives("locked"))
	b.must(b.checkUnit(b.cache(), env+"/.terragrunt-stack/a"))
	if err := b.checkUnit(b.cache(), env+"/.terragrunt-stack/added"); !errors.Is(err, tgcache.ErrNotLocked) {
		t.Errorf("got %v", err)
	}
}

func TestOnlyAnUnknownSourceUnlocksALocalStack(t *testing.T) {
	for name, c := range map[string]struct {
		block     string
		isRefused bool
	}{
		"unknown path":                {`source = "../unit"` + "\npath = get_env(\"A\")", false},
		"syntax error":                {`source = = `, false},
		"unknown source":              {"source = get_env(\"A\")\npath = \"a\"", true},
		"unknown path, remote source": {`source = "` + catalogURL + "\"\npath = get_env(\"A\")", true},
	} {
		b := newBed(t)
		b.write("unit/terragrunt.hcl", "")
		b.write("live/terragrunt.stack.hcl", "unit \"a\" {\n"+c.block+"\n}\n")
		cache := b.cache()
		for _, cache.OnlyLocked = range []bool{false, true} {
			err, want := b.checkUnit(cache, "live/.terragrunt-stack/a"), c.isRefused && cache.OnlyLocked
			if isLocal := cache.LocalDir(b.path("live")) != ""; (err != nil) != want || isLocal == want {
				t.Errorf("%s, --locked=%t: got %v, and local is %t", name, cache.OnlyLocked, err, isLocal)
			}
		}
	}
}

func TestCheckOfAUnitUnpacksOnlyItsOwnTemplate(t *testing.T) {
	b := newBed(t)
	b.lock(mainPackage, "", ownFiles("locked"))
	b.lock(gitPackage, "", ownFiles("other"))
	b.stack("live", "main", "v1")
	b.write("live/.terragrunt-stack/a/main.tf", gives("locked"))
	cache, unpacked := b.cache(), 0
	cache.Fetch = func(m stage.RemoteModule) (stage.RemoteModule, error) {
		unpacked++
		return m, nil
	}
	if cache.Local = cache.LocalDir(b.path("live/.terragrunt-stack/a")); cache.Local != "" {
		t.Errorf("%s counts as local", cache.Local)
	}
	b.must(b.checkUnit(cache, "live/.terragrunt-stack/a"))
	cache.Local = b.path("live") // so the stack file is not read
	b.must(b.checkUnit(cache, "live/.terragrunt-stack/b"))
	if unpacked != 1 {
		t.Errorf("%d packages were unpacked", unpacked)
	}
}

func TestOtherBracketsAreNoGitFilter(t *testing.T) {
	withMovedBranch(t, func(b *bed) {
		b.stack("live", "main")
		b.write("live/.terragrunt-filters", "# not [main...HEAD]\n")
		b.shows(b.locked(0, `cd live; terragrunt stack generate --feature 'zones=["a"]'`), silent)
		b.hasGenerated("live", "locked")
		b.shows(b.locked(1, "cd live; terragrunt stack generate --filter '[HEAD]' --filter a"), "Git filter")
	})
}

func TestSourceMapReachesAnotherRemote(t *testing.T) {
	withMovedBranch(t, func(b *bed) {
		b.reg.Host(gitHost).Repository("infra/fork").Commit(ownFiles("fork"))
		b.stack("live", "main")
		line := "cd live; terragrunt stack generate --source-map " + catalogURL + "=" + strings.Replace(catalogURL, "modules", "fork", 1)
		b.locked(1, line)
		b.sh(0, line)
		b.hasGenerated("live", "fork")
	})
}

func TestSourceMapReachesAnotherRefOfALockedRepository(t *testing.T) {
	withMovedBranch(t, func(b *bed) {
		b.stack("live", "main")
		line := "cd live; terragrunt stack generate --source-map '" + catalogURL + "=" + catalogURL + "?ref=v2'"
		b.shows(b.locked(1, line), "--source-map")
		b.wasOffline()
		b.shows(b.sh(0, line), "warning: the template of", "--source-map")
		b.hasGenerated("live", "moved")
		b.shows(b.locked(0, "cd live; terragrunt stack generate --source-map git::https://other.test/a.git=../a"), silent)
		b.hasGenerated("live", "locked")
	})
}

// The map matches one spelling of the catalog, and the catalog's own stack file has another.
func TestSourceMapLeavesOtherTemplatesOfItsRepositoryLocked(t *testing.T) {
	bothWays(t, func(b *bed) {
		const url = "git::https://github.com/infra/modules.git"
		files := ownFiles("locked")
		files["env/terragrunt.stack.hcl"] = remoteBlock("unit", "a", url+"//unit?ref=main")
		b.lock(url+"?ref=main", "", files)
		b.write("catalog/env/terragrunt.stack.hcl", files["env/terragrunt.stack.hcl"])
		b.write("live/terragrunt.stack.hcl", remoteBlock("stack", "env", "github.com/infra/modules//env?ref=main"))
		b.shows(b.sh(0, "cd live; terragrunt stack generate --source-map github.com/infra/modules=../catalog"), "--source-map replaces it")
		b.hasGenerated("live/.terragrunt-stack/env", "locked")
		b.wasOffline()
	})
}

func TestOldGitIsNamed(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lock(mainPackage, "", ownFiles("locked"))
	b.stack("live", "main")
	git, err := exec.LookPath("git")
	b.must(err)
	b.must(os.WriteFile(b.path("../bin/git"), fmt.Appendf(nil, "#!/bin/sh\nunset GIT_CONFIG_COUNT\nexec %q \"$@\"\n", git), 0o755))
	b.shows(b.sh(1, "cd live; terragrunt stack generate"), "2.31")
	b.wasOffline()
}

func TestNonASCIITextOfATemplateIsServed(t *testing.T) {
	withMovedBranch(t, func(b *bed) {
		const text = "Größe → 大"
		b.lock(mainPackage, "", registry.Files{
			"unit/terragrunt.hcl": `inputs = { a = "` + text + `" }`, "unit/main.tf": "variable \"a\" {}\noutput \"a\" { value = var.a }\n",
		})
		b.stack("live", "main")
		b.shows(b.locked(0, "cd live; terragrunt stack run plan"), text, silent)
	})
}

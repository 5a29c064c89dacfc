package tgcache_test

import (
	"os"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// devIsAhead writes the stacks dev, "qa [1]" and prod in live. Only prod has the shared commit of main.
func (b *bed) devIsAhead() (words map[string]string) {
	b.lock(mainPackage, "", ownFiles("shared"))
	b.lock(module.AtCommit(mainPackage, someCommit), "", ownFiles("ahead")).Commit = someCommit
	words = map[string]string{"dev": "ahead", "qa [1]": "ahead", "prod": "shared"}
	for name, word := range words {
		b.stack("live/"+name, "main")
		if word == "ahead" {
			b.record("live/"+name, map[string]tfversions.Block{"a": recordstest.Module(mainPackage, someCommit)})
		}
	}
	return words
}

// Plain Terragrunt is the twin, and says which stacks a filter selects.
func TestFilteredStacksGetTheirOwnCommits(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	words := b.devIsAhead()
	b.catalog().Commit(ownFiles("tip"))
	for name := range words {
		b.stack("plain/"+name, "main")
	}
	for _, line := range []string{
		"$T stack generate --filter 'name=prod | type=stack' --filter './dev'",
		"$T stack generate --filter '!./dev | type=stack'",
		"$T stack generate --filter type=stack --filter '!./prod' --source-update", // `terragrunt find` omits prod
		"TG_FILTER='./dev | type=stack,./prod | type=stack' $T stack generate",
		"echo './prod | type=stack' >.terragrunt-filters; $T stack generate",
	} {
		for _, generated := range b.glob("*/*/.terragrunt-stack") {
			b.must(os.RemoveAll(generated))
		}
		b.run(0, "sh", "-ec", "cd plain; T=$UNSHIMMED; "+line)
		b.shows(b.locked(0, "cd live; T=terragrunt; "+line), "Generating unit a", "!No stack files", silent)
		for name, word := range words {
			want := ""
			if fsutil.Exists(b.path("plain/" + name + "/.terragrunt-stack")) {
				want = gives(word)
			}
			b.expect(b.path("live"), registry.Files{name + "/.terragrunt-stack/a/main.tf": want})
		}
	}
}

func TestFilterSelectsProdWhileDevIsAhead(t *testing.T) {
	bothWays(t, func(b *bed) {
		const plan = "cd live; terragrunt stack run plan --filter 'name=prod | type=stack' --filter './prod/**'"
		b.devIsAhead()
		b.shows(b.locked(0, plan), "<shared>", "!<ahead>", silent)

		b.stack("live/dev", "main", "unlocked") // no generation can serve this stack
		b.shows(b.locked(0, plan), "<shared>", silent)
		b.shows(b.sh(1, "cd live; terragrunt stack generate --filter 'name=dev | type=stack'"), "providers_lock")
		b.expect(b.path("live"), registry.Files{"dev/.terragrunt-stack/a/main.tf": ""})
		b.wasOffline()
	})
}

// Plain Terragrunt rejects these flags before it deletes anything.
func TestInvalidSourceUpdateKeepsTheState(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.env = append(b.env, "TG_EXPERIMENT=cas")
	b.lock(mainPackage, "", ownFiles("locked"))
	b.stack("live", "main")
	const state = "live/.terragrunt-stack/a/terraform.tfstate"
	for _, flag := range []string{"--source-update=no", "--terragrunt-source-update"} {
		b.write(state, "state")
		b.sh(1, "cd live; terragrunt stack run plan "+flag)
		b.expect(b.top, registry.Files{state: "state"})
	}
}

// The user's own Terragrunt is a wrapper that forwards to the short command, so the shim gets its own generation.
func TestGenerationThroughAForwardingWrapper(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.devIsAhead()
	b.must(fsutil.Write(b.path("wrapper/terragrunt"), []byte("#!/bin/sh\nexec \"$SHIM\" \"$@\"\n"), 0o755))
	const start = `export SHIM="$(command -v terragrunt)" PATH="$PWD/wrapper:$PATH"; cd live; "$SHIM" `
	b.shows(b.locked(0, start+"stack run plan --filter 'name=prod | type=stack' --filter './prod/**'"), "<shared>", "!<ahead>", silent)
	b.shows(b.locked(0, start+"stack generate"), silent)
	b.expect(b.path("live"), registry.Files{"dev/.terragrunt-stack/a/main.tf": gives("ahead")})
	b.wasOffline()
}

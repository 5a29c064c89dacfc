package tgcache_test

import (
	"errors"
	"fmt"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/serve/copies/planmark"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	zipPackage = "https://files.acme.test/net.zip"
	uploads    = `resource "terraform_data" "up" {
  provisioner "local-exec" { command = "echo uploads $(cat fn.zip)" }
}
`
)

func TestSavedPlanIsRefusedOnceItsCopyIsRefilled(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.unit("app", gitSource)
	b.lock(gitPackage, "", net("first"))
	b.sh(0, "cd app; terragrunt plan -out=saved")
	b.lock(gitPackage, "", net("second"))
	b.shows(b.sh(1, "cd app; terragrunt validate; terragrunt apply saved"), outdated, "!"+applied)

	b.tag("v1.1", net("unlocked"))
	b.unit("app", gitSource+".1")
	b.shows(b.sh(1, `cd app; cp .terragrunt-cache/*/*/net/saved .; terragrunt apply saved`), outdated, "!"+applied)

	b.unit("app", gitSource)
	b.lock(gitPackage, "", net("first"))
	b.shows(b.sh(0, "cd app; terragrunt apply saved"), applied, "<first>")
}

// Terragrunt's own init keeps the module below the source, so that is replaced only for the apply.
func TestUsedRunnerAppliesAPlanOfAnotherJob(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.unit("planner/app", gitSource)
	b.unit("runner/app", gitSource)
	lock := func(word, nested string) {
		b.lock(gitPackage+".1", "", net(nested))
		b.lock(gitPackage, "", registry.Files{"net/main.tf": gives(word) + fmt.Sprintf("module \"m\" { source = %q }\n", gitSource+".1")})
	}
	lock("first", "first")
	b.sh(0, "cd runner/app; terragrunt init")
	lock("second", "second")
	b.sh(0, "cd planner; terragrunt run --all --out-dir ../plans plan")
	lock("second", "third")
	b.shows(b.sh(1, "cd runner; terragrunt run --all --out-dir ../plans apply"), modinstall.ErrPlanOutdated.Error(), "!"+applied)
	lock("second", "second")
	b.shows(b.sh(0, "cd runner; terragrunt run --all --out-dir ../plans apply"), applied, "<second>")
	b.expect(b.copyOf("runner/app")+"/net/.terraform/modules/m", net("second"))
}

func TestArtifactWithoutTimesKeepsWhatThePlanHasPacked(t *testing.T) {
	t.Parallel()
	for name, between := range map[string]string{"at once": "", "after init": "terragrunt init; "} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newRealBed(t, provider.Terraform)
			b.lock(zipPackage, "", registry.Files{"main.tf": uploads, "fn.zip": "stale"})
			b.write("app/terragrunt.hcl", `terraform {
  source = "`+zipPackage+`"
  before_hook "pack" {
    commands = ["plan"]
    execute  = ["sh", "-c", "rm -f fn.zip; echo built > fn.zip"]
  }
}
`)
			const plan = "cd app; terragrunt plan -out=saved; find .terragrunt-cache -type f -exec touch {} +; "
			b.shows(b.sh(0, plan+between+"terragrunt apply saved"), "uploads built")
		})
	}
}

// A download from Git would have left a .git. Of another source, an edit may be the server's.
func TestCopyWithoutTimesForAPlanWithoutAMark(t *testing.T) {
	for source, want := range map[string]error{gitPackage: nil, zipPackage: tgcache.ErrPlanOutdated} {
		b := newBed(t)
		b.unit("app", source)
		b.lock(source, "", registry.Files{"main.tf": "locked", "fn.zip": "stale"})
		b.fill("app")
		top := b.copyOf("app")
		b.write(top+"/fn.zip", "built")
		b.write(top+"/main.tf", "edited")
		b.write(top+versionFile, fsutil.Load(top+versionFile))
		if err := b.try(b.cache(), "app", "apply encrypted"); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", source, err, want)
		}
		b.expect(top, registry.Files{"fn.zip": "built"})

		b.must(b.try(b.cache(), "app", "plan"))
		b.expect(top, registry.Files{"main.tf": "locked", "fn.zip": map[string]string{gitPackage: "built", zipPackage: "stale"}[source]})
	}
}

func TestMarkedPlanNeverUploadsTheCommittedFile(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lock(zipPackage, "", registry.Files{"main.tf": uploads, "fn.zip": "stale"})
	b.unit("app", zipPackage)
	const plan = `cd app; terragrunt plan -out="$HOME/saved"; `
	const apply = `terragrunt apply "$HOME/saved"`
	const pack = `(cd .terragrunt-cache/*/*/; rm -f fn.zip; echo built > fn.zip); `
	const loseTimes = "find .terragrunt-cache -type f -exec touch {} +; "
	b.shows(b.sh(1, plan+pack+loseTimes+apply), outdated, "fn.zip", "!uploads stale")
	b.shows(b.sh(1, "(cd app; terragrunt init; "+pack+"); "+plan+"rm -r .terragrunt-cache; "+apply), planmark.ErrFilesMissing.Error())
	b.shows(b.sh(0, "cd app; "+pack+apply), "uploads built")
}

package tgcache_test

import (
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestUnitReturnsFromAnUnlockedTrial(t *testing.T) {
	bothWays(t, func(b *bed) {
		repository, files := b.reg.Host(gitHost).Repository("infra/modules"), registry.Files{"net/main.tf": gives("locked")}
		commit := repository.Commit(files)
		b.lockCommit(mainPackage, commit, files)
		tried := repository.Commit(registry.Files{"net/main.tf": resource + gives("tried")})
		repository.Branch("feature", tried)
		repository.Branch("main", commit)
		follow := func(dir, ref string) {
			b.unit(dir, catalogURL+"//net?ref="+ref)
			recordstest.Write(b, b.path(dir), recordstest.Module(mainPackage, commit))
		}
		for _, dir := range []string{"all/abandoned", "all/merged", "all/updated"} {
			follow(dir, "feature")
		}
		b.sh(0, "cd all; terragrunt run --all apply")
		follow("all/abandoned", "main")
		b.shows(b.sh(0, "cd all/abandoned; terragrunt plan"), "1 to destroy") // as with plain Terragrunt

		repository.Branch("main", tried)
		follow("all/merged", "main")
		b.shows(b.sh(1, "cd all/merged; terragrunt plan"), records.ErrBehindTrial.Error())
		b.shows(b.sh(0, "cd all/merged; terragrunt validate; rm .terragrunt-cache/*/.tfmirror-trials.json; terragrunt plan"), "<locked>")
		follow("all/updated", "main")
		b.shows(b.sh(1, "cd all/updated; terragrunt plan --source-update"), records.ErrBehindTrial.Error())

		follow("plain", "main")
		b.fill("plain")
		follow("plain", "feature")
		b.run(0, b.terragrunt, "init", "--working-dir=plain", "--tf-path="+b.program)
		follow("plain", "main")
		b.shows(b.sh(1, "cd plain; terragrunt plan"), records.ErrBehindTrial.Error())
	})
}

func TestFirstVersionsFileKeepsTheCopyAndItsPlan(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lockCommit(mainPackage, someCommit, registry.Files{"net/main.tf": gives("locked")})
	b.mirror.Former = []byte(`[{"module": "` + mainPackage + `", "wanted_by": ["dev/terragrunt.hcl"]}]`)
	b.unit("dev", catalogURL+"//net?ref=main")
	b.shows(b.locked(0, "cd dev; terragrunt plan -out=saved"), silent)

	b.mirror.Former = nil
	recordstest.Write(t, b.path("dev"), recordstest.Module(mainPackage, someCommit))
	b.shows(b.locked(0, "cd dev; terragrunt apply saved; terragrunt plan -detailed-exitcode"), "<locked>", silent)

	b.write("dev/"+tfversions.FileName, fsutil.Load(b.path("dev/"+tfversions.FileName))+"<<<<<<< ours\n=======\n>>>>>>> theirs\n")
	b.shows(b.locked(1, "cd dev; terragrunt plan"), tfversions.ErrConflict.Error())
	b.shows(b.locked(0, "cd dev; terragrunt state list; terragrunt output"), "<locked>")
	b.wasOffline()
}

func TestReturnAsksAgainAfterNoAnswerAndIgnoresTheCheckoutsSettings(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lockMain(registry.Files{"net/main.tf": gives("locked")}, map[string]string{"app": ""})
	b.fill("app")
	b.write(b.copyOf("app")+versionFile, locate.Hash("ref=feature")) // as plain Terragrunt does for a trial
	const misleads = "url./nowhere/.insteadOf https://" + gitHost + "/"
	b.run(0, "sh", "-ec", "git init -q; git config "+misleads+"; git config --file ~/offline "+misleads)
	b.shows(b.sh(1, "cd app; GIT_CONFIG_GLOBAL=~/offline terragrunt plan"), records.ErrBehindTrial.Error())
	b.shows(b.sh(0, "cd app; terragrunt plan"), "<locked>")
}

package tgcache_test

import (
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/serve/records"
	"rules_tf_mirror/tools/internal/serve/records/recordstest"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestUnitReturnsFromAnUnlockedTrial(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.env = append(b.env, "TG_NO_CAS=true")
	repository, files := b.reg.Host(gitHost).Repository("infra/modules"), registry.Files{"net/main.tf": gives("locked")}
	commit := repository.Commit(files)
	b.lockCommit(mainPackage, commit, files)
	repository.Branch("feature", repository.Commit(registry.Files{"net/main.tf": gives("tried")})) // which main has too
	b.unit("dev", catalogURL+"//net?ref=feature")
	recordstest.Write(t, b.path("dev"), recordstest.Module(mainPackage, commit))
	b.shows(b.sh(0, "cd dev; terragrunt plan"), "<tried>")

	b.unit("dev", catalogURL+"//net?ref=main")
	b.shows(b.sh(1, "cd dev; terragrunt plan"), records.ErrBehindTrial.Error())
	b.shows(b.sh(0, "cd dev; terragrunt validate; rm .terragrunt-cache/*/.tfmirror-trials.json; terragrunt plan"), "<locked>")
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

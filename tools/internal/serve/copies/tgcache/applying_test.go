package tgcache_test

import (
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/inuse"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestRunningApplyKeepsItsSource(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	const waits = `resource "terraform_data" "waits" {
  provisioner "local-exec" { command = "touch ~/busy; until [ -f ~/go ] || [ ! -f ~/busy ]; do sleep 0.05; done; cp script ~/ran" }
}
`
	source := func(word string) registry.Files {
		return registry.Files{"net/main.tf": waits + gives(word), "net/script": word}
	}
	await := func(name string) {
		for !fsutil.Exists(b.home+"/"+name) && !fsutil.Exists(b.home+"/ended") {
			time.Sleep(20 * time.Millisecond)
		}
	}
	b.unit("app", gitSource)
	b.unit("other", gitSource)
	b.lock(gitPackage, "", source("first"))
	b.sh(0, "cd app; (terragrunt apply -auto-approve || true; touch ~/ended) >~/log 2>&1 &")
	await("busy")

	refusal := inuse.ErrApplying.Error()
	b.shows(b.sh(1, "cd app; terragrunt validate --source-update"), refusal)
	b.lock(gitPackage, "", source("second"))
	b.shows(b.sh(1, "cd app; terragrunt validate"), refusal)
	b.shows(b.sh(1, "terragrunt run --all -- plan -lock=false"), refusal, "<second>", "!<first>")
	b.shows(b.sh(0, "cd app; terragrunt output"), "!"+refusal)
	b.unit("other", gitSource, "dependencies { paths = [\"../app\"] }\n")
	b.shows(b.withMirror(0, "--locked", "terragrunt", "validate", "--working-dir=other"), "!"+refusal)
	b.unit("app", gitSource+".1") // which Terragrunt would download
	b.shows(b.sh(1, "cd app; terragrunt output"), refusal)
	b.shows(b.sh(0, "cd other; terragrunt plan"), "<second>", "!"+refusal)
	b.unit("other", gitSource, dependsOn("../app"))
	b.shows(b.sh(1, "cd other; terragrunt plan"), refusal)

	b.write(b.home+"/go", "")
	await("ended")
	b.shows(fsutil.Load(b.home+"/log"), applied)
	b.expect(b.home, registry.Files{"ran": "first"})
	b.unit("app", gitSource)
	b.shows(b.sh(0, "cd app; terragrunt plan"), "<second>")
}

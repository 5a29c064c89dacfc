package tgcache_test

import (
	"fmt"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
)

// A hook of the first unit stands for the pull, which moves the tag of the last one.
func TestPullStopsOnlyTheUnitsWhoseVersionsChange(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	const movedPackage, movedSource = gitPackage + ".1", gitSource + ".1"
	b.write("first/main.tf", gives("first"))
	b.write("first/terragrunt.hcl", fmt.Sprintf(`terraform {
  after_hook "pull" {
    commands = ["apply"]
    execute  = ["cp", %q, %q]
  }
}`, b.home+"/pulled", b.path("MODULE.bazel.lock")))
	b.write("plain/main.tf", gives("plain"))
	b.write("plain/terragrunt.hcl", dependsOn("../first"))
	b.unit("same", gitSource, dependsOn("../plain"))
	b.unit("moved", movedSource, dependsOn("../same"))
	recordstest.Write(t, b.path("same"), recordstest.Module(gitPackage, ""))
	recordstest.Write(t, b.path("moved"), recordstest.Module(movedPackage, ""))
	b.lock(gitPackage, "", registry.Files{"net/main.tf": gives("same")})
	b.lock(movedPackage, "", registry.Files{"net/main.tf": gives("later")})
	b.run(0, "cp", "MODULE.bazel.lock", b.home+"/pulled")
	b.lock(movedPackage, "", registry.Files{"net/main.tf": gives("earlier")})

	output := b.withMirror(1, "terragrunt", "run", "--all", "apply")
	b.shows(output, "<first>", "<plain>", "<same>", "!<earlier>", "!<later>", "versions of moved have changed")
	b.wasOffline()
}

package check

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// The module is pinned to a prerelease that only its caller names.
func TestPrereleaseOfCaller(t *testing.T) {
	withBoth(t, func(t *testing.T, p *project) {
		const source, version = "registry.acme.dev/acme/random", "3.0.2-rc07"
		binaries, _ := filepath.Glob(filepath.Join(testtools.Providers(t), "*/hashicorp/random/*/*/terraform-provider-*"))
		if len(binaries) == 0 {
			t.Fatal("PROVIDERS lacks hashicorp/random")
		}
		p.write("package/stamp", "")
		platform := runtime.GOOS + "_" + runtime.GOARCH
		dir := filepath.Join(p.workspace, "package/mirror", source, version, platform)
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		testtools.CopyProgram(t, binaries[0], filepath.Join(dir, "terraform-provider-random"))
		p.mirror = stage.Mirror{
			Packages: []stage.Package{{Source: source, Version: version, Stamp: filepath.Join(p.workspace, "package/stamp")}},
			Needs:    []string{source + ":" + version},
		}
		require := func(constraint string) {
			p.write("live/main.tf", fmt.Sprintf(`terraform {
  required_providers {
    random = { source = %q, version = %q }
  }
}
resource "random_pet" "it" {}
`, source, constraint))
		}
		require(">= 3")
		p.want(0, "The configuration is valid", "validate")
		if testtools.AtLeast(t, p.program, "1.6.0") {
			p.write("live/main.tftest.hcl", "run \"apply\" {}\n")
			p.want(0, "1 passed", "test")
		}
		p.write("live/main.tf", `terraform {
  required_providers {
    random = { source = "`+source+`", configuration_aliases = [random.east] }
  }
}
resource "random_pet" "it" { provider = random.east }
`)
		p.want(0, "The configuration is valid", "validate")
		require("< 3")
		p.want(1, "< 3.0.0", "validate")
	})
}

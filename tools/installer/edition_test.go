package main

import (
	"regexp"
	"strings"
	"testing"
)

func TestFirstInstallationNamesNeededVersionFiles(t *testing.T) {
	const call = `module "m" { source = "../m" }`
	f := newFixture(t, files{
		".terraform-version": "1.15.5", "live/main.tf": localBackend, "m/main.tf": requiring("1.5.7"), "example/main.tf": call,
		"caller/main.tf": localBackend + call, "unit/terragrunt.hcl": `terraform { source = "../m" }`,
		"caller/dns/main.tf": localBackend,
		"named/main.tf":      localBackend + call, "named/.terraform-version": "1.5.7", "own/main.tf": localBackend + requiring("< 1.6"),
	})
	f.equal("files", []string{"caller/.terraform-version (1.5.7)", "dns/.terraform-version (1.15.5)", "unit/.terraform-version (1.5.7)"},
		regexp.MustCompile(`\w+/\.terraform-version \(.*\)`).FindAllString(f.install(), -1))
}

func TestLaterRunsKeepTheEdition(t *testing.T) {
	f := newFixture(t, nil)
	f.install()
	f.write(f.dir, files{"MODULE.bazel": strings.Replace(f.files()["MODULE.bazel"], editionLine, "    edition = 1,", 1)})
	before := f.files()
	f.equal("advice", true, strings.Contains(f.install(), editionNote("//:providers_lock")))
	f.equal("files", before, f.files())
}

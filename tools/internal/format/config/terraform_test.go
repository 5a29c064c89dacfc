package config

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
)

// configurations are read by terraform and by us.
var configurations = []struct {
	name, files string
	want        string // type and constraint of each provider, or where our error is
}{
	{"required_providers", `terraform {
  required_providers {
    random   = { source = "HashiCorp/random", version = "~> 3.1" }
    widget   = { source = "Registry.ACME.dev:8443/Acme/Widget" }
    nosource = { version = "!= 1.4.0, >= 1.7.1, <= 1.8.0" }
    neither  = {}
    aliases  = { source = "x/aliases", version = "1.2, ~> 1.2.0, ~> 1.2", configuration_aliases = [aliases.a] }
    template = { "source" : ("x/template"), version = "${"~> 5"}" }
    heredoc  = { source = "x/heredoc", version = <<EOT
      = 1.2.3-beta.1+x
EOT
    }
    # comment = "1"
    string = "~> 3.0"
    number = 2
    GitHub = ">= 4"
  }
}
resource "GitHub_repository" "r" {}
`, "widget; github >= 4.0.0; neither; nosource != 1.4.0, >= 1.7.1, <= 1.8.0; number 2.0.0; random ~> 3.1; " +
		"string ~> 3.0; aliases 1.2.0, ~> 1.2.0, ~> 1.2; heredoc 1.2.3-beta.1+x; template ~> 5.0"},
	{"what blocks imply", `resource "null_resource" "a" {
  triggers = { for k in ["a"] : k => data.http.b.body }
  source {
    provider = "no such thing"
  }
  dynamic "provider" {
    for_each = []
    content {}
  }
}
data "http" "b" {}
resource "google_x_y" "c" {}
resource "aws" "d" {}
resource "my-cloud_thing" "e" {}
ephemeral "random_password" "f" {}
check "up" {
  data "tls_x" "g" {}
  assert {
    condition     = data.tls_x.g.ok
    error_message = "down"
  }
}
resource "terraform_data" "h" {}
moved {
  from = gone_a.x
  to   = null_resource.a
}
removed {
  from = lost_a.x
  lifecycle {
    destroy = false
  }
}
`, "aws; google; http; my-cloud; null; random; tls"},
	{"provider arguments and local names", `terraform {
  required_providers {
    mycloud = { source = "acme/cloud", version = "1.0.0" }
    builtin = { source = "TERRAFORM.io/builtin/terraform" }
    other   = { source = "terraform" }
  }
}
resource "mycloud_x" "a" {}
resource "cloud_x" "b" {}
resource "thing_a" "c" { provider = mycloud.east }
resource "thing_b" "d" { provider = google-beta }
resource "thing_c" "e" { provider = "quoted.east" }
resource "builtin_data" "f" {}
`, "cloud 1.0.0; cloud; google-beta; quoted; terraform"},
	{"versions in provider blocks", `provider "aws" { version = "~> 2.0" }
provider "aws" {
  alias   = "b"
  version = ">= 2.5"
}
provider "null" {}
provider "number" { version = 3 }
provider "nil" { version = null }
`, "aws ~> 2.0, >= 2.5.0; nil; null; number 3.0.0"},
	{"import blocks", `import {
  to = random_pet.new
  id = "x"
}
import {
  to       = thing_a.b["k"]
  id       = "y"
  provider = cloud.east
}
import {
  for_each = toset(["a"])
  to       = keyed_thing.b[each.key]
  id       = each.value
}
import {
  to = declared_a.b
  id = "x"
}
resource "declared_a" "b" { provider = elsewhere }
import {
  to = module.m.time_sleep.a
  id = "x"
}
module "m" {
  source = "./m"
}
-- m/main.tf --
resource "time_sleep" "a" { provider = clock }
`, "clock; cloud; elsewhere; keyed; random"},
	{"JSON", `-- main.tf.json --
{
  "//": "a comment",
  "terraform": [{"required_version": ">= 0.12"}, {"required_providers": {
    "random": {"source": "hashicorp/random", "version": "~> 3.1"},
    "aws": "~> 3.0",
    "ali": {"source": "acme/ali", "configuration_aliases": ["ali.a"]}
  }}],
  "provider": {"google": [{"version": ">= 1"}, {"alias": "b", "version": "< 5"}]},
  "resource": {"null_resource": {"a": {}, "b": {"provider": "beta.x"}}, "thing_x": {"a": [{}]}},
  "data": {"http": {"x": {"url": "${var.x}"}}},
  "import": {"to": "d_x.y", "id": "z", "provider": "e.f"},
  "variable": {"x": {"default": "y"}}
}
-- native.tf --
resource "ali_x" "y" {}
`, "ali; aws ~> 3.0; beta; e; google >= 1.0.0, < 5.0.0; http; null; random ~> 3.1; thing"},
	{"override files", `-- main.tf --
terraform {
  required_providers {
    a = { source = "acme/a", version = "~> 1.0" }
    b = { source = "acme/b", version = "~> 1.0" }
  }
}
provider "p" { version = "1" }
provider "q" { version = "1" }
resource "thing_x" "y" {}
resource "kept_x" "y" { provider = kept2 }
module "m" {
  source = "./nowhere"
}
-- a_override.tf --
terraform {
  required_providers {
    a = { source = "other/a" }
    c = "2"
  }
}
provider "p" { version = ">= 2" }
provider "q" {}
resource "thing_x" "y" { provider = cloud.east }
resource "kept_x" "y" {
  count = 0
}
-- override.tf.json --
{"terraform": {"required_providers": {"c": "3"}}, "module": {"m": {"source": "./m"}}}
-- overrides.tf --
resource "d_x" "y" {}
-- m/main.tf --
resource "e_x" "y" {}
`, "b ~> 1.0; c 3.0.0; cloud; d; e; kept2; p >= 2.0.0; q 1.0.0; a"},
	{"nested modules", `module "a" {
  source    = "./modules/a"
  providers = { aws = aws }
}
module "b" {
  source = "./modules/b"
  count  = 0
}
terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = ">= 3.0" }
    x   = { source = "acme/x", version = "1" }
  }
}
-- modules/a/versions.tf --
terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "< 5, != 4.1.0" }
  }
}
module "deeper" {
  source = "../b//."
}
-- modules/b/main.tf --
resource "x_y" "z" {}
module "empty" {
  source = "./empty"
}
-- modules/b/empty/readme.md --
nothing
`, "x 1.0.0; aws >= 3.0.0, != 4.1.0, < 5.0.0; x"},
	{"other files", `-- main.tf --
resource "a_x" "y" {}
-- .hidden.tf --
resource "b_x" "y" {}
-- backup.tf~ --
resource "c_x" "y" {}
-- #emacs.tf# --
resource "d_x" "y" {}
-- a.tofu --
resource "e_x" "y" {}
-- vars.tfvars --
resource = 1
-- sub/main.tf --
resource "f_x" "y" {}
-- dir.tf/main.tf --
resource "g_x" "y" {}
`, "a"},
	{"test files", `-- main.tf --
terraform {
  required_providers {
    a = { source = "acme/a" }
  }
}
module "m" {
  source = "./m"
}
-- m/main.tf --
resource "m_x" "y" {}
-- m/tests/main.tftest.hcl --
run "r" {
  module {
    source = "./setup"
  }
}
-- m/setup/main.tf --
resource "no1_x" "y" {}
-- tests/main.tftest.hcl --
provider "a" {}
provider "no2" {}
mock_provider "no3" {}
run "plain" {}
run "setup" {
  module {
    source = "./tests/setup"
  }
}
-- tests/setup/main.tf --
terraform {
  required_providers {
    a = { source = "acme/a", version = "~> 1.0" }
    b = { source = "acme/b", version = "~> 2.0" }
  }
}
module "deeper" {
  source = "./deeper"
}
-- tests/setup/deeper/main.tf --
resource "deeper_x" "y" {}
-- tests/setup/tests/main.tftest.hcl --
run "r" {
  module {
    source = "../../m/setup"
  }
}
-- beside.tftest.json --
{"run": {"r": {"module": {"source": "./json"}}}}
-- json/main.tf --
resource "json_x" "y" {}
-- tests/sub/main.tftest.hcl --
run "r" {
  module {
    source = "./m/setup"
  }
}
-- tests/other.tofutest.hcl --
run "r" {
  module {
    source = "./m/setup"
  }
}
-- tests/main.tf --
resource "no4_x" "y" {}
`, "a ~> 1.0; b ~> 2.0; deeper; json; m"},
	{"hidden test file", `-- main.tf --
resource "a_x" "y" {}
-- tests/.hidden.tftest.hcl --
run "r" {
  module {
    source = "./setup"
  }
}
-- setup/main.tf --
resource "hidden_x" "y" {}
`, "a"},

	{"syntax", "terraform {\n  required_providers {\n", "error main.tf:2"},
	{"syntax in JSON", "-- main.tf.json --\n{\"resource\": ", "error main.tf.json:1"},
	{"missing label", "locals {}\nresource \"a_b\" {}", "error main.tf:2"},
	{"unknown member", "terraform {\n required_providers {\n  a = {\n  alias = \"x\" }\n }\n}", "error main.tf:4"},
	{"bad source", "terraform {\n required_providers {\n  a = { source = \"a/b/c/d\" }\n }\n}", "error main.tf:3"},
	{"source of a repository", requires("acme/terraform-provider-widget", "1"), "error main.tf:3"},
	{"bad constraint", requires("x/a", "^1.0"), "error main.tf:3"},
	{"bad constraint in a provider block", "provider \"a\" {\n  version = \"1.x\"\n}", "error main.tf:2"},
	{"bad local name", "resource \"google_x\" \"y\" { provider = google_beta }", "error main.tf:1"},
	{"type that implies no name", "resource \"_resource\" \"x\" {}", "error main.tf:1"},
	{"missing module", "module \"m\" {\n  source = \"./nope\"\n}", "error main.tf:1"},
	{"syntax in a test file", "-- main.tf --\nlocals {}\n-- tests/a.tftest.hcl --\nrun {}\n",
		"error tests/a.tftest.hcl:1"},
	{"missing module in a test file", "-- main.tf --\nlocals {}\n-- a.tftest.hcl --\nrun \"r\" {\n  module {\n" +
		"    source = \"./nope\"\n  }\n}\n", "error a.tftest.hcl:2"},
	{"contradiction", requires("x/y", "~> 4.0") + "provider \"p\" {\n  version = \"~> 5.0\"\n}\n", "error main.tf:3"},
}

func TestConfigurations(t *testing.T) {
	t.Parallel()
	for _, c := range configurations {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			result, err := gatherIn(write(t, c.files), Options{Tests: true}, ".")
			if err != nil {
				if !strings.HasPrefix("error "+err.Error(), c.want+": ") {
					t.Errorf("%v\nwant %s", err, c.want)
				}
				return
			}
			var got []string
			for _, e := range result.Entries {
				got = append(got, strings.TrimSpace(e.Source[strings.LastIndexByte(e.Source, '/')+1:]+" "+e.Constraint))
			}
			equal(t, strings.Join(got, "; "), c.want)
			equal(t, result.Warnings, []string(nil))
		})
	}
}

var providerLine = regexp.MustCompile(`provider\[([^\]]*)\] ?(.*)$`)

// What terraform accepts requires the same providers with the same constraints, and what we refuse it refuses too.
func TestAgainstTerraform(t *testing.T) {
	t.Parallel()
	terraform := testtools.Terraform(t)
	needs := map[string]struct{ version, feature string }{
		"what blocks imply":             {"1.10", "ephemeral blocks"},
		"import blocks":                 {"1.7", "for_each in import blocks"},
		"JSON":                          {"1.7", "import blocks whose provider replaces the implied one"},
		"test files":                    {"1.7", "mock_provider blocks"},
		"syntax in a test file":         {"1.6", "test files"},
		"missing module in a test file": {"1.6", "test files"},
	}
	for _, c := range configurations {
		t.Run(c.name, func(t *testing.T) {
			if need, ok := needs[c.name]; ok {
				testtools.SkipBefore(t, terraform, need.version, need.feature)
			}
			if c.name == "hidden test file" && testtools.AtLeast(t, terraform, "1.12") {
				t.Skip("known difference: terraform 1.15 reads hidden files in tests/, which 1.11 and gather ignore")
			}
			dir := write(t, c.files)
			result, err := gatherIn(dir, Options{Tests: true}, ".")
			run := func(command string) (string, error) {
				cmd := exec.Command(terraform, command, "-no-color")
				cmd.Dir = dir
				cmd.Env = append(os.Environ(), "HOME="+dir, "CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE="+os.DevNull)
				text, err := cmd.CombinedOutput()
				return string(text), err
			}
			output, theirErr := run("get") // terraform wants a record of local modules too
			if theirErr == nil {
				output, theirErr = run("providers")
			}
			if c.name == "contradiction" { // seen only when versions are selected
				return
			}
			if (err == nil) != (theirErr == nil) {
				t.Fatalf("our error: %v\nterraform: %v\n%s", err, theirErr, output)
			}
			if err != nil {
				return
			}
			texts := map[string][]string{}
			for line := range strings.Lines(output) {
				match := providerLine.FindStringSubmatch(strings.TrimSpace(line))
				if match != nil && match[1] != "terraform.io/builtin/terraform" {
					texts[match[1]] = append(texts[match[1]], match[2])
				}
			}
			got, want := map[string]string{}, map[string]string{}
			for _, e := range result.Entries {
				got[e.Source] = e.Constraint
			}
			for source, all := range texts {
				all = slices.DeleteFunc(all, func(text string) bool { return text == "" })
				c, _ := provider.ParseConstraint(strings.Join(all, ", "))
				want[source] = c.Canonical()
			}
			equal(t, got, want)
		})
	}
}

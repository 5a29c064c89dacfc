package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/wantedby"
)

// write puts the files of a txtar archive into a new directory. A text without files is main.tf.
func write(t testing.TB, files string) string {
	t.Helper()
	dir := t.TempDir()
	archive := txtar.Parse([]byte(files))
	if len(archive.Comment) > 0 {
		archive.Files = append(archive.Files, txtar.File{Name: "main.tf", Data: archive.Comment})
	}
	for _, f := range archive.Files {
		path := filepath.Join(dir, filepath.FromSlash(f.Name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, f.Data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// gatherIn gathers root modules below dir.
func gatherIn(dir string, o Options, roots ...string) (*Result, error) {
	for i := range roots {
		roots[i] = filepath.Join(dir, roots[i])
	}
	o.Base = dir
	if o.Tool == "" {
		o.Tool = provider.Terraform
	}
	return Gather(roots, o)
}

// entries returns what the file would have, as "entry <- who; who".
func entries(t *testing.T, dir string, roots ...string) (lines []string) {
	t.Helper()
	result, err := gatherIn(dir, Options{}, roots...)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range result.Entries {
		lines = append(lines, e.Text+" <- "+strings.Join(wantedby.Strings(e.WantedBy), "; "))
	}
	return lines
}

func equal(t *testing.T, got, want any) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}

func requires(source, version string) string {
	return fmt.Sprintf("terraform {\n  required_providers {\n    p = { source = %q, version = %q }\n  }\n}\n",
		source, version)
}

// Who wants what, also from a child of a child, with the place and the module.
func TestWants(t *testing.T) {
	t.Parallel()
	dir := write(t, `-- main.tf --
module "a" {
  source = "./a"
}
provider "aws" {
  version = "!= 4.1"
}
-- a/main.tf --
module "b" {
  source = "../b"
}
resource "aws_x" "y" {}
resource "aws_x" "z" {}
-- b/versions.tf --
# comment
terraform {
  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 4.0"
    }
    template = "2.2.0"
  }
}
`)
	result, err := gatherIn(dir, Options{}, ".")
	if err != nil {
		t.Fatal(err)
	}
	wants := map[string][]string{}
	for _, e := range result.Entries {
		for _, w := range e.Constraints {
			wants[e.Text] = append(wants[e.Text], fmt.Sprintf("%s:%d %q %q", w.File, w.Line, w.Text, w.Module))
		}
	}
	equal(t, wants, map[string][]string{
		"hashicorp/aws:~> 4.0, != 4.1.0": {
			`a/main.tf:4 "" "module.a"`, `b/versions.tf:6 "~> 4.0" "module.a.module.b"`, `main.tf:5 "!= 4.1" ""`,
		},
		"hashicorp/template:2.2.0": {`b/versions.tf:8 "2.2.0" "module.a.module.b"`},
	})
	equal(t, result.Entries[0].Source, "registry.terraform.io/hashicorp/aws")
	equal(t, result.Entries[0].Constraint, "~> 4.0, != 4.1.0")
}

// Root modules with the same constraint share an entry, and the order of the arguments does not matter.
func TestRoots(t *testing.T) {
	t.Parallel()
	dir := write(t, "-- a/main.tf --\n"+requires("x/y", "~> 4.0")+"-- b/main.tf --\n"+requires("x/y", ">= 4.2, < 6")+
		"-- c/main.tf --\n"+requires("x/y", "~>4.0")+"-- d/main.tf --\nresource \"p_x\" \"y\" {}\n"+requires("x/y", "5.1.0"))
	for _, roots := range [][]string{{"a", "b", "c", "d"}, {"d", "c", "b", "a"}, {"b/", "d", "a", "./c", "a"}} {
		equal(t, entries(t, dir, roots...), []string{
			"x/y:5.1.0 <- d/main.tf: 5.1.0", "x/y:>= 4.2.0, < 6.0.0 <- b/main.tf: >= 4.2, < 6",
			"x/y:~> 4.0 <- a/main.tf: ~> 4.0; c/main.tf: ~>4.0",
		})
	}
}

// Named files of a directory are one module, and its other files are not read.
func TestNamedFiles(t *testing.T) {
	t.Parallel()
	dir := write(t, "-- versions.tf --\n"+requires("x/y", "1")+`-- main.tf --
resource "p_x" "y" {}
module "m" {
  source = "./m"
}
-- other.tf --
resource "o_x" "y" {}
-- m/main.tf --
resource "m_x" "y" {}
`)
	equal(t, entries(t, dir, "main.tf", "versions.tf"),
		[]string{"hashicorp/m <- m/main.tf: any version", "x/y:1.0.0 <- versions.tf: 1"})
	equal(t, entries(t, dir, "main.tf", "."), []string{
		"hashicorp/m <- m/main.tf: any version", "hashicorp/o <- other.tf: any version", "x/y:1.0.0 <- versions.tf: 1",
	})
}

// Modules that call each other in a circle, or along exponentially many ways, are read once.
func TestEachModuleOnce(t *testing.T) {
	t.Parallel()
	var files strings.Builder
	call := "module \"%s\" {\n  source = \"../m%d\"\n}\n"
	for i := range 40 {
		fmt.Fprintf(&files, "-- m%d/main.tf --\n"+call+call, i, "a", i+1, "b", i+1)
	}
	fmt.Fprintf(&files, "-- m40/main.tf --\nresource \"end_x\" \"y\" {}\n"+call, "back", 0)
	equal(t, entries(t, write(t, files.String()), "m0"), []string{"hashicorp/end <- m40/main.tf: any version"})
}

// Modules from elsewhere are read where the tool has installed them. Otherwise a warning names the call.
func TestInstalledModules(t *testing.T) {
	t.Parallel()
	const configuration = `-- prod/main.tf --
module "vpc" {
  source  = "Registry.Terraform.io/terraform-aws-modules/vpc/aws"
  version = "~> 5.0"
}
module "git" {
  source = "git::https://user:PASSWORD@example.com/x.git?ref=v1"
}
-- prod/data/modules/vpc/main.tf --
module "sub" {
  source = "./modules/sub"
}
module "far" {
  source = "acme/far/aws//x"
}
-- prod/data/modules/vpc/modules/sub/main.tf --
terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = ">= 4" }
  }
}
-- prod/data/modules/far/x/main.tf --
resource "far_x" "y" {}
-- prod/data/modules/git/main.tf --
resource "git_x" "y" {}
-- prod/data/modules/modules.json --
{"Modules":[%s]}
`
	record := func(key, source, version, dir string) string {
		return fmt.Sprintf(`{"Key":%q,"Source":%q,"Version":%q,"Dir":%q}`, key, source, version, "data/modules/"+dir)
	}
	const vpcSource = "registry.terraform.io/terraform-aws-modules/vpc/aws"
	vpc := record("vpc", vpcSource, "5.1.0", "vpc")
	far := record("vpc.far", "registry.terraform.io/acme/far/aws//x", "1.0.0", "far/x")
	git := record("git", "git::https://user:PASSWORD@example.com/x.git?ref=v1", "", "git")
	const (
		awsEntry = "hashicorp/aws:>= 4.0.0 <- prod: module.vpc: modules/sub/main.tf: >= 4"
		farEntry = "hashicorp/far <- prod: module.vpc.module.far: main.tf: any version"
		gitEntry = "hashicorp/git <- prod: module.git: main.tf: any version"
		noVPC    = "prod/main.tf:1: module.vpc is not installed"
		noFar    = "prod/data/modules/vpc/main.tf:4: module.vpc.module.far is not installed"
		noGit    = "prod/main.tf:5: module.git is not installed"
	)
	for _, c := range []struct {
		name              string
		records           []string
		entries, warnings []string
	}{
		{"all", []string{vpc, far, git}, []string{awsEntry, farEntry, gitEntry}, nil},
		{"none", nil, nil, []string{noVPC, noGit}},
		{"nested is missing", []string{vpc, git}, []string{awsEntry, gitEntry}, []string{noFar}},
		{"another version", []string{record("vpc", vpcSource, "4.9.0", "vpc"), git}, []string{gitEntry}, []string{noVPC}},
		{"another source", []string{record("vpc", "registry.terraform.io/acme/vpc/aws", "5.1.0", "vpc"), git},
			[]string{gitEntry}, []string{noVPC}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			dir := write(t, fmt.Sprintf(configuration, strings.Join(c.records, ",")))
			for _, data := range []string{"data", filepath.Join(dir, "prod", "data")} {
				result, err := gatherIn(dir, Options{DataDir: data}, "prod")
				if err != nil {
					t.Fatal(err)
				}
				var got, warnings []string
				for _, e := range result.Entries {
					got = append(got, e.Text+" <- "+strings.Join(wantedby.Strings(e.WantedBy), "; "))
				}
				for _, w := range result.Warnings {
					short, _, _ := strings.Cut(w, ", or ")
					warnings = append(warnings, short)
				}
				equal(t, got, c.entries)
				equal(t, warnings, c.warnings)
			}
		})
	}
}

// Variables in required_providers are no error, and nothing is gathered for that provider.
func TestComputed(t *testing.T) {
	t.Parallel()
	dir := write(t, `terraform {
  required_providers {
    a = { source = "acme/a", version = var.a }
    b = { source = "${local.b}/b", version = "1.0" }
    c = { source = "acme/c", version = "${"1.0"}" }
  }
}
resource "a_x" "y" {}
resource "b_x" "y" {}
module "m" {
  source = "./${var.m}"
}
`)
	result, err := gatherIn(dir, Options{}, ".")
	if err != nil {
		t.Fatal(err)
	}
	var places []string
	for _, w := range result.Warnings {
		places = append(places, strings.Fields(w)[0])
	}
	equal(t, places, []string{"main.tf:3:", "main.tf:4:", "main.tf:10:"})
	if len(result.Entries) != 1 || result.Entries[0].Text != "acme/c:1.0.0" {
		t.Errorf("%+v", result.Entries)
	}
}

// Entries leave out the tool's own registry and no other, and are spelt as the extension wants them.
func TestEntryTexts(t *testing.T) {
	t.Parallel()
	dir := write(t, `terraform {
  required_providers {
    a = { source = "registry.terraform.io/x/a" }
    b = { source = "Registry.OpenTofu.org/X/b", version = "~>1" }
    c = { source = "acme.dev:0443/x/c", version = "=1.0" }
  }
}`)
	for tool, want := range map[provider.Tool][]string{
		provider.Terraform: {"acme.dev/x/c:1.0.0", "registry.opentofu.org/x/b:~> 1.0", "x/a"},
		provider.OpenTofu:  {"acme.dev/x/c:1.0.0", "x/b:~> 1.0", "registry.terraform.io/x/a"},
	} {
		result, err := gatherIn(dir, Options{Tool: tool}, ".")
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, e := range result.Entries {
			got = append(got, e.Text)
		}
		equal(t, got, want)
	}
}

// tofu reads .tofu files too, instead of .tf files of the same name. Its import blocks always count.
func TestTofu(t *testing.T) {
	t.Parallel()
	dir := write(t, `-- main.tf --
resource "a_x" "y" {}
-- main.tofu --
resource "b_x" "y" { provider = bb.by_region["x"] }
-- only.tofu.json --
{"resource": {"c_x": {"y": {}}}}
-- both.tf.json --
{"resource": {"d_x": {"y": {}}}}
-- both.tofu --
import {
  to = b_x.y
  id = 1
}
import {
  to = module.m.e_x.y
  id = 1
}
-- override.tofu --
resource "c_x" "y" { provider = cc }
`)
	for tool, want := range map[provider.Tool][]string{
		provider.Terraform: {"a", "d"}, provider.OpenTofu: {"b", "bb", "cc", "d", "e"},
	} {
		result, err := gatherIn(dir, Options{Tool: tool}, ".")
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, e := range result.Entries {
			got = append(got, strings.TrimPrefix(e.Text, "hashicorp/"))
		}
		equal(t, got, want)
	}
}

// All errors of all modules come at once, by place.
func TestErrors(t *testing.T) {
	t.Parallel()
	dir := write(t, "-- main.tf --\nmodule \"m\" {\n  source = \"./m\"\n}\nprovider \"a_b\" {}\n"+requires("x/y", "one")+
		"-- m/main.tf --\n"+requires("x/y/z/a", "1")+"-- empty/readme.md --\n-- broken/main.tf --\nlocals {}\n"+
		"-- broken/.terraform/modules/modules.json --\n{\n")
	_, err := gatherIn(dir, Options{}, "gone", "empty", "broken", ".")
	if err == nil {
		t.Fatal("no error")
	}
	var places []string
	for line := range strings.Lines(err.Error()) {
		places = append(places, strings.Fields(line)[0])
	}
	equal(t, places, []string{
		"broken/.terraform/modules/modules.json:", "empty:", "gone:", "m/main.tf:3:", "main.tf:4:", "main.tf:7:",
	})
}

// Test files count on demand. tofu has a name for its own, and wants the providers that they configure.
func TestTestFiles(t *testing.T) {
	t.Parallel()
	dir := write(t, `-- main.tf --
resource "main_x" "y" {}
-- tests/both.tftest.hcl --
run "terraform" {
  module {
    source = "./terraform"
  }
}
-- terraform/main.tf --
resource "terraformonly_x" "y" {}
-- tests/both.tofutest.hcl --
provider "configured" {}
mock_provider "mocked" {}
run "tofu" {
  module {
    source = "./tofu"
  }
}
-- tofu/main.tf --
resource "tofuonly_x" "y" {}
`)
	for _, c := range []struct {
		options Options
		want    []string
	}{
		{Options{Tool: provider.Terraform}, []string{"main"}},
		{Options{Tool: provider.Terraform, Tests: true}, []string{"main", "terraformonly"}},
		{Options{Tool: provider.OpenTofu}, []string{"main"}},
		{Options{Tool: provider.OpenTofu, Tests: true}, []string{"configured", "main", "tofuonly"}},
	} {
		configuration, err := Read(dir, c.options)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for a := range configuration.Constraints {
			got = append(got, a.Type)
		}
		slices.Sort(got)
		equal(t, got, c.want)
	}
}

// Read tells which modules are not there, and reads the rest.
func TestRead(t *testing.T) {
	t.Parallel()
	dir := write(t, `-- prod/main.tf --
terraform {
  required_providers {
    aws  = { source = "hashicorp/aws", version = "~> 5.0", configuration_aliases = [aws.east, aws.west] }
    null = { source = "hashicorp/null" }
  }
}
module "net" {
  source = "../net"
}
-- net/main.tf --
terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "!= 5.1.0", configuration_aliases = [aws.other] }
  }
}
module "gone" {
  source = "./gone"
}
module "vpc" {
  source  = "acme/vpc/aws"
  version = "~> 1.0"
}
-- prod/main.tftest.hcl --
run "setup" {
  module {
    source = "./setup"
  }
}
`)
	c, err := Read(filepath.Join(dir, "prod"), Options{Tool: provider.Terraform, Base: dir, Tests: true})
	if err != nil {
		t.Fatal(err)
	}
	constraints := map[string]string{}
	for a, constraint := range c.Constraints {
		constraints[a.Type] = constraint.Canonical()
	}
	equal(t, constraints, map[string]string{"aws": "~> 5.0, != 5.1.0", "null": ""})
	equal(t, c.Aliases, map[string][]string{"aws": {"east", "west"}})
	describe := func(calls []Call) (texts []string) {
		for _, c := range calls {
			texts = append(texts, fmt.Sprintf("%s:%d: %s is %s in %q", c.File, c.Line, c.Address, c.Source, c.Dir))
		}
		return texts
	}
	equal(t, describe(c.MissingLocal), []string{
		`net/main.tf:6: module.net.module.gone is ./gone in "net/gone"`,
		`prod/main.tftest.hcl:2: test.main.run.setup is ./setup in "prod/setup"`,
	})
	equal(t, describe(c.MissingRemote), []string{`net/main.tf:9: module.net.module.vpc is acme/vpc/aws in ""`})
	if _, err := Read(filepath.Join(dir, "none"), Options{Tool: provider.Terraform, Base: dir}); err == nil ||
		err.Error() != "none: terraform finds no configuration files here" {
		t.Error(err)
	}
}

// FuzzInstalledModules: whatever modules.json holds, errors and warnings have no control characters.
func FuzzInstalledModules(f *testing.F) {
	dir := write(f, "module \"a\" {\n  source = \"acme/a/aws\"\n  version = \"~> 1.0\"\n}\n-- a/main.tf --\nlocals {}\n")
	path := filepath.Join(dir, ".terraform", "modules", "modules.json")
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		f.Fatal(err)
	}
	for _, text := range []string{
		`{"Modules":[{"Key":"","Dir":"."},{"Key":"a","Source":"acme/a/aws","Version":"1.0.0","Dir":"a"}]}`,
		`{"Modules":[{"Key":"a","Source":"acme/a/aws","Version":"1.0.0","Dir":"\u0000\u001b"}]}`,
		`{"Modules":[null,{"Key":7}]}`, `null`, `[]`, ``,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if err := os.WriteFile(path, text, 0o644); err != nil {
			t.Fatal(err)
		}
		result, err := gatherIn(dir, Options{}, ".")
		messages := fmt.Sprint(err)
		if err == nil {
			messages = strings.Join(result.Warnings, "")
		}
		if strings.ContainsAny(messages, "\r\x1b\x00") {
			t.Errorf("control characters in %q", messages)
		}
	})
}

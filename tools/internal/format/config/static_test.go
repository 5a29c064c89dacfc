package config

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestVariablesOfLoading(t *testing.T) {
	t.Parallel()
	dir := write(t, `-- main.tf --
variable "backend" {}
variable "const" { const = true }
variable "const_of_child" {}
variable "instances" {}
variable "instances_of_child" {}
variable "key" {}
variable "later" {}
variable "source_in_test" {}
terraform {
  backend "local" { path = var.backend }
  encryption {
    key_provider "pbkdf2" "it" { passphrase = var.key }
  }
}
locals { instances = toset([var.instances]) }
provider "aws" {
  alias    = "by"
  for_each = local.instances
  region   = var.later
}
module "child" {
  source = "./child"
  a      = var.const_of_child
  b      = var.instances_of_child
  c      = var.later
}
-- child/main.tf.json --
{"variable": {"a": {"const": true}, "b": {}, "c": {}}, "provider": {"aws": {"alias": "by", "for_each": "${var.b}"}}}
-- main.tftest.hcl --
run "setup" {
  module { source = "./setup" }
  variables { kind = var.source_in_test }
}
-- setup/main.tf --
variable "kind" {}
module "it" { source = "./${var.kind}" }
`)
	want := strings.Fields("backend const const_of_child key source_in_test instances instances_of_child")
	inputs := Inputs{Arguments: []Argument{{Assignment: "later=x"}}}
	for _, name := range want {
		inputs.Arguments = append(inputs.Arguments, Argument{Assignment: name + "=x"})
	}
	c, err := Read(dir, Options{Base: dir, Tool: provider.OpenTofu, Records: true, Tests: true, Inputs: inputs})
	if err != nil {
		t.Fatal(err)
	}
	if got := slices.Concat(slices.Sorted(maps.Keys(c.Static)), slices.Sorted(maps.Keys(c.Instances))); !slices.Equal(got, want) {
		t.Errorf("init gets %q, want %q", got, want)
	}
}

func TestEmptyInstances(t *testing.T) {
	t.Parallel()
	const root = "\ufeff" + `variable "a" {}
variable "b" { default = {} }
provider "aws" {
  alias = "open"
  for_each = merge(
    var.a, var.b)
}
provider "aws" {
  alias = "closed"
  for_each = var.b
}
provider "aws" {
  alias = "second"
  for_each = var.a
}
module "one" {
  source = "./child"
  c      = var.a
}
module "two" {
  source = "./child"
  c      = var.a
}
`
	const child = `{"variable": {"c": {}}, "provider": {"aws": {"alias": "by", "for_each": "${var.c}"}}}` + "\n"
	dir := write(t, "-- main.tf --\n"+root+"-- child/main.tf.json --\n"+child)
	c, err := Read(dir, Options{Base: dir, Tool: provider.OpenTofu, Records: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := EmptyInstances(c.ProviderRepetitions); err != nil {
		t.Fatal(err)
	}
	empty := strings.NewReplacer("merge(\n    var.a, var.b)", "{\n}", "for_each = var.a", "for_each = {}", `"${var.c}"`, "{}").Replace
	for name, text := range map[string]string{"main.tf": root, "child/main.tf.json": child} {
		if got, _ := os.ReadFile(filepath.Join(dir, name)); string(got) != empty(text) {
			t.Errorf("%s is now:\n%s", name, got)
		}
	}
}

func TestEncryptsState(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		block, variable string
		want            bool
	}{
		{"", "", false},
		{"state {}", "", true},
		{"plan {}\nremote_state_data_sources {}", "", false},
		{"", "state {}", true},
		{"", `{"state": {"method": "${method.aes_gcm.it}"}}`, true},
		{"state {}", `key_provider "pbkdf2" "it" {}`, true},
	} {
		dir := write(t, "terraform {\nencryption {\n"+c.block+"\n}\n}\n")
		got, err := Read(dir, Options{Tool: provider.OpenTofu, Inputs: Inputs{Environ: []string{"TF_ENCRYPTION=" + c.variable}}})
		if err != nil || got.EncryptsState != c.want {
			t.Errorf("%+v: got %+v, %v", c, got, err)
		}
	}
}

func TestReadEphemeral(t *testing.T) {
	t.Parallel()
	dir := write(t, `-- a_override.tf --
variable "overridden" { ephemeral = false }
-- main.tf --
variable "overridden" { ephemeral = true }
variable "plain" {}
variable "token" { ephemeral = true }
-- more.tf --
variable "shadowed" { ephemeral = true }
-- more.tofu --
variable "own" { ephemeral = true }
`)
	files := map[string]string{}
	for _, name := range []string{"a_override.tf", "main.tf", "more.tf", "more.tofu"} {
		files[name] = filepath.Join(dir, name)
	}
	for tool, want := range map[provider.Tool][]string{provider.Terraform: {"shadowed", "token"}, provider.OpenTofu: {"own", "token"}} {
		if got := ReadEphemeral(files, tool); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", tool, got, want)
		}
	}
}

func TestDisabledBlockReadsNoState(t *testing.T) {
	t.Parallel()
	const reads = "data \"terraform_remote_state\" \"it\" {\nlifecycle { enabled = ENABLED }\n}\n"
	for enabled, want := range map[string]int{"true": 2, "false": 0, "var.unknown": 2} {
		text := "-- main.tf --\n" + reads + "module \"child\" {\nsource = \"./child\"\nlifecycle { enabled = ENABLED }\n}\n"
		dir := write(t, strings.ReplaceAll(text, "ENABLED", enabled)+"-- child/main.tf --\n"+strings.ReplaceAll(reads, "ENABLED", "true"))
		_, references := NewLoader(Options{Base: dir, Tool: provider.OpenTofu}).load(dir, nil).deployment().Evaluate(Values{})
		if len(references) != want {
			t.Errorf("enabled = %s: %d references, want %d", enabled, len(references), want)
		}
	}
}

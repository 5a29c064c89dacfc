package rootset_test

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/lock/buildfiles"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestOrderOverTime(t *testing.T) {
	c := NewCheckout(t, Files{
		"net/main.tf": StateAt("net"), "iam/main.tf": StateAt("iam"), "dns/main.tf": StateAt("dns"),
		"app/main.tf": StateAt("app") + Reads("net", `"net"`) + Reads("self", `"app"`),
	})
	c.Mentions(c.Sync(), "//app:tf reads //net:tf", "tf:infer_order")
	c.Roots("app", "after", "tf")

	c.Write(Files{"BUILD.bazel": Inferring})
	c.Replace("app/BUILD.bazel", `module = ":app",`, `module = ":app", after = ["//iam:tf"],`)
	c.Replace("dns/BUILD.bazel", `module = ":dns",`, `module = ":dns", visibility = ["//net:__pkg__"],`)
	c.Mentions(c.Sync(), "!app")
	c.Roots("app", "after", "tf //iam:tf //net:tf")
	c.Roots("net", "visibility", "tf //:__subpackages__")

	c.Replace("app/main.tf", `prefix = "net" }`, `prefix = "dns" }`)
	c.Sync()
	c.Roots("app", "after", "tf //dns:tf //iam:tf")
	c.Roots("dns", "visibility", "tf //app:__pkg__ //net:__pkg__")

	c.Write(Files{"dns/back.tf": Reads("app", `"app"`)})
	c.Mentions(c.Sync(), "cycle", "//dns:tf reads //app:tf")
	c.Roots("app", "after", "tf //dns:tf //iam:tf")
	c.Roots("dns", "after", "tf")

	c.Write(Files{"dns/back.tf": "invalid {"})
	c.Sync()
	c.Roots("app", "after", "tf //dns:tf //iam:tf")

	c.Write(Files{"dns/back.tf": ""})
	c.Replace("app/main.tf", `prefix = "dns" }`, `prefix = data.external.it.result.key }`)
	c.Mentions(c.Sync(), "app/main.tf:7")
	c.Roots("app", "after", "tf //dns:tf //iam:tf")

	c.Write(Files{"app/main.tf": StateAt("app")})
	c.Sync()
	c.Roots("app", "after", "tf //iam:tf")
}

func TestReferences(t *testing.T) {
	const hosted = "terraform {\n  cloud {\n    organization = \"acme\"\n    workspaces { name = \"Shared\" }\n  }\n}\n"
	byVariable := `variable "key" { default = "a" }` + "\n" + Reads("it", "var.key")
	outputs := func(arguments string) string { return "data \"tfe_outputs\" \"it\" {\n" + arguments + "\n}\n" }
	for name, reader := range map[string]struct{ text, attributes, want, finding string }{
		"default":         {byVariable, "", " //a:tf", "!main.tf"},
		"tfvars":          {byVariable, `tfvars = {"key": "b"}`, " //b:tf", "!main.tf"},
		"select":          {byVariable, `tfvars = select({})`, "", "main.tf"},
		"tfvars_from":     {byVariable, `tfvars_from = {"key": "//b:tf#k"}`, "", "main.tf"},
		"ignored":         {`variable "mine" { default = "a" }` + "\n" + Reads("it", "var.mine"), "", " //a:tf", "!main.tf"},
		"workspace":       {Reads("it", "terraform.workspace"), `workspace = "b"`, " //b:tf", "!main.tf"},
		"other workspace": {Reads("it", `"a"`, `workspace = "prod"`), "", "", "main.tf"},
		"count":           {Reads("it", `"a"`, `count = startswith("dev", "p") ? 1 : 0`), "", "", "!main.tf"},
		"unknown count":   {Reads("it", `"a"`, `count = length(data.x.y.z)`), "", " //a:tf", "!main.tf"},
		"for_each":        {Reads("it", "each.key", `for_each = toset(["a", "b"])`), "", " //a:tf //b:tf", "!main.tf"},
		"two calls": {
			"module \"a\" {\n source = \"../m\"\n key = \"a\"\n}\nmodule \"b\" {\n source = \"../m\"\n key = \"b\"\n}\n",
			"", " //a:tf //b:tf", "!main.tf",
		},
		"after many instances": {
			"module \"a\" {\n source = \"../b\"\n count = 5000\n}\nmodule \"z\" {\n source = \"../m\"\n key = \"a\"\n}\n",
			"", " //a:tf", "!main.tf",
		},
		"local": {
			"data \"terraform_remote_state\" \"it\" {\n backend = \"local\"\n config = { path = \"${path.module}/../l/terraform.tfstate\" }\n}\n",
			"", " //l:tf", "!main.tf",
		},
		"tfe_outputs":          {outputs(`organization = "acme"` + "\n" + `workspace = "shared"`), "", " //h:tf", "!main.tf"},
		"default organization": {outputs(`workspace = "shared"`), "", " //h:tf", "!main.tf"},
		"other organization":   {outputs(`organization = "other"` + "\n" + `workspace = "shared"`), "", "", "main.tf"},
		"kept":                 {Reads("it", `"a"`) + Reads("other", `"x"`), "after = [],  # keep", "", "!main.tf"},
		"invisible":            {Reads("it", `"k"`), "", "", "//k:tf"},
	} {
		t.Run(name, func(t *testing.T) {
			c := NewCheckout(t, Files{
				"BUILD.bazel": Inferring, "a/main.tf": StateAt("a"), "b/main.tf": StateAt("b"), "h/main.tf": hosted,
				"l/main.tf": "terraform {\n  backend \"local\" {}\n}\n", "m/main.tf": "variable \"key\" {}\n" + Reads("it", "var.key"),
				"k/main.tf": StateAt("k"), "k/BUILD.bazel": LoadRules + "# keep\n" + `tf_root_module(name = "tf", module = ":k")`,
				".gitignore": "terraform.tfvars", "app/terraform.tfvars": `mine = "b"`, "app/main.tf": StateAt("app") + reader.text,
				"app/BUILD.bazel": LoadRules + "tf_root_module(\nname = \"tf\",\nmodule = \":app\",\n" + reader.attributes + "\n)\n",
			})
			c.Mentions(c.Sync(), reader.finding)
			c.Roots("app", "after", "tf"+reader.want)
		})
	}
}

func TestNewCycleIsNotGuessed(t *testing.T) {
	c := NewCheckout(t, Files{
		"BUILD.bazel": Inferring, "a/main.tf": StateAt("a") + Reads("b", `"b"`), "b/main.tf": StateAt("b") + Reads("c", `"c"`),
		"c/main.tf": StateAt("c") + Reads("a", `"a"`) + Reads("d", `"d"`), "d/main.tf": StateAt("d"),
		"e/main.tf": StateAt("e") + Reads("a", `"a"`),
	})
	c.Mentions(c.Sync(), "cycle")
	for pkg, want := range map[string]string{"a": "tf", "b": "tf", "c": "tf //d:tf", "e": "tf //a:tf"} {
		c.Roots(pkg, "after", want)
	}
}

func TestUnconfirmedEntryGivesWay(t *testing.T) {
	unknown := Reads("unknown", "data.external.it.result.key")
	c := NewCheckout(t, Files{"BUILD.bazel": Inferring, "a/main.tf": StateAt("a") + Reads("b", `"b"`) + unknown, "b/main.tf": StateAt("b")})
	c.Sync()
	c.Write(Files{"a/main.tf": StateAt("a") + unknown, "b/main.tf": StateAt("b") + Reads("a", `"a"`)})
	c.Mentions(c.Sync(), "!cycle")
	c.Roots("a", "after", "tf")
	c.Roots("b", "after", "tf //a:tf")

	c.Write(Files{"a/main.tf": Partial, "b/main.tf": StateAt("b")})
	c.Sync()
	c.Roots("b", "after", "tf")
}

func TestExternalStates(t *testing.T) {
	c := NewCheckout(t, Files{"BUILD.bazel": Inferring, "net/main.tf": StateAt("net"), "zoo/main.tf": StateAt("zoo") + Reads("a", `"nett"`)})
	for name := range strings.FieldsSeq("a b c d e f g h") {
		c.Write(Files{name + "/main.tf": StateAt(name) + Reads("a", `"far/away"`) + Reads("b", `"net"`)})
	}
	c.Mentions(c.Sync(), "b/far/away/default.tfstate", "b/nett/default.tfstate", "//zoo:tf", "!//h:tf")
	c.Mentions(c.Warnings(buildfiles.Options{Unabridged: true}), "//h:tf")
	c.Write(Files{"BUILD.bazel": Inferring + "# tf:external_state b/far/*/default.tfstate\n# tf:external_state b/net/default.tfstate\n"})
	c.Mentions(c.Sync(), "!far/away", "b/nett/default.tfstate")
	c.Roots("a", "after", "tf //net:tf")
}

func TestOrderOfUnseenRootStays(t *testing.T) {
	c := NewCheckout(t, Files{"BUILD.bazel": Inferring, "net/main.tf": StateAt("net"), "app/main.tf": StateAt("app") + Reads("net", `"net"`)})
	c.Sync()
	c.Commit()
	c.Git("sparse-checkout", "set", "--cone", "app")
	c.Sync()
	c.Roots("app", "after", "tf //net:tf")

	c.Git("sparse-checkout", "disable")
	c.Write(Files{"net/BUILD.bazel": "oops("})
	c.Sync()
	c.Roots("app", "after", "tf //net:tf")

	c.Remove("net")
	c.Sync()
	c.Roots("app", "after", "tf")
}

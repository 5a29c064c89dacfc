package buildgen

import "testing"

func TestOrderOverTime(t *testing.T) {
	c := newCheckout(t, files{
		"net/main.tf": stateAt("net"), "iam/main.tf": stateAt("iam"), "dns/main.tf": stateAt("dns"),
		"app/main.tf": stateAt("app") + reads("net", `"net"`) + reads("self", `"app"`),
	})
	c.mentions(c.sync(), "//app:tf reads //net:tf", "tf:infer_order")
	c.roots("app", "after", "tf")

	c.write(files{"BUILD.bazel": inferring})
	c.replace("app/BUILD.bazel", `module = ":app",`, `module = ":app", after = ["//iam:tf"],`)
	c.replace("dns/BUILD.bazel", `module = ":dns",`, `module = ":dns", visibility = ["//net:__pkg__"],`)
	c.mentions(c.sync(), "!app")
	c.roots("app", "after", "tf //iam:tf //net:tf")
	c.roots("net", "visibility", "tf //:__subpackages__")

	c.replace("app/main.tf", `prefix = "net" }`, `prefix = "dns" }`)
	c.sync()
	c.roots("app", "after", "tf //dns:tf //iam:tf")
	c.roots("dns", "visibility", "tf //app:__pkg__ //net:__pkg__")

	c.write(files{"dns/back.tf": reads("app", `"app"`)})
	c.mentions(c.sync(), "cycle", "//dns:tf reads //app:tf")
	c.roots("app", "after", "tf //dns:tf //iam:tf")
	c.roots("dns", "after", "tf")

	c.write(files{"dns/back.tf": "invalid {"})
	c.sync()
	c.roots("app", "after", "tf //dns:tf //iam:tf")

	c.write(files{"dns/back.tf": ""})
	c.replace("app/main.tf", `prefix = "dns" }`, `prefix = data.external.it.result.key }`)
	c.mentions(c.sync(), "app/main.tf:7")
	c.roots("app", "after", "tf //dns:tf //iam:tf")

	c.write(files{"app/main.tf": stateAt("app")})
	c.sync()
	c.roots("app", "after", "tf //iam:tf")
}

func TestReferences(t *testing.T) {
	const hosted = "terraform {\n  cloud {\n    organization = \"acme\"\n    workspaces { name = \"Shared\" }\n  }\n}\n"
	byVariable := `variable "key" { default = "a" }` + "\n" + reads("it", "var.key")
	outputs := func(arguments string) string { return "data \"tfe_outputs\" \"it\" {\n" + arguments + "\n}\n" }
	for name, reader := range map[string]struct{ text, attributes, want, finding string }{
		"default":         {byVariable, "", " //a:tf", "!main.tf"},
		"tfvars":          {byVariable, `tfvars = {"key": "b"}`, " //b:tf", "!main.tf"},
		"select":          {byVariable, `tfvars = select({})`, "", "main.tf"},
		"tfvars_from":     {byVariable, `tfvars_from = {"key": "//b:tf#k"}`, "", "main.tf"},
		"ignored":         {`variable "mine" { default = "a" }` + "\n" + reads("it", "var.mine"), "", " //a:tf", "!main.tf"},
		"workspace":       {reads("it", "terraform.workspace"), `workspace = "b"`, " //b:tf", "!main.tf"},
		"other workspace": {reads("it", `"a"`, `workspace = "prod"`), "", "", "main.tf"},
		"count":           {reads("it", `"a"`, `count = startswith("dev", "p") ? 1 : 0`), "", "", "!main.tf"},
		"unknown count":   {reads("it", `"a"`, `count = length(data.x.y.z)`), "", " //a:tf", "!main.tf"},
		"for_each":        {reads("it", "each.key", `for_each = toset(["a", "b"])`), "", " //a:tf //b:tf", "!main.tf"},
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
		"kept":                 {reads("it", `"a"`) + reads("other", `"x"`), "after = [],  # keep", "", "!main.tf"},
		"invisible":            {reads("it", `"k"`), "", "", "//k:tf"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t, files{
				"BUILD.bazel": inferring, "a/main.tf": stateAt("a"), "b/main.tf": stateAt("b"), "h/main.tf": hosted,
				"l/main.tf": "terraform {\n  backend \"local\" {}\n}\n", "m/main.tf": "variable \"key\" {}\n" + reads("it", "var.key"),
				"k/main.tf": stateAt("k"), "k/BUILD.bazel": loadRules + "# keep\n" + `tf_root_module(name = "tf", module = ":k")`,
				".gitignore": "terraform.tfvars", "app/terraform.tfvars": `mine = "b"`, "app/main.tf": stateAt("app") + reader.text,
				"app/BUILD.bazel": loadRules + "tf_root_module(\nname = \"tf\",\nmodule = \":app\",\n" + reader.attributes + "\n)\n",
			})
			c.mentions(c.sync(), reader.finding)
			c.roots("app", "after", "tf"+reader.want)
		})
	}
}

func TestNewCycleIsNotGuessed(t *testing.T) {
	c := newCheckout(t, files{
		"BUILD.bazel": inferring, "a/main.tf": stateAt("a") + reads("b", `"b"`), "b/main.tf": stateAt("b") + reads("c", `"c"`),
		"c/main.tf": stateAt("c") + reads("a", `"a"`) + reads("d", `"d"`), "d/main.tf": stateAt("d"),
		"e/main.tf": stateAt("e") + reads("a", `"a"`),
	})
	c.mentions(c.sync(), "cycle")
	for pkg, want := range map[string]string{"a": "tf", "b": "tf", "c": "tf //d:tf", "e": "tf //a:tf"} {
		c.roots(pkg, "after", want)
	}
}

func TestUnconfirmedEntryGivesWay(t *testing.T) {
	unknown := reads("unknown", "data.external.it.result.key")
	c := newCheckout(t, files{"BUILD.bazel": inferring, "a/main.tf": stateAt("a") + reads("b", `"b"`) + unknown, "b/main.tf": stateAt("b")})
	c.sync()
	c.write(files{"a/main.tf": stateAt("a") + unknown, "b/main.tf": stateAt("b") + reads("a", `"a"`)})
	c.mentions(c.sync(), "!cycle")
	c.roots("a", "after", "tf")
	c.roots("b", "after", "tf //a:tf")

	c.write(files{"a/main.tf": partial, "b/main.tf": stateAt("b")})
	c.sync()
	c.roots("b", "after", "tf")
}

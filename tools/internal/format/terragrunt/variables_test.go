package terragrunt

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
)

func TestDeclaredValues(t *testing.T) {
	declares := func(body string) string { return "values {\n value \"v\" {\n" + body + "\n}\n}\n" }
	const withDefault = "type = string\ndefault = \"v1\""
	for name, c := range map[string]struct {
		declared, supplied, ref string
		want                    string
		kind                    Kind
	}{
		"default":           {declared: withDefault, want: "v1"},
		"empty values":      {declared: withDefault, supplied: "{}", want: "v1"},
		"supplied":          {declared: withDefault, supplied: `{ v = "v2" }`, want: "v2"},
		"default beats try": {declared: withDefault, supplied: "{}", ref: `try(values.v, "v0")`, want: "v1"},
		"null":              {declared: withDefault, supplied: "{ v = null }", want: "v1"},
		"nullable": {declared: withDefault + "\nnullable = true", supplied: "{ v = null }",
			ref: `coalesce(values.v, "v0")`, want: "v0"},
		"converted": {declared: "type = number", supplied: `{ v = "02" }`, want: "2"},
		"optional member": {declared: `type = object({ ref = optional(string, "v3") })`, supplied: "{ v = {} }",
			ref: "values.v.ref", want: "v3"},
		"get_env":        {declared: withDefault, supplied: `{ v = get_env("REF", "v4") }`, want: "v4"},
		"unknown":        {declared: withDefault, supplied: `{ v = run_cmd("ref") }`, kind: Unsupported},
		"unknown values": {declared: withDefault, supplied: `jsondecode(run_cmd("all"))`, kind: Unsupported},
		"required":       {declared: "type = string", supplied: "{}", kind: Mistake},
		"wrong type":     {declared: withDefault, supplied: "{ v = [] }", kind: Mistake},
		"undeclared":     {declared: withDefault, supplied: "{}", ref: "values.w", kind: Mistake},
	} {
		if c.supplied != "" {
			c.supplied = "values = " + c.supplied
		}
		if c.ref == "" {
			c.ref = "values.v"
		}
		e, top := evaluatorOf(t, map[string]string{
			"template/terragrunt.hcl":   declares(c.declared) + sourceAt("${"+c.ref+"}"),
			"live/terragrunt.stack.hcl": "unit \"a\" {\nsource = \"../template\"\npath = \"a\"\n" + c.supplied + "\n}\n",
		}, nil)
		e.Stack(filepath.Join(top, "live"))
		u, err := e.PortableUnit(filepath.Join(top, "live", StackDir, "a"))
		if must(t, err); u.Source.Unknown.Kind != c.kind || c.kind == 0 && u.Source.Text != repository+c.want {
			t.Errorf("%s: got %+v, want the ref %q or the kind %d", name, u.Source, c.want, c.kind)
		}
		if template, _ := e.PortableUnit(filepath.Join(top, "template")); template.Source.Text != "" && c.ref == "values.v" {
			t.Errorf("%s: the template itself has %+v", name, template.Source)
		}
	}

	e, top := evaluatorOf(t, map[string]string{
		"plain/terragrunt.hcl": declares(withDefault) + `include { path = "source.hcl" }`,
		"plain/source.hcl":     sourceAt("${values.v}"),
		"json/terragrunt.hcl.json": `{"values": {"value": {"v": {"default": "v1"}}},
"terraform": {"source": "` + repository + `${values.v}"}}`,
		"file/terragrunt.hcl":        declares(withDefault) + sourceAt("${values.v}"),
		"file/terragrunt.values.hcl": `v = "v2"`,
		"needs/terragrunt.hcl":       declares("") + sourceAt("${values.v}"),
		"live/terragrunt.stack.hcl": declares(`default = "v3"`) +
			"unit \"a\" {\nsource = \"../needs\"\npath = \"a\"\nvalues = values\n}\n",
	}, nil)
	if u, _ := e.PortableUnit(filepath.Join(top, "needs")); u.Source.Unknown.Kind != NoValues {
		t.Errorf("a unit with a required value has %+v", u.Source)
	}
	e.Stack(filepath.Join(top, "live"))
	for dir, want := range map[string]string{"plain": "v1", "json": "v1", "file": "v2", "live/" + StackDir + "/a": "v3"} {
		if u, err := e.PortableUnit(filepath.Join(top, dir)); err != nil || u.Source.Text != repository+want {
			t.Errorf("%s: got %+v and %v, want the ref %s", dir, u.Source, err, want)
		}
	}
}

func TestPathVariable(t *testing.T) {
	const names = `join("-", [for p in
		[try(path.unit, "x"), try(path.stack, "x"), try(path.include, "x"), try(path.read, "x")] : basename(p)])`
	const reads = `read_terragrunt_config("../env.hcl").locals.names`
	inStack := func(name, value string) string {
		return "unit \"" + name + "\" {\nsource = \"../template\"\npath = \"" + name + "\"\nvalues = { v = " + value + " }\n}\n"
	}
	e, top := evaluatorOf(t, map[string]string{
		"root.hcl":                  sourceAt("${" + names + "}"),
		"env.hcl":                   "locals { names = " + names + " }",
		"own/terragrunt.hcl":        sourceAt("${" + names + "}"),
		"includes/terragrunt.hcl":   `include { path = "../root.hcl" }`,
		"reads/terragrunt.hcl":      sourceAt("${" + reads + "}"),
		"download/terragrunt.hcl":   sourceAt("${basename(path.download)}"),
		"template/terragrunt.hcl":   sourceAt("${values.v}"),
		"more.hcl":                  inStack("c", names),
		"live/terragrunt.stack.hcl": inStack("a", names) + inStack("b", reads) + `include "more" { path = "../more.hcl" }`,
	}, nil)
	e.Stack(filepath.Join(top, "live"))
	const generated = "live/" + StackDir
	for dir, want := range map[string]string{
		"own": "own-x-x-x", "includes": "includes-x-root.hcl-x", "reads": "reads-x-x-env.hcl",
		generated + "/a": "x-live-x-x", generated + "/b": "x-live-x-env.hcl", generated + "/c": "x-live-more.hcl-x",
	} {
		if u, err := e.PortableUnit(filepath.Join(top, dir)); err != nil || u.Source.Text != repository+want {
			t.Errorf("%s: got %+v and %v, want the ref %s", dir, u.Source, err, want)
		}
	}
	if u, _ := e.PortableUnit(filepath.Join(top, "download")); u.Source.Unknown.Kind != Unsupported {
		t.Errorf("path.download gives %+v", u.Source)
	}
}

func TestCommandsVariable(t *testing.T) {
	for _, list := range []string{"commands.accept_parallelism", "get_terraform_commands_that_need_parallelism()"} {
		unit := "terraform {\nbefore_hook \"a\" { commands = " + list + " }\n}\n"
		e, top := evaluatorOf(t, map[string]string{"terragrunt.hcl": unit}, nil)
		if u, err := e.Unit(top); err != nil || !slices.Equal(texts(u.HookCommands), []string{"apply", "plan", "destroy"}) {
			t.Errorf("%s: got %+v and %v", list, u.HookCommands, err)
		}
	}
}

func TestVariablesBlocks(t *testing.T) {
	e, top := evaluatorOf(t, map[string]string{
		"root.hcl": "variables {\nkind = \"json\"\ninputs = { a = \"root\", b = \"root\" }\n}\n",
		"native/terragrunt.hcl": `include { path = "../root.hcl" }
inputs = { c = "unit" }
variables { inputs = { b = "unit" } }`,
		"json/terragrunt.hcl.json": `{"variables": {"kind": "tfvar", "inputs": {"a": "unit"}}}`,
		"unknown/terragrunt.hcl":   `variables { kind = run_cmd("kind") }`,
	}, nil)
	for dir, want := range map[string]string{
		"native":  "map[a:root b:unit c:unit] 3 [terragrunt.auto.tfvars.json]",
		"json":    "map[a:unit] 1 [terragrunt.auto.tfvars]",
		"unknown": "map[] 0 [terragrunt.auto.tfvars terragrunt.auto.tfvars.json]",
	} {
		u, err := e.PortableUnit(filepath.Join(top, dir))
		if got := fmt.Sprint(u.Inputs, len(u.InputNames), u.VariableFiles); err != nil || got != want {
			t.Errorf("%s: got %s and %v, want %s", dir, got, err, want)
		}
	}
}

func TestSlashFunctions(t *testing.T) {
	e, top := evaluatorOf(t, map[string]string{"terragrunt.hcl": sourceAt(`${to_slash("a/b")}-${from_slash("c/d")}`)}, nil)
	if u, err := e.PortableUnit(top); err != nil || u.Source.Text != repository+"a/b-c/d" {
		t.Errorf("got %+v and %v", u.Source, err)
	}
}

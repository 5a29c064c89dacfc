package tgunits

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// reasonsFor returns why a part of the unit or stack in live is unknown. The files beside it are for the cases to refer to.
func reasonsFor(t *testing.T, name, text string) []terragrunt.Reason {
	tree := &buildtree.Tree{Top: fsutil.RealPath(t.TempDir()), Tool: provider.Terraform}
	for file, text := range map[string]string{
		"live/" + name:               text,
		"live/cycle.hcl":             `locals { a = read_terragrunt_config("cycle.hcl").locals.a }`,
		"live/terragrunt.values.hcl": "a = values.a",
		"other/env.hcl":              "",
		"root.hcl":                   "",
		"template/terragrunt.hcl":    "",
	} {
		if err := fsutil.Write(tree.Abs(file), []byte(text+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	evaluator := terragrunt.NewEvaluator(tree.Top, nil)
	evaluator.Tracked = terragrunt.NewTrackedFiles(tree.Top, []string{"other/env.hcl"})
	dir := &buildtree.Directory{Path: "live", Files: []string{name}}
	if name == filekind.StackFile {
		return stacks{invalid: map[string]error{}}.add(tree, evaluator, dir, evaluator.Stack(tree.Abs(dir.Path)))
	}
	unit, err := evaluator.PortableUnit(tree.Abs(dir.Path))
	if err != nil {
		t.Fatal(err)
	}
	return interpret(tree, dir, unit, &buildtree.Findings{}).unknown
}

func TestMistakesAreRecognized(t *testing.T) {
	const unit, stack = "terragrunt.hcl", filekind.StackFile
	const includes = `include "a" { path = "../root.hcl" }` + "\n" + `include "b" { path = "../other/env.hcl" }` + "\n"
	source := func(expr string) string { return "terraform { source = " + expr + " }\n" }
	generates := func(expr string) string {
		return "generate \"a\" {\npath = \"a.tf\"\nif_exists = \"overwrite\"\ncontents = " + expr + "\n}"
	}
	block := func(lines string) string { return "unit \"a\" {\n" + lines + "\n}" }
	expands := func(line string) string {
		return block("source = \"../template\"\npath = \"a\"\nexpansion {\n" + line + "\n}")
	}
	for _, c := range []struct {
		about, file, text string
		isDeliberate      bool
	}{
		{about: "unknown function", file: unit, text: source("get_root()")},
		{about: "unknown variable", file: unit, text: source("locale.a")},
		{about: "invalid expression", file: unit, text: source(`1 + "a"`)},
		{about: "missing file", file: unit, text: source(`file("a.txt")`)},
		{about: "missing parent", file: unit, text: source(`find_in_parent_folders("a.hcl")`)},
		{about: "parent of other directories", file: unit, text: source(`find_in_parent_folders("env.hcl")`)},
		{about: "cycle of locals", file: unit, text: source("local.a") + "locals { a = local.a }"},
		{about: "cycle of files", file: unit, text: source(`read_terragrunt_config("cycle.hcl").locals.a`)},
		{about: "cycle of values", file: unit, text: source("values.a")},
		{about: "missing include", file: unit, text: includes + source(`get_parent_terragrunt_dir("c")`)},
		{about: "missing included file", file: unit, text: `include { path = "a.hcl" }` + "\n" + source("get_parent_terragrunt_dir()")},
		{about: "invalid generated text", file: unit, text: generates(`"terraform {"`)},
		{about: "invalid address", file: unit, text: source(`"tfr:///net"`)},
		{about: "no module", file: unit, text: source(`"../other"`)},
		{about: "block without a source", file: stack, text: block(`path = "a"`)},
		{about: "block without a path", file: stack, text: block(`source = "../template"`)},
		{about: "empty expansion", file: stack, text: expands("")},
		{about: "invalid count", file: stack, text: expands("count = -1")},
		{about: "invalid for_each", file: stack, text: expands("for_each = 1")},

		{about: "source from a variable", file: unit, text: source(`get_env("A")`), isDeliberate: true},
		{about: "text from a command", file: unit, text: generates(`run_cmd("a")`), isDeliberate: true},
		{about: "command that quotes an error", file: unit, text: source(`run_cmd("file does not exist")`), isDeliberate: true},
		{about: "remote template", file: stack, text: block("source = \"git::https://acme.test/a.git\"\npath = \"a\""), isDeliberate: true},
	} {
		t.Run(c.about, func(t *testing.T) {
			reasons := reasonsFor(t, c.file, c.text)
			if len(reasons) != 1 || (firstMistake(reasons) == nil) != c.isDeliberate {
				t.Errorf("got %v, want one reason, which is a mistake: %t", reasons, !c.isDeliberate)
			}
		})
	}
}

package main

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/bazelbuild/buildtools/build"
	gocmp "github.com/google/go-cmp/cmp"
)

const (
	sourceRoot    = "../.."
	referencePage = sourceRoot + "/docs/reference.md"
)

var update = flag.Bool("update", false, "write docs/reference.md, and add new entries to the list of the public API")

const referenceHead = `# Reference

<!-- Made from the sources by go test ./tools/tfmirror -run TestReference -update -->

* [The extension](#the-extension) and its tags, for MODULE.bazel
* [Rules](#rules) for BUILD files, and [providers](#providers) for rules of your own
* [tfmirror](#tfmirror), the helper's command line. [JSON](json.md) has what it reads and writes, and its exit codes

## The extension

`

// docs/reference.md says what the docstrings of the .bzl files and the help texts of the commands say.
func TestReference(t *testing.T) {
	t.Parallel()
	var page strings.Builder
	page.WriteString(referenceHead)
	doc, _ := readBzl(t, "tf/extensions.bzl")
	page.WriteString(strings.ReplaceAll(doc, "\n# ", "\n### "))
	_, tags := readBzl(t, "tf/private/extension/tags.bzl")
	writeDefinitions(&page, tags, "### tf.", "attrs")
	_, tags = readBzl(t, "tf/private/extension/helper_tags.bzl")
	writeDefinitions(&page, tags, "### tfmirror.", "attrs")

	doc, _ = readBzl(t, "tf/defs.bzl")
	fmt.Fprintf(&page, "\n## Rules\n\n%s", doc)
	for _, name := range []string{"module_macro", "root_module_macro", "mirror_macros"} {
		_, macros := readBzl(t, "tf/private/rules/"+name+".bzl")
		writeMacros(&page, macros)
	}

	doc, providers := readBzl(t, "tf/private/rules/providers.bzl")
	fmt.Fprintf(&page, "\n## Providers\n\n%s", doc)
	writeDefinitions(&page, providers, "### ", "fields")

	page.WriteString("\n## tfmirror\n\n    bazel run @rules_tf_mirror//tools:tfmirror -- --help\n")
	root := newRootCommand(&environment{stdin: os.Stdin, stdout: io.Discard, stderr: io.Discard})
	for _, command := range root.Commands() {
		if command.Hidden {
			continue
		}
		fmt.Fprintf(&page, "\n### tfmirror %s\n\n```text\n%s\n\n%s```\n", command.Name(), command.Long, command.UsageString())
	}

	if *update {
		if err := os.WriteFile(referencePage, []byte(page.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	old, err := os.ReadFile(referencePage)
	if err != nil {
		t.Fatal(err)
	}
	if diff := gocmp.Diff(string(old), page.String()); diff != "" {
		t.Errorf("docs/reference.md is stale. Run: go test ./tools/tfmirror -run TestReference -update\n%s", diff)
	}
}

// readBzl returns the docstring of a .bzl file, and its statements.
func readBzl(t *testing.T, name string) (doc string, statements []build.Expr) {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(sourceRoot, name))
	if err != nil {
		t.Fatal(err)
	}
	file, err := build.ParseBzl(name, data)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(file.Stmt[0].(*build.StringExpr).Value) + "\n", file.Stmt
}

// argument returns the named argument of a call, nil if it has none.
func argument(call *build.CallExpr, name string) build.Expr {
	for _, arg := range call.List {
		if named, ok := arg.(*build.AssignExpr); ok && build.FormatString(named.LHS) == name {
			return named.RHS
		}
	}
	return nil
}

// line returns the text of a string in one line, which a cell of a table has to be.
func line(value build.Expr) string {
	text, _ := value.(*build.StringExpr)
	if text == nil {
		return ""
	}
	return strings.ReplaceAll(strings.Join(strings.Fields(text.Value), " "), "|", `\|`)
}

// writeDefinitions describes what calls of tag_class and provider define. members names the argument that has their
// attributes or fields.
func writeDefinitions(page *strings.Builder, statements []build.Expr, heading, members string) {
	for _, statement := range statements {
		definition, ok := statement.(*build.AssignExpr)
		if !ok {
			continue
		}
		call := definition.RHS.(*build.CallExpr)
		fmt.Fprintf(page, "\n%s%s\n\n%s\n\n", heading, build.FormatString(definition.LHS), line(argument(call, "doc")))
		page.WriteString("| name | type | meaning |\n|---|---|---|\n")
		current := argument(call, members)
		if union, ok := current.(*build.BinaryExpr); ok {
			current = union.X // without the deprecated attributes, which upgrade.md lists
		}
		for _, member := range current.(*build.DictExpr).List {
			kind, doc, _ := strings.Cut(line(member.Value), ": ") // of a field: "string: its meaning"
			if attribute, ok := member.Value.(*build.CallExpr); ok {
				kind, doc = attributeType(attribute), line(argument(attribute, "doc"))
			}
			fmt.Fprintf(page, "| `%s` | %s | %s |\n", line(member.Key), kind, doc)
		}
	}
}

// attributeType returns the type of an attribute in words, such as "list of strings, mandatory".
func attributeType(attribute *build.CallExpr) string {
	name := strings.TrimPrefix(build.FormatString(attribute.X), "attr.")
	kind := cmp.Or(map[string]string{
		"bool": "boolean", "label_list": "list of labels", "string_list": "list of strings",
		"string_list_dict": "dict of lists of strings",
	}[name], name)
	if argument(attribute, "mandatory") != nil {
		kind += ", mandatory"
	}
	if value := argument(attribute, "default"); value != nil {
		kind += ", by default `" + build.FormatString(value) + "`"
	}
	return kind
}

var (
	argumentName = regexp.MustCompile(`(?m)^    (\S+): `)
	continuation = regexp.MustCompile(`(?m)^        `)
)

// writeMacros describes the functions of a file by their docstrings.
func writeMacros(page *strings.Builder, statements []build.Expr) {
	constants := map[string]string{} // defaults may have a name
	for _, statement := range statements {
		if constant, ok := statement.(*build.AssignExpr); ok {
			constants[build.FormatString(constant.LHS)] = build.FormatString(constant.RHS)
		}
		macro, ok := statement.(*build.DefStmt)
		if !ok || strings.HasPrefix(macro.Name, "_") {
			continue
		}
		doc := strings.ReplaceAll(macro.Body[0].(*build.StringExpr).Value, "\n    ", "\n")
		about, arguments, _ := strings.Cut(doc, "\nArgs:\n")
		fmt.Fprintf(page, "\n### %s\n\n%s\n```starlark\n%s(\n", macro.Name, about, macro.Name)
		for _, parameter := range macro.Params {
			name, value, optional := strings.Cut(build.FormatString(parameter), " = ")
			if optional {
				name += " = " + cmp.Or(constants[value], value)
			}
			fmt.Fprintf(page, "    %s,\n", name)
		}
		arguments = continuation.ReplaceAllString(argumentName.ReplaceAllString(arguments, "* `$1`: "), "  ")
		fmt.Fprintf(page, ")\n```\n\n%s\n", strings.TrimSpace(arguments))
	}
}

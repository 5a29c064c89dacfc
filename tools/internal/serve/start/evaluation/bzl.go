package evaluation

import (
	"path"
	"strings"

	starlarkjson "go.starlark.net/lib/json"
	"go.starlark.net/starlark"
	"go.starlark.net/starlarkstruct"
	"go.starlark.net/syntax"

	"rules_tf_mirror/tools/internal/format/rulesarchive"
)

// maxExtensionSteps is about a hundred times what a thousand locked versions take.
const maxExtensionSteps = 500_000_000

// interpreter runs the .bzl files of rules_tf_mirror. It offers only the part of Bazel's API that the extension uses while no fact is
// missing.
type interpreter struct {
	rules        rulesarchive.Files
	thread       *starlark.Thread
	predeclared  starlark.StringDict
	loaded       map[string]starlark.StringDict // by path
	repositories map[string]starlark.StringDict // the attributes of those that were declared, by name
	printed      []string
}

// newInterpreter returns an interpreter for the .bzl files in rules. Its repository rules only record their attributes, and print only
// collects the text.
func newInterpreter(rules rulesarchive.Files) *interpreter {
	i := &interpreter{rules: rules, loaded: map[string]starlark.StringDict{}, repositories: map[string]starlark.StringDict{}}
	i.thread = &starlark.Thread{
		Print: func(_ *starlark.Thread, text string) { i.printed = append(i.printed, text) },
		Load: func(thread *starlark.Thread, name string) (starlark.StringDict, error) {
			return i.load(name, path.Dir(thread.CallFrame(0).Pos.Filename()))
		},
	}
	i.thread.SetMaxExecutionSteps(maxExtensionSteps)

	attr := starlark.StringDict{}
	for kind := range zeros {
		attr[kind] = function(func(_ starlark.Tuple, named starlark.StringDict) (starlark.Value, error) {
			named["kind"] = starlark.String(kind)
			return newStruct(named), nil
		})
	}
	definition := starlark.NewBuiltin("struct", starlarkstruct.Make)
	declare := procedure(func(_ starlark.Tuple, attrs starlark.StringDict) error {
		i.repositories[textOf(attrs["name"])] = attrs
		return nil
	})
	i.predeclared = starlark.StringDict{
		"Label":            unary(canonicalLabel),
		"attr":             newStruct(attr),
		"hash":             unary(javaHash),
		"json":             starlarkjson.Module,
		"module_extension": definition,
		"repository_rule":  function(func(starlark.Tuple, starlark.StringDict) (starlark.Value, error) { return declare, nil }),
		"struct":           definition,
		"tag_class":        definition,
		"visibility":       procedure(func(starlark.Tuple, starlark.StringDict) error { return nil }),
	}
	return i
}

// load returns the globals of the .bzl file with the label name, and runs the file on first use. A label that starts with a colon is
// relative to the package pkg.
func (i *interpreter) load(name, pkg string) (_ starlark.StringDict, err error) {
	if name == "@bazel_tools//tools/build_defs/repo:utils.bzl" { // only downloads need it
		return starlark.StringDict{"get_auth": starlark.None}, nil
	}
	if strings.HasPrefix(name, ":") {
		name = "//" + pkg + name
	}
	file := strings.Replace(strings.TrimPrefix(name, "//"), ":", "/", 1)
	if _, isLoaded := i.loaded[file]; !isLoaded {
		i.loaded[file] = nil // ends a cycle
		i.loaded[file], err = starlark.ExecFileOptions(&syntax.FileOptions{}, i.thread, file, string(i.rules[file]), i.predeclared)
	}
	return i.loaded[file], err
}

// global loads the .bzl file with the label file, and returns its global name. It fails if there is none.
func (i *interpreter) global(file, name string) (starlark.Value, error) {
	globals, err := i.load(file, "")
	if err == nil && !globals.Has(name) {
		err = unsupported("%s lacks %s", file, name)
	}
	return globals[name], err
}

// canonicalLabel implements Label for the .bzl files of rules_tf_mirror: it prefixes a label that starts with // with that module's
// canonical name. Any other label stays as it is, since the extension only prints and compares it.
func canonicalLabel(text starlark.Value) (starlark.Value, error) {
	if strings.HasPrefix(textOf(text), "//") {
		return label("@@" + canonicalName + textOf(text)), nil
	}
	return label(textOf(text)), nil
}

// javaHash implements Bazel's hash, which is Java's String.hashCode. It treats each byte as one character, as all strings in Bazel do.
func javaHash(text starlark.Value) (starlark.Value, error) {
	var hash int32
	for _, c := range []byte(textOf(text)) {
		hash = 31*hash + int32(c)
	}
	return starlark.MakeInt(int(hash)), nil
}

package buildeval

import (
	"slices"

	"go.starlark.net/starlark"
	"go.starlark.net/starlarkstruct"
	"go.starlark.net/syntax"

	"rules_tf_mirror/tools/internal/support/xslices"
)

// predeclared returns the value of a name that a file uses without defining it. It is also the member of `native`.
func predeclared(name string) starlark.Value {
	switch name {
	case "glob":
		return starlark.NewBuiltin(name, glob)
	case "package_name":
		return starlark.NewBuiltin(name, packageName)
	case "select", "depset":
		return starlark.NewBuiltin(name, wrap)
	case "struct":
		return starlark.NewBuiltin(name, starlarkstruct.Make)
	case "native":
		return &standIn{isNative: true}
	case "fail": // a macro may reject a stand-in that Bazel's value would satisfy
		return &standIn{}
	}
	if starlark.Universe.Has(name) {
		return starlark.Universe[name]
	}
	return &standIn{}
}

func glob(thread *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	var include, exclude, allowEmpty starlark.Value
	var excludeDirectories starlark.Value = starlark.True
	err := starlark.UnpackArgs(b.Name(), args, kwargs,
		"include?", &include, "exclude?", &exclude, "exclude_directories?", &excludeDirectories, "allow_empty?", &allowEmpty)
	if err != nil {
		return nil, err
	}
	r := recorderOf(thread)
	names := r.files.match(stringsIn(include), stringsIn(exclude), !bool(excludeDirectories.Truth()))
	r.record("", GlobAttribute, names)
	values := xslices.Map(names, func(name string) starlark.Value { return starlark.String(name) })
	return starlark.NewList(values), nil
}

func packageName(thread *starlark.Thread, _ *starlark.Builtin, _ starlark.Tuple, _ []starlark.Tuple) (starlark.Value, error) {
	return starlark.String(recorderOf(thread).pkg), nil
}

// wrap keeps the strings of its arguments, such as those of all branches of a select().
func wrap(_ *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, _ []starlark.Tuple) (starlark.Value, error) {
	return &standIn{texts: stringsIn(args)}, nil
}

// stringsIn returns the strings in a value, which may be nil.
func stringsIn(value starlark.Value) []string {
	const maxDepth = 8 // a list can contain itself
	return appendStrings(nil, value, maxDepth)
}

func appendStrings(texts []string, value starlark.Value, depth int) []string {
	if depth == 0 {
		return texts
	}
	switch value := value.(type) {
	case starlark.String:
		texts = append(texts, string(value))
	case *standIn:
		texts = append(texts, value.texts...)
	case *starlark.Dict:
		for _, item := range value.Items() {
			texts = appendStrings(texts, item, depth-1)
		}
	case starlark.Iterable:
		for element := range starlark.Elements(value) {
			texts = appendStrings(texts, element, depth-1)
		}
	}
	return texts
}

// standIn is a value that only Bazel knows. It allows every operation, and a call of it records the arguments.
type standIn struct {
	texts    []string // that it was built from
	isNative bool
}

var (
	_ starlark.Callable  = (*standIn)(nil)
	_ starlark.HasAttrs  = (*standIn)(nil)
	_ starlark.HasBinary = (*standIn)(nil)
	_ starlark.Mapping   = (*standIn)(nil)
	_ starlark.Sequence  = (*standIn)(nil)
)

func (*standIn) String() string             { return "unknown" }
func (*standIn) Type() string               { return "unknown" }
func (*standIn) Name() string               { return "unknown" }
func (*standIn) Freeze()                    {}
func (*standIn) Truth() starlark.Bool       { return true }
func (*standIn) Hash() (uint32, error)      { return 0, nil }
func (*standIn) AttrNames() []string        { return nil }
func (*standIn) Len() int                   { return 0 }
func (*standIn) Iterate() starlark.Iterator { return starlark.Tuple{}.Iterate() }

func (*standIn) Get(starlark.Value) (starlark.Value, bool, error) { return &standIn{}, true, nil }

func (s *standIn) Attr(name string) (starlark.Value, error) {
	if s.isNative {
		return predeclared(name), nil
	}
	return s, nil
}

func (s *standIn) Binary(_ syntax.Token, other starlark.Value, _ starlark.Side) (starlark.Value, error) {
	return &standIn{texts: slices.Concat(s.texts, stringsIn(other))}, nil
}

func (s *standIn) CallInternal(thread *starlark.Thread, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	var rule string
	for _, pair := range kwargs {
		if pair[0] == starlark.String("name") {
			rule, _ = starlark.AsString(pair[1])
		}
	}
	r := recorderOf(thread)
	r.record(rule, "", stringsIn(args))
	for _, pair := range kwargs {
		attribute, _ := starlark.AsString(pair[0])
		r.record(rule, attribute, stringsIn(pair[1]))
	}
	return &standIn{texts: s.texts}, nil
}

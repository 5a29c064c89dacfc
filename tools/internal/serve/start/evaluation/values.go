package evaluation

import (
	"encoding/json"

	starlarkjson "go.starlark.net/lib/json"
	"go.starlark.net/starlark"
	"go.starlark.net/starlarkstruct"
)

// function wraps f as a Starlark built-in that takes any positional and named arguments. A repeated named argument is an error.
func function(f func(args starlark.Tuple, named starlark.StringDict) (starlark.Value, error)) *starlark.Builtin {
	call := func(_ *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
		named := starlark.StringDict{}
		for _, pair := range kwargs {
			if named.Has(textOf(pair[0])) {
				return nil, unsupported("an argument is repeated")
			}
			named[textOf(pair[0])] = pair[1]
		}
		return f(args, named)
	}
	return starlark.NewBuiltin("function", call)
}

// procedure wraps f as a Starlark built-in that takes any arguments, and returns None.
func procedure(f func(args starlark.Tuple, named starlark.StringDict) error) *starlark.Builtin {
	return function(func(args starlark.Tuple, named starlark.StringDict) (starlark.Value, error) {
		return starlark.None, f(args, named)
	})
}

// unary wraps f as a Starlark built-in that passes on its first positional argument, and ignores the others. A call without one fails.
func unary(f func(arg starlark.Value) (starlark.Value, error)) *starlark.Builtin {
	return function(func(args starlark.Tuple, _ starlark.StringDict) (starlark.Value, error) {
		if len(args) == 0 {
			return nil, unsupported("a call lacks its argument")
		}
		return f(args[0])
	})
}

func newStruct(members starlark.StringDict) *starlarkstruct.Struct {
	return starlarkstruct.FromStringDict(starlarkstruct.Default, members)
}

// membersOf returns the members of a Starlark struct, or an empty map for any other value.
func membersOf(value starlark.Value) starlark.StringDict {
	members := starlark.StringDict{}
	if s, ok := value.(*starlarkstruct.Struct); ok {
		s.ToStringDict(members)
	}
	return members
}

// entriesOf returns the entries of a Starlark dict by their string keys, or an empty map for any other value.
func entriesOf(value starlark.Value) starlark.StringDict {
	entries := starlark.StringDict{}
	if dict, ok := value.(*starlark.Dict); ok {
		for key, value := range dict.Entries() {
			entries[textOf(key)] = value
		}
	}
	return entries
}

// textOf returns the text of a Starlark string, or "" for any other value.
func textOf(value starlark.Value) string {
	text, _ := starlark.AsString(value)
	return text
}

// textsOf returns the elements of a Starlark list or tuple of strings, and fails for any other value.
func textsOf(value starlark.Value) (texts []string, _ error) {
	switch value.(type) {
	case *starlark.List, starlark.Tuple:
	default:
		return nil, unsupported("expected a list")
	}
	for element := range starlark.Elements(value.(starlark.Iterable)) {
		text, ok := starlark.AsString(element)
		if !ok {
			return nil, unsupported("expected a list of strings")
		}
		texts = append(texts, text)
	}
	return texts, nil
}

// decode converts a Starlark value to Go, by way of JSON.
func decode(value starlark.Value, into any) error {
	text, err := starlark.Call(&starlark.Thread{}, starlarkjson.Module.Members["encode"], starlark.Tuple{value}, nil)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(textOf(text)), into)
}

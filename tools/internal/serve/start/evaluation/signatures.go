package evaluation

import (
	"slices"
	"strings"

	"go.starlark.net/starlark"
)

// signature has the types that a function of MODULE.bazel takes, separated by spaces, by the names of its parameters. The empty name
// stands for the positional ones.
type signature map[string]string

// signatures leave a mistake to Bazel, even if it does not concern rules_tf_mirror. Whether a registry has a module remains unknown.
var signatures = map[string]signature{
	"bazel_dep": {
		"dev_dependency": "bool", "max_compatibility_level": "int", "name": "string", "repo_name": "string NoneType", "version": "string",
	},
	"module": {
		"bazel_compatibility": "list tuple", "compatibility_level": "int", "name": "string", "repo_name": "string", "version": "string",
	},
	"register_execution_platforms": {"": "string", "dev_dependency": "bool"},
	"register_toolchains":          {"": "string", "dev_dependency": "bool"},
	"use_extension": {
		"": "string", "dev_dependency": "bool", "extension_bzl_file": "string", "extension_name": "string", "isolate": "bool",
	},
}

// guard returns a function that calls another one only with such arguments.
func (s signature) guard(f starlark.Value) *starlark.Builtin {
	call := func(thread *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
		all := slices.Clone(kwargs)
		for _, arg := range args {
			all = append(all, starlark.Tuple{starlark.String(""), arg})
		}
		for _, pair := range all {
			if !slices.Contains(strings.Fields(s[textOf(pair[0])]), pair[1].Type()) {
				return nil, unsupported("the argument %s", pair)
			}
		}
		return starlark.Call(thread, f, args, kwargs)
	}
	return starlark.NewBuiltin("function", call)
}

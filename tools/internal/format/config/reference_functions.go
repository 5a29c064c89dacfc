package config

import (
	"path/filepath"
	"strings"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"

	"rules_tf_mirror/tools/internal/support/textfile"
)

// referenceFunctions returns the further functions that locate a state, in a root module's directory.
func referenceFunctions(dir string) map[string]function.Function {
	predicate := func(test func(s, affix string) bool) function.Function {
		return function.New(&function.Spec{
			Params: []function.Parameter{{Type: cty.String}, {Type: cty.String}},
			Type:   function.StaticReturnType(cty.Bool),
			Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) {
				return cty.BoolVal(test(args[0].AsString(), args[1].AsString())), nil
			},
		})
	}
	return map[string]function.Function{
		"distinct": stdlib.DistinctFunc, "regexall": stdlib.RegexAllFunc, "zipmap": stdlib.ZipmapFunc,
		"tolist": stdlib.MakeToFunc(cty.List(cty.DynamicPseudoType)), "tomap": stdlib.MakeToFunc(cty.Map(cty.DynamicPseudoType)),
		"toset":      stdlib.MakeToFunc(cty.Set(cty.DynamicPseudoType)),
		"startswith": predicate(strings.HasPrefix), "endswith": predicate(strings.HasSuffix), "strcontains": predicate(strings.Contains),
		"length": function.New(&function.Spec{
			Params: []function.Parameter{{Type: cty.DynamicPseudoType}},
			Type:   function.StaticReturnType(cty.Number),
			Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) {
				if args[0].Type() == cty.String {
					return stdlib.Strlen(args[0])
				}
				return args[0].Length(), nil
			},
		}),
		"file": stringFunction(1, func(args []cty.Value) (cty.Value, error) {
			name := args[0].AsString()
			if filepath.IsAbs(name) { // it differs between machines
				return cty.UnknownVal(cty.String), nil
			}
			text, err := textfile.Read(filepath.Join(dir, name))
			if err != nil {
				return cty.UnknownVal(cty.String), nil
			}
			return cty.StringVal(string(text)), nil
		}),
	}
}

package config

import (
	"path"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/ext/tryfunc"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"
)

// functions are those of Terraform that static evaluation supports.
var functions = map[string]function.Function{
	"can": tryfunc.CanFunc, "chomp": stdlib.ChompFunc, "compact": stdlib.CompactFunc, "concat": stdlib.ConcatFunc,
	"contains": stdlib.ContainsFunc, "element": stdlib.ElementFunc, "flatten": stdlib.FlattenFunc, "format": stdlib.FormatFunc,
	"join": stdlib.JoinFunc, "jsondecode": stdlib.JSONDecodeFunc, "keys": stdlib.KeysFunc, "lookup": stdlib.LookupFunc,
	"lower": stdlib.LowerFunc, "merge": stdlib.MergeFunc, "regex": stdlib.RegexFunc, "slice": stdlib.SliceFunc,
	"split": stdlib.SplitFunc, "substr": stdlib.SubstrFunc, "title": stdlib.TitleFunc, "tostring": stdlib.MakeToFunc(cty.String),
	"trim": stdlib.TrimFunc, "trimprefix": stdlib.TrimPrefixFunc, "trimspace": stdlib.TrimSpaceFunc,
	"trimsuffix": stdlib.TrimSuffixFunc, "try": tryfunc.TryFunc, "upper": stdlib.UpperFunc, "values": stdlib.ValuesFunc,

	"basename": stringFunction(1, func(args []cty.Value) (cty.Value, error) { return cty.StringVal(path.Base(args[0].AsString())), nil }),
	"dirname":  stringFunction(1, func(args []cty.Value) (cty.Value, error) { return cty.StringVal(path.Dir(args[0].AsString())), nil }),
	"coalesce": stringFunction(0, func(args []cty.Value) (cty.Value, error) {
		for _, arg := range args {
			if !arg.IsNull() && arg.AsString() != "" {
				return arg, nil
			}
		}
		return cty.UnknownVal(cty.String), nil
	}),
	"replace": stringFunction(3, func(args []cty.Value) (cty.Value, error) {
		if old := args[1].AsString(); len(old) > 1 && strings.HasPrefix(old, "/") && strings.HasSuffix(old, "/") {
			return stdlib.RegexReplace(args[0], cty.StringVal(old[1:len(old)-1]), args[2])
		}
		return stdlib.Replace(args[0], args[1], args[2])
	}),
}

// stringFunction makes a function of at least n strings.
func stringFunction(n int, call func([]cty.Value) (cty.Value, error)) function.Function {
	spec := &function.Spec{
		VarParam: &function.Parameter{Type: cty.String, AllowNull: true},
		Type:     function.StaticReturnType(cty.String),
		Impl:     func(args []cty.Value, _ cty.Type) (cty.Value, error) { return call(args) },
	}
	for range n {
		spec.Params = append(spec.Params, function.Parameter{Type: cty.String})
	}
	return function.New(spec)
}

// unsupported stands for every other function. Its result is unknown rather than an error, which `try` would swallow.
var unsupported = function.New(&function.Spec{
	VarParam: &function.Parameter{Type: cty.DynamicPseudoType, AllowNull: true},
	Type:     function.StaticReturnType(cty.DynamicPseudoType),
	Impl:     func([]cty.Value, cty.Type) (cty.Value, error) { return cty.DynamicVal, nil },
})

// functionsOf returns the functions that an expression calls.
func functionsOf(expr hcl.Expression) map[string]function.Function {
	called := map[string]function.Function{}
	visitExpression(expr, func(node hclsyntax.Node) {
		if call, ok := node.(*hclsyntax.FunctionCallExpr); ok {
			if called[call.Name], ok = functions[call.Name]; !ok {
				called[call.Name] = unsupported
			}
		}
	})
	return called
}

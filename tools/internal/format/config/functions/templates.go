package functions

import (
	"cmp"
	"errors"
	"path/filepath"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"

	"rules_tf_mirror/tools/internal/support/textfile"
)

var errNotStatic = errors.New("not known before a plan")

// read returns the text of a file. An absolute path is refused, because that file differs between machines.
func (t Table) read(name string) (string, error) {
	if t.Dir == "" || filepath.IsAbs(name) {
		return "", errNotStatic
	}
	text, err := textfile.Read(filepath.Join(t.Dir, name))
	if err == nil && !utf8.Valid(text) {
		return "", errEncoding
	}
	return string(text), err
}

func (t Table) file() function.Function {
	return define(cty.String, func(args []cty.Value) (cty.Value, error) {
		text, err := t.read(args[0].AsString())
		return cty.StringVal(text), err
	}, cty.String)
}

// template makes a function that renders the template which load returns for its first argument.
func (t Table) template(load func(string) (string, error)) function.Function {
	return define(cty.DynamicPseudoType, func(args []cty.Value) (cty.Value, error) {
		if t.inTemplate { // it may call itself, and the tools differ in whether they allow that
			return cty.NilVal, errNotStatic
		}
		text, err := load(args[0].AsString())
		if err != nil {
			return cty.NilVal, err
		}
		return Table{Dir: t.Dir, Budget: cmp.Or(t.Budget, new(Budget)), inTemplate: true}.render(text, args[1])
	}, cty.String, cty.DynamicPseudoType)
}

func (t Table) render(text string, variables cty.Value) (cty.Value, error) {
	if !isMapping(variables) {
		return cty.NilVal, errArgument
	}
	if err := textfile.CheckTemplate([]byte(text)); err != nil {
		return cty.NilVal, err
	}
	template, diags := hclsyntax.ParseTemplate([]byte(text), "", hcl.InitialPos)
	if diags.HasErrors() {
		return cty.NilVal, diags
	}
	context := &hcl.EvalContext{Variables: variables.AsValueMap(), Functions: map[string]function.Function{}}
	hclsyntax.VisitAll(template, func(node hclsyntax.Node) hcl.Diagnostics {
		if call, ok := node.(*hclsyntax.FunctionCallExpr); ok {
			context.Functions[call.Name] = t.Lookup(call.Name)
		}
		return nil
	})
	result, diags := t.Budget.Evaluate(template, context)
	if diags.HasErrors() {
		return cty.NilVal, diags
	}
	if result.Type() != cty.String { // a lone interpolation, which only some functions and versions convert
		return cty.NilVal, errNotStatic
	}
	return result, nil
}

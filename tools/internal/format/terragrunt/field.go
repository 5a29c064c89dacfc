package terragrunt

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// field is an attribute that has not been evaluated yet, with the scope of its file. The zero value is null.
type field struct {
	scope   *scope
	expr    hcl.Expression
	path    []string // to a member of its value
	failure Reason   // why it is unknown, whatever the expression says
}

// fields are those of a block, by name.
type fields map[string]field

func (s *scope) fieldsOf(b block) fields {
	all := fields{}
	for name, attribute := range b.attributes {
		all[name] = field{scope: s, expr: attribute.Expr}
	}
	return all
}

func (f field) member(name string) field {
	f.path = append(slices.Clip(f.path), name)
	return f
}

var null = result{value: cty.NullVal(cty.DynamicPseudoType)}

func (f field) evaluate() result {
	switch {
	case f.failure.IsSet():
		return unknown(f.failure)
	case f.expr == nil:
		return null
	}
	r := f.scope.evaluate(f.expr)
	for _, name := range f.path {
		if !r.value.IsKnown() {
			break
		}
		member, exists := members(r.value)[name]
		if !exists {
			return null
		}
		r.value = member
	}
	return r
}

func (f field) isSetToNull() bool { return f.expr != nil && f.evaluate().value.IsNull() }

func (f field) text() Value { return f.valueOf(f.evaluate()) }

// texts evaluates a list. An unknown one has a single, unknown element.
func (f field) texts() (all []Value) {
	r := f.evaluate()
	switch {
	case r.value.IsNull():
		return nil
	case !r.value.IsKnown(), !r.value.CanIterateElements():
		return []Value{f.valueOf(r)}
	}
	for _, element := range r.value.AsValueSlice() {
		all = append(all, f.valueOf(result{element, r.causes}))
	}
	return all
}

func (f field) valueOf(r result) Value {
	if r.value.IsNull() {
		return Value{}
	}
	v := Value{File: f.expr.Range().Filename, Line: f.expr.Range().Start.Line}
	switch text, err := convert.Convert(r.value, cty.String); {
	case !r.value.IsKnown():
		v.Unknown = r.reason()
	case err != nil:
		v.Unknown = ReasonOf(err)
	default:
		v.Text = text.AsString()
	}
	return v
}

// outline evaluates a template part by part; see Generated.
func (f field) outline() string {
	template, ok := f.expr.(*hclsyntax.TemplateExpr)
	if !ok {
		return config.UnknownText
	}
	var text strings.Builder
	for _, part := range template.Parts {
		v := field{scope: f.scope, expr: part}.text()
		if v.Unknown.IsSet() {
			v.Text = config.Placeholder(part)
		}
		if text.WriteString(v.Text); text.Len() > textfile.MaxBytes {
			return config.UnknownText
		}
	}
	return text.String()
}

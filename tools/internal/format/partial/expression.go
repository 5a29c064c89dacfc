package partial

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"rules_tf_mirror/tools/internal/format/hclfile"
)

// Scope evaluates the expressions of a module or a Terragrunt file. S is the type that implements it.
type Scope[S any] interface {
	// Evaluate returns the value of an expression, which is unknown if it is not static.
	Evaluate(hcl.Expression) cty.Value
	// DefinitionOf returns the expression that gives a symbol its value, or nil, and the scope of that expression.
	DefinitionOf(hclfile.Symbol) (hcl.Expression, S)
}

// Beyond these limits, nothing is known.
const (
	maxTexts = 64
	maxSteps = 500 // which also ends a cycle of locals
)

// Of returns the texts that an expression may have, at least one. keys lead to a member of its value; an unknown key means any member.
func Of[S Scope[S]](s S, expr hcl.Expression, keys ...cty.Value) []Text {
	w := &walk[S]{}
	texts := w.texts(s, expr, keys)
	if len(texts) == 0 || len(texts) > maxTexts || w.steps > maxSteps {
		return []Text{unknown}
	}
	slices.SortFunc(texts, slices.Compare)
	return slices.CompactFunc(texts, slices.Equal)
}

// Members has the texts of the unknown strings in an object, by names such as "workspaces.name".
type Members map[string][]Text

// MembersOf returns those of the value that an expression has. Each name begins with name, unless that is empty.
func MembersOf[S Scope[S]](s S, name string, expr hcl.Expression, value cty.Value) Members {
	all := Members{}
	var visit func(name string, value cty.Value, keys []cty.Value)
	visit = func(name string, value cty.Value, keys []cty.Value) {
		if !value.IsKnown() {
			all[name] = Of(s, expr, keys...)
		} else if !value.IsNull() && (value.Type().IsObjectType() || value.Type().IsMapType()) {
			for key, member := range value.Elements() {
				visit(strings.TrimPrefix(name+"."+key.AsString(), "."), member, append(slices.Clip(keys), key))
			}
		}
	}
	visit(name, value, nil)
	return all
}

type walk[S Scope[S]] struct{ steps int }

// texts returns nothing for null, or for a member that does not exist.
func (w *walk[S]) texts(s S, expr hcl.Expression, keys []cty.Value) []Text {
	if w.steps++; w.steps > maxSteps {
		return nil
	}
	texts := ofValue(s.Evaluate(expr), keys)
	if !slices.ContainsFunc(texts, func(t Text) bool { return !t.IsComplete() }) {
		return texts
	}
	if better, isUnderstood := w.ofSyntax(s, expr, keys); isUnderstood {
		return better
	}
	return texts
}

func ofValue(value cty.Value, keys []cty.Value) (texts []Text) {
	switch {
	case !value.IsKnown() && len(keys) == 0 && value.Type() == cty.String:
		return []Text{{value.Range().StringPrefix(), ""}}
	case !value.IsKnown():
		return []Text{unknown}
	case value.IsNull():
		return nil
	case len(keys) > 0 && value.CanIterateElements():
		for key, member := range value.Elements() {
			if mayBeEqual(key, keys[0]) {
				texts = append(texts, ofValue(member, keys[1:])...)
			}
		}
		return texts
	}
	if text, err := convert.Convert(value, cty.String); err == nil && len(keys) == 0 {
		return []Text{{text.AsString()}}
	}
	return []Text{unknown}
}

func mayBeEqual(a, b cty.Value) bool {
	a, errA := convert.Convert(a, cty.String)
	b, errB := convert.Convert(b, cty.String)
	return errA != nil || errB != nil || !a.IsKnown() || !b.IsKnown() || a.RawEquals(b)
}

func (w *walk[S]) ofSyntax(s S, expr hcl.Expression, keys []cty.Value) (texts []Text, isUnderstood bool) {
	switch expr := expr.(type) {
	case *hclsyntax.ParenthesesExpr:
		return w.texts(s, expr.Expression, keys), true
	case *hclsyntax.TemplateWrapExpr:
		return w.texts(s, expr.Wrapped, keys), true
	case *hclsyntax.TemplateExpr:
		return w.concatenated(s, expr.Parts), len(keys) == 0
	case *hclsyntax.ConditionalExpr:
		condition := s.Evaluate(expr.Condition)
		if !condition.RawEquals(cty.False) {
			texts = w.texts(s, expr.TrueResult, keys)
		}
		if !condition.RawEquals(cty.True) {
			texts = slices.Concat(texts, w.texts(s, expr.FalseResult, keys))
		}
		return texts, true
	case *hclsyntax.ScopeTraversalExpr:
		for _, symbol := range hclfile.Symbols(expr) {
			if definition, owner := s.DefinitionOf(symbol); definition != nil {
				texts = w.texts(owner, definition, append(keysOf(expr.Traversal[2:]), keys...))
			}
		}
		return texts, len(texts) > 0
	case *hclsyntax.RelativeTraversalExpr:
		return w.texts(s, expr.Source, append(keysOf(expr.Traversal), keys...)), true
	case *hclsyntax.IndexExpr:
		return w.texts(s, expr.Collection, slices.Concat([]cty.Value{s.Evaluate(expr.Key)}, keys)), true
	case *hclsyntax.ObjectConsExpr:
		for _, item := range expr.Items {
			if len(keys) > 0 && mayBeEqual(s.Evaluate(item.KeyExpr), keys[0]) {
				texts = append(texts, w.texts(s, item.ValueExpr, keys[1:])...)
			}
		}
		return texts, len(keys) > 0
	case *hclsyntax.TupleConsExpr:
		for i, element := range expr.Exprs {
			if len(keys) > 0 && mayBeEqual(cty.NumberIntVal(int64(i)), keys[0]) {
				texts = append(texts, w.texts(s, element, keys[1:])...)
			}
		}
		return texts, len(keys) > 0
	case *hclsyntax.FunctionCallExpr:
		if !expr.ExpandFinal {
			return w.ofCall(s, expr.Name, expr.Args, keys)
		}
	}
	return nil, false
}

func keysOf(traversal hcl.Traversal) (keys []cty.Value) {
	for _, step := range traversal {
		key := cty.DynamicVal
		switch step := step.(type) {
		case hcl.TraverseAttr:
			key = cty.StringVal(step.Name)
		case hcl.TraverseIndex:
			key = step.Key
		}
		keys = append(keys, key)
	}
	return keys
}

func (w *walk[S]) ofCall(s S, name string, args []hclsyntax.Expression, keys []cty.Value) (texts []Text, isUnderstood bool) {
	isAnyMember := len(keys) > 0 && !keys[0].IsKnown()
	switch {
	case name == "format" && len(args) > 0 && len(keys) == 0:
		parts, isPlain := formatParts(s.Evaluate(args[0]), args[1:])
		return w.concatenated(s, parts), isPlain
	case name == "lookup" && len(args) >= 2:
		texts, args = w.texts(s, args[0], slices.Concat([]cty.Value{s.Evaluate(args[1])}, keys)), args[2:]
	case name == "try", name == "coalesce", name == "merge", isAnyMember && (name == "concat" || name == "toset"):
	default:
		return nil, false
	}
	for _, argument := range args { // the result is one of these, or has their members
		texts = append(texts, w.texts(s, argument, keys)...)
	}
	return texts, true
}

// formatParts returns a call of format as the parts of a template. isPlain is false unless it only inserts each argument in turn.
func formatParts(format cty.Value, args []hclsyntax.Expression) (parts []hclsyntax.Expression, isPlain bool) {
	if !format.IsKnown() || format.IsNull() || format.Type() != cty.String {
		return nil, false
	}
	pieces := strings.Split(strings.ReplaceAll(format.AsString(), "%v", "%s"), "%s")
	if len(pieces) != len(args)+1 || strings.Contains(strings.Join(pieces, ""), "%") {
		return nil, false
	}
	for i, piece := range pieces {
		parts = append(append(parts, &hclsyntax.LiteralValueExpr{Val: cty.StringVal(piece)}), args[i:min(i+1, len(args))]...)
	}
	return parts, true
}

func (w *walk[S]) concatenated(s S, parts []hclsyntax.Expression) []Text {
	texts := []Text{{""}}
	for _, part := range parts {
		endings := w.texts(s, part, nil)
		if len(endings) == 0 || len(texts)*len(endings) > maxTexts {
			endings = []Text{unknown}
		}
		var longer []Text
		for _, text := range texts {
			for _, ending := range endings {
				longer = append(longer, text.Then(ending))
			}
		}
		texts = longer
	}
	return texts
}

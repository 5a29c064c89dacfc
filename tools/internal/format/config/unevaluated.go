package config

import (
	"cmp"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"rules_tf_mirror/tools/internal/format/config/functions"
	"rules_tf_mirror/tools/internal/format/hclfile"
)

// FunctionAdvice says why a call that has a Function is unknown, and how to change that.
func (c Call) FunctionAdvice() string {
	return "it depends on the function " + c.Function + "(), which rules_tf_mirror does not evaluate in a module's source or version. " +
		"Write the value there, in a local value, or as the default of a variable"
}

// unevaluatedFunction returns the function that leaves the source or the version of a call unknown, such as file. It returns "" if that
// argument also depends on a variable without a value, since the function may belong to an unused attribute of a local value.
func (c call) unevaluatedFunction(s *scope) string {
	var argument *hcl.Attribute
	if c.source == "" {
		argument = c.arguments["source"]
	} else if c.hasUnknownVersion(s) {
		argument = c.arguments["version"]
	}
	if argument == nil {
		return ""
	}
	causes := unknownCauses{seen: map[scopedSymbol]bool{}}
	causes.add(s, argument.Expr)
	if causes.lacksVariable {
		return ""
	}
	return causes.function
}

// unknownCauses collects why an expression has no value before planning.
type unknownCauses struct {
	function      string // the first that is not evaluated
	lacksVariable bool
	seen          map[scopedSymbol]bool
}

func (u *unknownCauses) add(s *scope, expr hcl.Expression) {
	hclfile.VisitExpression(expr, func(node hclsyntax.Node) {
		if call, isCall := node.(*hclsyntax.FunctionCallExpr); isCall {
			if name := strings.TrimPrefix(call.Name, "core::"); !functions.IsPure(name) && name != "templatestring" {
				u.function = cmp.Or(u.function, name)
			}
		}
	})
	for _, sym := range hclfile.Symbols(expr) {
		u.addSymbol(s, sym)
	}
}

func (u *unknownCauses) addSymbol(s *scope, sym hclfile.Symbol) {
	if u.seen[scopedSymbol{s, sym}] || s.lookUp(sym).IsWhollyKnown() {
		return
	}
	u.seen[scopedSymbol{s, sym}] = true
	if definition, inScope := s.definitionOf(sym); definition != nil {
		u.add(inScope, definition)
	} else if sym.Kind == "var" {
		u.lacksVariable = true
	}
}

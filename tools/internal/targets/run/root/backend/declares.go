package backend

import (
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/support/textfile"
)

// MayDeclare reports whether the text of a BUILD file may declare a target. A comprehension or a macro may take the name from any list.
// The tags and the single values of a call with another name do not count: a renamed root often keeps its former name there.
func MayDeclare(text, name string) (found bool) {
	file, err := build.ParseBuild("BUILD", []byte(strings.TrimPrefix(text, textfile.BOM)))
	if err != nil {
		return strings.Contains(text, name)
	}
	build.Walk(file, func(e build.Expr, stack []build.Expr) {
		if literal, ok := e.(*build.StringExpr); ok && literal.Value == name {
			found = found || mayBeName(literal, stack)
		}
	})
	return found
}

// mayBeName takes the expressions around a literal, from the outermost.
func mayBeName(literal *build.StringExpr, stack []build.Expr) bool {
	for i, e := range stack {
		call, isCall := e.(*build.CallExpr)
		if !isCall || i+1 == len(stack) {
			continue
		}
		argument, isNamed := stack[i+1].(*build.AssignExpr)
		rule := build.NewRule(call)
		if !isNamed || rule.ExplicitName() == "" {
			continue
		}
		isRule := slices.Contains([]string{"tf_module", "tf_root_module"}, rule.Kind())
		isValue := isRule || argument.RHS == literal || argument == rule.AttrDefn("tags")
		return rule.ExplicitName() == literal.Value || !isValue
	}
	return true
}

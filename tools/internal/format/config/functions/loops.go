package functions

import (
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
)

// Evaluate returns the value of an expression, within maxSize.
func Evaluate(expr hcl.Expression, context *hcl.EvalContext) (cty.Value, hcl.Diagnostics) {
	if loops := loopsIn(expr); len(loops) > 0 {
		context = withBudget(context)
		if takesTooLong(loops, context) {
			return cty.DynamicVal, nil
		}
	}
	value, diags := expr.Value(context)
	if diags.HasErrors() {
		return value, diags
	}
	return limit(value), diags
}

// loopsIn returns the for expressions in an expression, outer ones first, without those in the collection of another.
func loopsIn(expr hcl.Expression) (loops []*hclsyntax.ForExpr) {
	native, ok := expr.(hclsyntax.Expression)
	if !ok {
		return nil
	}
	_ = hclsyntax.VisitAll(native, func(node hclsyntax.Node) hcl.Diagnostics {
		hasNodeInCollection := func(outer *hclsyntax.ForExpr) bool { return outer.CollExpr.Range().Overlaps(node.Range()) }
		if loop, ok := node.(*hclsyntax.ForExpr); ok && !slices.ContainsFunc(loops, hasNodeInCollection) {
			loops = append(loops, loop)
		}
		return nil
	})
	return loops
}

// takesTooLong reports whether nested loops have more than maxSize iterations. HCL cannot interrupt them. A collection that depends on
// an outer loop is not counted: it is usually a part of that loop's element.
func takesTooLong(loops []*hclsyntax.ForExpr, context *hcl.EvalContext) bool {
	iterations := make([]int, len(loops))
	for i, loop := range loops {
		if takesTooLong(loopsIn(loop.CollExpr), context) {
			return true
		}
		iterations[i] = 1
		if len(loops) == 1 {
			break
		}
		if collection, diags := loop.CollExpr.Value(context); !diags.HasErrors() {
			iterations[i] = count(collection)
		}
		for j, outer := range slices.Backward(loops[:i]) {
			if outer.Range().Overlaps(loop.Range()) {
				iterations[i] *= iterations[j]
				break
			}
		}
		if iterations[i] > maxSize {
			return true
		}
	}
	return false
}

// loopBudget is the size of all results of the calls in an expression with loops.
const loopBudget = 20 * maxSize

// withBudget returns a context whose functions give unknown results once they have used loopBudget.
func withBudget(context *hcl.EvalContext) *hcl.EvalContext {
	child := context.NewChild()
	child.Functions = map[string]function.Function{}
	used := 0
	for name, f := range context.Functions {
		child.Functions[name] = intercept(f, func(args []cty.Value) (cty.Value, error) {
			if used > loopBudget {
				return cty.DynamicVal, nil
			}
			result, err := f.Call(args)
			if err == nil {
				used += size(result, maxSize)
			}
			return result, err
		})
	}
	return child
}

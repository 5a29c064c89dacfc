package terragrunt

import (
	"path/filepath"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Part is a piece of a string.
type Part struct {
	Text string
	At   hcl.Range // of the literal in the checkout that it is copied from, without quotes; zero if there is none
}

// Origins say which literals the sources of a unit are made of.
type Origins struct {
	Source, Version []Part   // of the terraform block
	Templates       [][]Part // the sources of the remote templates that lead to the unit
}

// Origins follows the references of the unit in an absolute directory, as PortableUnit evaluates them. For example, the last part of
// "…?ref=${local.env.locals.ref}" is a literal in env.hcl. A value that passes through another function than try has no literal.
func (e *Evaluator) Origins(dir string) (o Origins) {
	dir = fsutil.RealPath(dir)
	for _, r := range e.copies[dir].way {
		o.Templates = append(o.Templates, e.copies[r.Dir].sourceField.parts())
	}
	_, s, err := e.unit(filepath.Join(anywhere, fsutil.Relative(e.top, dir)))
	if err != nil {
		return o
	}
	merged, _ := s.merged()
	o.Source, o.Version = merged[terraformKey]["source"].parts(), merged[terraformKey]["version"].parts()
	return o
}

// parts splits the value of a field. An unknown part has no text.
func (f field) parts() (all []Part) {
	if f.expr == nil {
		return nil
	}
	value := f.text()
	if defined := f.definition(); value.Text != "" && defined.text().Text == value.Text { // an unknown value may be a cycle
		f = defined
	}
	switch expr := f.expr.(type) {
	case *hclsyntax.TemplateExpr:
		for _, part := range expr.Parts {
			all = append(all, field{scope: f.scope, expr: part}.parts()...)
		}
		return all
	case *hclsyntax.LiteralValueExpr:
		if !f.scope.isSupplied(expr.Range().Filename) {
			return []Part{{value.Text, expr.Range()}}
		}
	}
	return []Part{{Text: value.Text}}
}

// definition follows references as far as they only pass a value on.
func (f field) definition() field {
	for range maxDepth {
		next := f.step()
		if next.expr == nil {
			break
		}
		f = next
	}
	return f
}

// step returns the field from which a field gets its value, or the zero value.
func (f field) step() field {
	with := func(expr hcl.Expression, names ...string) field {
		return field{scope: f.scope, expr: expr, path: slices.Concat(names, f.path)}
	}
	switch expr := f.expr.(type) {
	case *hclsyntax.TemplateWrapExpr:
		return with(expr.Wrapped)
	case *hclsyntax.ParenthesesExpr:
		return with(expr.Expression)
	case *hclsyntax.RelativeTraversalExpr:
		return with(expr.Source, xslices.Map(expr.Traversal, nameOf)...)
	case *hclsyntax.IndexExpr:
		return with(expr.Collection, f.scope.textOf(expr.Key))
	case *hclsyntax.ScopeTraversalExpr:
		return f.scope.variable(expr.Traversal.RootName(), append(xslices.Map(expr.Traversal[1:], nameOf), f.path...))
	case *hclsyntax.ObjectConsExpr:
		for _, item := range slices.Backward(expr.Items) {
			if len(f.path) > 0 && f.scope.textOf(item.KeyExpr) == f.path[0] {
				return field{scope: f.scope, expr: item.ValueExpr, path: f.path[1:]}
			}
		}
	case *hclsyntax.FunctionCallExpr:
		for i, argument := range expr.Args {
			if expr.Name == "try" && f.scope.evaluate(argument).value.IsKnown() {
				return with(argument)
			}
			if expr.Name == "read_terragrunt_config" && i == 0 {
				file := resolve(f.scope.dir, f.scope.textOf(argument))
				other, _ := f.scope.open(file, f.scope.paths.reading(file)) // nil if the default applies
				return other.exposedLocal(f.path)
			}
		}
	}
	return field{}
}

func (s *scope) textOf(expr hcl.Expression) string { return field{scope: s, expr: expr}.text().Text }

// variable returns the field for a member of local, include or values.
func (s *scope) variable(root string, path []string) (f field) {
	switch {
	case len(path) == 0:
	case root == "local":
		f = s.locals[path[0]]
		f.path = path[1:]
	case root == "values":
		f = s.copies[filepath.Dir(s.onDisk(s.file))].valuesField
		f.path = path
	case root == "include" && len(s.includes) == 1 && s.includes[0].label == "":
		f = s.includes[0].scope.exposedLocal(path)
	case root == "include":
		f = xslices.Find(s.includes, func(i include) bool { return i.label == path[0] }).scope.exposedLocal(path[1:])
	}
	return f
}

// exposedLocal returns the field for locals.NAME, as another file refers to it. s may be nil.
func (s *scope) exposedLocal(path []string) field {
	if s == nil || len(path) == 0 || path[0] != "locals" {
		return field{}
	}
	return s.variable("local", path[1:])
}

package buildgen

import (
	"slices"

	"github.com/bazelbuild/buildtools/build"
)

const privateVisibility = "//visibility:private"

// visibility returns the root's own visibility, or else the package's default. isLiteral is false if it is computed.
func (r *root) visibility() (labels []string, isLiteral bool) {
	var value build.Expr
	for _, call := range r.pkg.allRules() {
		if call.Kind() == "package" {
			value = call.Attr("default_visibility")
		}
	}
	if r.rule != nil && r.rule.Attr("visibility") != nil {
		value = r.rule.Attr("visibility")
	}
	labels = build.Strings(value)
	return labels, value == nil || labels != nil
}

func (r *root) isVisibleTo(d *directory) bool {
	labels, _ := r.visibility()
	return d == r.pkg || slices.ContainsFunc(labels, func(text string) bool {
		dir, name := r.pkg.splitLabel(text)
		_, isBelow := below(dir, d.path)
		return text == "//visibility:public" || name == "__pkg__" && dir == d.path || name == "__subpackages__" && isBelow
	})
}

// canShow reports whether sync can extend the root's visibility.
func (r *root) canShow() bool {
	_, isLiteral := r.visibility()
	return isLiteral && r.isEditable("visibility")
}

// canSee reports whether a reader may depend on a root, and warns if not.
func (o orderer) canSee(reader, upstream *root) bool {
	if upstream.isVisibleTo(reader.pkg) || upstream.canShow() {
		return true
	}
	o.findings.warn("%s reads the state of %s, whose visibility sync cannot edit. Extend it, and add that root to after",
		reader.label(), upstream.label())
	return false
}

package rootset

import (
	"slices"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/lock/buildtree"
)

const privateVisibility = "//visibility:private"

// visibility returns the root's own visibility, or else the package's default. isLiteral is false if it is computed.
func (r *Root) visibility() (labels []string, isLiteral bool) {
	var value build.Expr
	for _, call := range r.pkg.AllRules() {
		if call.Kind() == "package" {
			value = call.Attr("default_visibility")
		}
	}
	if r.Rule != nil && r.Rule.Attr("visibility") != nil {
		value = r.Rule.Attr("visibility")
	}
	labels = build.Strings(value)
	return labels, value == nil || labels != nil
}

func (r *Root) isVisibleTo(d *Dir) bool {
	labels, _ := r.visibility()
	return d == r.pkg || slices.ContainsFunc(labels, func(text string) bool {
		dir, name := r.pkg.SplitLabel(text)
		_, isBelow := buildtree.Below(dir, d.Path)
		return text == "//visibility:public" || name == "__pkg__" && dir == d.Path || name == "__subpackages__" && isBelow
	})
}

// canShow reports whether sync can extend the root's visibility.
func (r *Root) canShow() bool {
	_, isLiteral := r.visibility()
	return isLiteral && r.IsEditable("visibility")
}

func (r *Root) needsViewers() bool { return len(r.viewers) > 0 }

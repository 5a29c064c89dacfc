package buildgen

import (
	"slices"

	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/model/environment"
	"rules_tf_mirror/tools/internal/model/inventory"
)

// editRoots writes what Gazelle's merger cannot: lists in their order, dictionaries, and comments. It comes last, since
// Gazelle does not see these edits.
func (t *terraform) editRoots(d *directory, f *rule.File) {
	f.Sync()
	for _, call := range f.File.Rules("") {
		i := slices.IndexFunc(d.roots, func(r *root) bool { return r.name == call.ExplicitName() })
		if i < 0 || d.roots[i].rule != nil && d.roots[i].rule.ShouldKeep() {
			continue
		}
		r := d.roots[i]
		r.call = call
		if r.environment != nil {
			t.editEnvironment(r, call)
		}
		if r.after != nil {
			editAfter(r, call)
		}
		if r.needsViewers() {
			editVisibility(r, call)
		}
	}
}

func (t *terraform) editEnvironment(r *root, call *build.Rule) {
	mark := r.mark(t.tree)
	for _, name := range environmentAttributes {
		old, value := call.Attr(name), r.attribute(t.tree, name)
		if value == old {
			continue
		}
		isRebased := slices.ContainsFunc(r.kept, func(s environment.Setting) bool { return s.Attribute == name })
		if r.rule != nil && r.match.Kind != inventory.Named && !isRebased && !r.pkg.nameSameFiles(old, value) {
			t.findings.warn("%s: %s changes to follow %s. Review it; `# keep` protects a hand-written value",
				r.label(), name, environment.ShortKeyword)
		}
		setOrDelete(call, name, value)
	}
	markKept(r, call)
	dropAnswered(r, call)
	setMark(call, mark)
	if r.isEditable("tags") {
		addString(call, "tags", r.environment.Name)
	}
	if len(r.module.rules) > 0 && r.rule == nil {
		if version := r.module.rules[0].AttrString("version"); version != "" { // a root has to repeat it
			call.SetAttr("version", &build.StringExpr{Value: version})
		}
	}
}

// mark returns the comment that a root is going to have.
func (r *root) mark(t *tree) environment.Mark {
	if r.environment == nil || r.rule != nil && r.rule.ShouldKeep() {
		mark, _ := environment.MarkOf(r.rule)
		return mark
	}
	mark := environment.Mark{Target: r.environment.Target, ShortForm: settingsOf(r.pkg.config).shortForm}
	for _, name := range environmentAttributes {
		if r.generated(t, name) != nil {
			mark.Attributes = append(mark.Attributes, name)
		}
	}
	return mark
}

func setOrDelete(call *build.Rule, name string, value build.Expr) {
	if value == nil {
		call.DelAttr(name)
	} else {
		call.SetAttr(name, value)
	}
}

func setMark(call *build.Rule, mark environment.Mark) {
	comments := call.Call.Comment()
	for i, comment := range comments.Before {
		if _, ok := environment.ParseMark(comment.Token); ok {
			comments.Before[i].Token = mark.String()
			return
		}
	}
	comments.Before = append(comments.Before, build.Comment{Token: mark.String()})
}

// addString adds a value to an attribute, unless that is computed.
func addString(call *build.Rule, attribute, value string) {
	if call.Attr(attribute) == nil {
		call.SetAttr(attribute, &build.ListExpr{})
	}
	l, isLiteral := call.Attr(attribute).(*build.ListExpr)
	if isLiteral && !slices.ContainsFunc(l.List, func(e build.Expr) bool { return plain(e) == value }) {
		l.List = append(l.List, &build.StringExpr{Value: value})
	}
}

// editAfter replaces the inferred entries.
func editAfter(r *root, call *build.Rule) {
	l, _ := call.Attr("after").(*build.ListExpr)
	if l == nil {
		l = &build.ListExpr{}
	}
	missing, length := slices.Clone(r.after), len(l.List)
	l.List = slices.DeleteFunc(l.List, func(e build.Expr) bool {
		label := r.pkg.fullLabel(plain(e))
		missing = slices.DeleteFunc(missing, func(other string) bool { return other == label })
		return isInferred(e) && !slices.Contains(r.after, label)
	})
	if len(missing) == 0 && len(l.List) == length {
		return
	}
	for _, label := range missing {
		entry := &build.StringExpr{Value: label}
		entry.Suffix = []build.Comment{{Token: inferredComment}}
		l.List = append(l.List, entry)
	}
	l.ForceMultiLine = true
	build.SortStringList(l)
	if len(l.List) == 0 {
		call.DelAttr("after")
	} else {
		call.SetAttr("after", l)
	}
}

func (r *root) needsViewers() bool { return len(r.viewers) > 0 }

// editVisibility lets the readers of a root's state see it.
func editVisibility(r *root, call *build.Rule) {
	labels, _ := r.visibility()
	if len(labels) == 0 {
		call.SetAttr("visibility", list{values: workspaceVisibility}.BzlExpr())
		return
	}
	l, isWritten := call.Attr("visibility").(*build.ListExpr)
	if isWritten {
		l.List = slices.DeleteFunc(l.List, func(e build.Expr) bool { return plain(e) == privateVisibility })
	} else {
		labels = slices.DeleteFunc(labels, func(label string) bool { return label == privateVisibility })
		call.SetAttr("visibility", list{values: labels}.BzlExpr())
	}
	for _, pkg := range sorted(r.viewers) {
		addString(call, "visibility", deployment.Label(pkg, "__pkg__"))
	}
}

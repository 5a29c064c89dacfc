package rootset

import (
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// EditRules writes what Gazelle's merger cannot: lists in their order, dictionaries, and comments. It comes last, since
// Gazelle does not see these edits.
func (s *Set) EditRules(dir *buildtree.Directory, f *rule.File) {
	d := s.dirs[dir]
	f.Sync()
	for _, call := range f.File.Rules("") {
		i := slices.IndexFunc(d.roots, func(r *Root) bool { return r.name == call.ExplicitName() })
		isRule := slices.Contains(f.File.Stmt, build.Expr(call.Call))
		if i < 0 || !isRule || d.roots[i].Rule != nil && d.roots[i].Rule.ShouldKeep() {
			continue
		}
		r := d.roots[i]
		r.call = call
		if r.Environment != nil {
			s.editEnvironment(r, call)
		}
		if r.Rule == nil && len(r.Module.ModuleRules) > 0 {
			if version := r.Module.ModuleRules[0].AttrString("version"); version != "" { // a root has to repeat it
				call.SetAttr("version", &build.StringExpr{Value: version})
			}
		}
		if r.after != nil {
			editAfter(r, call)
		}
		if r.needsViewers() {
			editVisibility(r, call)
		}
	}
}

func (s *Set) editEnvironment(r *Root, call *build.Rule) {
	mark := r.mark(s.tree)
	for _, name := range environmentAttributes {
		old, value := call.Attr(name), r.Attribute(s.tree, name)
		if value == old {
			continue
		}
		isRebased := slices.ContainsFunc(r.kept, func(s environment.Setting) bool { return s.Attribute == name })
		if r.Rule != nil && r.match.Kind != inventory.Named && !isRebased && !r.pkg.nameSameFiles(old, value) {
			s.findings.Warn("%s: %s changes to follow %s. Review it; `# keep` protects a hand-written value",
				r.Label(), name, environment.ShortKeyword)
		}
		setOrDelete(call, name, value)
	}
	markKept(r, call)
	dropAnswered(r, call)
	setMark(call, mark)
	if r.IsEditable("tags") {
		addString(call, "tags", r.Environment.Name)
	}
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
	if isLiteral && !slices.ContainsFunc(l.List, func(e build.Expr) bool { return buildtree.Plain(e) == value }) {
		l.List = append(l.List, &build.StringExpr{Value: value})
	}
}

// editAfter replaces the inferred entries.
func editAfter(r *Root, call *build.Rule) {
	l, _ := call.Attr("after").(*build.ListExpr)
	if l == nil {
		l = &build.ListExpr{}
	}
	missing, length := slices.Clone(r.after), len(l.List)
	l.List = slices.DeleteFunc(l.List, func(e build.Expr) bool {
		label := fullLabel(r.pkg.Directory, buildtree.Plain(e))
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

// editVisibility lets the readers of a root's state see it.
func editVisibility(r *Root, call *build.Rule) {
	labels, _ := r.visibility()
	if len(labels) == 0 {
		call.SetAttr("visibility", buildtree.List{Values: buildtree.WorkspaceVisibility}.BzlExpr())
		return
	}
	l, isWritten := call.Attr("visibility").(*build.ListExpr)
	if isWritten {
		l.List = slices.DeleteFunc(l.List, func(e build.Expr) bool { return buildtree.Plain(e) == privateVisibility })
	} else {
		labels = slices.DeleteFunc(labels, func(label string) bool { return label == privateVisibility })
		call.SetAttr("visibility", buildtree.List{Values: labels}.BzlExpr())
	}
	for _, pkg := range buildtree.Sorted(r.viewers) {
		addString(call, "visibility", bazellabel.Of(pkg, "__pkg__"))
	}
}

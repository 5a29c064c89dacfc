package rootset

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// generated returns the value that the directive gives to an attribute, nil for none.
func (r *Root) generated(t *buildtree.Tree, attribute string) build.Expr {
	env := r.Environment
	files := map[string][]string{varFiles: env.VarFiles, backendFiles: env.BackendFiles}[attribute]
	entries := map[string]map[string]string{"tfvars": env.Variables, "backend_config": env.BackendConfig}[attribute]
	switch {
	case len(files) > 0:
		l := &build.ListExpr{}
		for _, file := range files {
			l.List = append(l.List, &build.StringExpr{Value: fileLabel(t, r.pkg.Directory, file)})
		}
		return l
	case len(entries) > 0:
		dict := &build.DictExpr{ForceMultiLine: len(entries) > 1}
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			dict.List = append(dict.List, &build.KeyValueExpr{Key: &build.StringExpr{Value: key}, Value: &build.StringExpr{Value: entries[key]}})
		}
		return dict
	case attribute == "workspace" && env.Workspace != "":
		return &build.StringExpr{Value: env.Workspace}
	}
	return nil
}

// Attribute returns an attribute of a root as it is going to be written, nil if it is absent.
func (r *Root) Attribute(t *buildtree.Tree, name string) build.Expr {
	var old build.Expr
	if r.Rule != nil {
		old = r.Rule.Attr(name)
	}
	if r.Environment == nil || !r.IsEditable(name) || !slices.Contains(environmentAttributes, name) {
		return old
	}
	mark, _ := environment.MarkOf(r.Rule)
	generated := r.generated(t, name)
	if generated == nil && !slices.Contains(mark.Attributes, name) {
		return old // hand-written
	}
	return r.pkg.withKept(generated, old)
}

// withKept returns a generated value with the elements of the old one that have a `# keep` comment. It returns the old
// value if that says the same, or is computed.
func (d *Dir) withKept(generated, old build.Expr) build.Expr {
	switch old := old.(type) {
	case nil:
		return generated
	case *build.StringExpr:
		if text, ok := generated.(*build.StringExpr); ok && text.Value == old.Value {
			return old
		}
		return generated
	case *build.ListExpr:
		var wanted []build.Expr
		if l, ok := generated.(*build.ListExpr); ok {
			wanted = l.List
		}
		merged := mergeElements(wanted, old.List, d.fileOf)
		return choose(old, &build.ListExpr{List: merged}, len(merged), slices.Equal(merged, old.List))
	case *build.DictExpr:
		var wanted []*build.KeyValueExpr
		if dict, ok := generated.(*build.DictExpr); ok {
			wanted = dict.List
		}
		merged := mergeElements(wanted, old.List, func(e *build.KeyValueExpr) string { return buildtree.Plain(e.Key) })
		return choose(old, &build.DictExpr{List: merged, ForceMultiLine: true}, len(merged), slices.Equal(merged, old.List))
	}
	return old
}

// fileOf returns the path that a label names, which stays the same when the file gets another package.
func (d *Dir) fileOf(label build.Expr) string {
	return cmp.Or(path.Join(d.SplitLabel(buildtree.Plain(label))), buildtree.Plain(label))
}

// nameSameFiles reports whether two values are lists of the same files.
func (d *Dir) nameSameFiles(first, second build.Expr) bool {
	a, isList := first.(*build.ListExpr)
	b, isOtherList := second.(*build.ListExpr)
	return isList && isOtherList && slices.EqualFunc(a.List, b.List, func(x, y build.Expr) bool { return d.fileOf(x) == d.fileOf(y) })
}

func choose(old, merged build.Expr, length int, isSame bool) build.Expr {
	switch {
	case isSame:
		return old
	case length == 0:
		return nil
	}
	return merged
}

// mergeElements merges the elements of a list or a dictionary. A kept one wins over a generated one with its key. Since
// the order of files matters, other kept ones stay last, or else behind the element that they followed.
func mergeElements[E build.Expr](wanted, old []E, key func(E) string) []E {
	last := len(old) - 1
	for last >= 0 && hasKeep(old[last]) && !slices.ContainsFunc(wanted, func(e E) bool { return key(e) == key(old[last]) }) {
		last--
	}
	merged := slices.Clone(wanted)
	next := 0
	for _, e := range old[:last+1] {
		i := slices.IndexFunc(merged, func(other E) bool { return key(other) == key(e) })
		switch {
		case i >= 0:
			if hasKeep(e) || buildtree.Plain(e) == buildtree.Plain(merged[i]) {
				merged[i] = e // with its comments
			}
			next = i + 1
		case hasKeep(e):
			merged = slices.Insert(merged, next, e)
			next++
		case next < len(merged) && !slices.ContainsFunc(old, func(other E) bool { return key(other) == key(merged[next]) }):
			next++ // a new element takes its place
		}
	}
	return append(merged, old[last+1:]...)
}

func hasKeep(e build.Expr) bool {
	entry, isEntry := e.(*build.KeyValueExpr)
	return rule.ShouldKeep(e) || isEntry && rule.ShouldKeep(entry.Value)
}

// mark returns the comment that a root is going to have.
func (r *Root) mark(t *buildtree.Tree) environment.Mark {
	if r.Environment == nil || r.Rule != nil && r.Rule.ShouldKeep() {
		mark, _ := environment.MarkOf(r.Rule)
		return mark
	}
	mark := environment.Mark{Target: r.Environment.Target, ShortForm: r.pkg.Settings().ShortForm}
	mark.Attributes = xslices.Filter(environmentAttributes, func(name string) bool { return r.generated(t, name) != nil })
	return mark
}

// fileLabel returns the label of a file, as written in a package.
func fileLabel(t *buildtree.Tree, from *buildtree.Directory, file string) string {
	owner := t.Owner(file)
	name, _ := buildtree.Below(owner.Path, file)
	if owner != from {
		return owner.Label(name)
	}
	if strings.HasPrefix(name, "@") {
		return ":" + name
	}
	return name
}

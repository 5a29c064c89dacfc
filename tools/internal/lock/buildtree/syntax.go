package buildtree

import (
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/label"
	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"
	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// MappedKind applies map_kind directives. load is empty if there is none.
func (d *Directory) MappedKind(kind string) (name, load string) {
	for range d.Config.KindMap { // bounds a cycle
		if mapped, ok := d.Config.KindMap[kind]; ok {
			kind, load = mapped.KindName, mapped.KindLoad
		}
	}
	return kind, load
}

// IsKind reports whether a symbol of the BUILD file stands for one of our kinds. Other rule sets have a tf_module too.
func (d *Directory) IsKind(symbol, kind string) bool {
	if mapped, load := d.MappedKind(kind); load != "" && symbol == mapped || d.Config.AliasMap[symbol] == kind {
		return true
	}
	for _, load := range d.File.Loads {
		if load.Has(symbol) {
			return load.Unalias(symbol) == kind && load.Name() == DefsLabel(d.Config.ModuleToApparentName)
		}
	}
	return symbol == kind
}

// AllRules returns the top-level rules of the BUILD file, if there is one.
func (d *Directory) AllRules() []*rule.Rule {
	if d.File == nil {
		return nil
	}
	return d.File.Rules
}

// RulesOf returns the top-level rules of a kind, except those with a computed name.
func (d *Directory) RulesOf(kind string) (rules []*rule.Rule) {
	return xslices.Filter(d.AllRules(), func(r *rule.Rule) bool {
		return d.IsKind(r.Kind(), kind) && (r.Name() != "" || kind == "exports_files")
	})
}

// HasTarget reports whether an existing rule or output has a name.
func (d *Directory) HasTarget(name string) bool {
	return slices.Contains(d.generated, name) || slices.ContainsFunc(d.AllRules(), func(r *rule.Rule) bool { return r.Name() == name })
}

// AllCalls returns the calls in the BUILD file at any depth.
func (d *Directory) AllCalls() (calls []*build.Rule) {
	if d.File != nil {
		build.Walk(d.File.File, func(e build.Expr, _ []build.Expr) {
			if call, ok := e.(*build.CallExpr); ok {
				calls = append(calls, build.NewRule(call))
			}
		})
	}
	return calls
}

// Calls reports whether the BUILD file calls a kind, or another macro of that name.
func (d *Directory) Calls(kind string) bool {
	return slices.ContainsFunc(d.AllCalls(), func(call *build.Rule) bool { return call.Kind() == kind || d.IsKind(call.Kind(), kind) })
}

// Includes reports whether an expression is a list or a glob with a file.
func Includes(e build.Expr, name string) bool {
	if glob, ok := rule.ParseGlobExpr(e); ok {
		return MatchesAny(glob.Patterns, name) && !MatchesAny(glob.Excludes, name)
	}
	return slices.Contains(build.Strings(e), name)
}

// MatchesAny reports whether one of some valid patterns matches a path.
func MatchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return doublestar.MatchUnvalidated(pattern, name) })
}

// Elements returns the strings of an attribute that is a list or ends with `+ [...]`. The rule may be nil.
func Elements(r *rule.Rule, attribute string) (all []*build.StringExpr) {
	if r == nil {
		return nil
	}
	if _, tail := SplitSum(r.Attr(attribute)); tail != nil {
		for _, e := range tail.List {
			if text, ok := e.(*build.StringExpr); ok {
				all = append(all, text)
			}
		}
	}
	return all
}

// AttrStrings returns the values of Elements.
func AttrStrings(r *rule.Rule, attribute string) (values []string) {
	return xslices.Map(Elements(r, attribute), func(e *build.StringExpr) string { return e.Value })
}

// KeptStrings returns the values that a `# keep` comment protects.
func KeptStrings(r *rule.Rule, attribute string) (values []string) {
	for _, e := range Elements(r, attribute) {
		if rule.ShouldKeep(e) || IsKept(r, attribute) {
			values = append(values, e.Value)
		}
	}
	return values
}

// IsKept reports whether a `# keep` comment protects a whole attribute.
func IsKept(r *rule.Rule, attribute string) bool { return r.ShouldKeep() || hasOwnKeep(r, attribute) }

func hasOwnKeep(r *rule.Rule, attribute string) bool {
	comments := r.AttrComments(attribute)
	return comments != nil && rule.ShouldKeep(&build.Ident{Comments: *comments})
}

// SplitSum splits `head + [tail]`. Either may be absent.
func SplitSum(e build.Expr) (head build.Expr, tail *build.ListExpr) {
	if sum, ok := e.(*build.BinaryExpr); ok && sum.Op == "+" {
		if tail, ok := sum.Y.(*build.ListExpr); ok {
			return sum.X, tail
		}
	}
	if tail, ok := e.(*build.ListExpr); ok {
		return nil, tail
	}
	return e, nil
}

// List is a generated attribute. Unlike Gazelle's own lists it can stay empty, and it merges with a hand-written glob.
type List struct {
	Values   []string
	Explicit bool // an empty list differs from an absent attribute
}

// SetList sets an attribute, unless it is empty and the old rule, which may be nil, lacks it too.
func SetList(r, old *rule.Rule, attribute string, l List) {
	if l.Explicit || len(l.Values) > 0 || old != nil && old.Attr(attribute) != nil {
		r.SetAttr(attribute, l)
	}
}

// BzlExpr implements rule.BzlExprValue.
func (l List) BzlExpr() build.Expr { return rule.SortedStrings(Sorted(l.Values)).BzlExpr() }

// Merge implements rule.Merger. A glob decides on the files of its package. Any other computed value is left alone.
func (l List) Merge(old build.Expr) build.Expr {
	head, tail := SplitSum(old)
	if _, isGlob := rule.ParseGlobExpr(head); head != nil && !isGlob || tail != nil && len(build.Strings(tail)) < len(tail.List) {
		return old
	}
	if tail == nil {
		tail = &build.ListExpr{}
	}
	if head != nil {
		written := build.Strings(tail)
		l.Values = slices.DeleteFunc(slices.Clone(l.Values), func(v string) bool {
			return !strings.HasPrefix(v, "//") && !slices.Contains(written, v)
		})
	}
	merged := rule.MergeList(l.BzlExpr(), tail)
	switch {
	case merged == nil && head == nil && l.Explicit:
		return &build.ListExpr{End: tail.End}
	case merged == nil:
		return head
	case slices.Equal(merged.List, tail.List):
		return old
	}
	merged.End = tail.End // comments after the last element
	build.SortStringList(merged)
	if head != nil {
		return &build.BinaryExpr{X: head, Op: "+", Y: merged}
	}
	return merged
}

// Sorted returns the distinct values in order, and never nil.
func Sorted(values []string) []string { return append([]string{}, xslices.Distinct(values)...) }

// WithFile returns a copy of the directory with another BUILD file.
func (d Directory) WithFile(f *rule.File) *Directory {
	d.File = f
	return &d
}

// Label returns the label of a target in the package.
func (d *Directory) Label(name string) string { return bazellabel.Of(d.Path, name) }

// Absolute returns a label that is written in the directory's package in one form. An invalid one stays as it is.
func (d *Directory) Absolute(text string) string {
	l, err := label.Parse(text)
	if err != nil {
		return text
	}
	return l.Abs("", d.Pkg()).String()
}

// SplitLabel returns the directory and the name of a label. Both are empty unless it is in the main repository.
func (d *Directory) SplitLabel(text string) (dir, name string) {
	if text == "" { // the attribute is missing or computed
		return "", ""
	}
	return bazellabel.Split(text, d.Pkg(), d.Config.RepoName)
}

// MergeList updates one attribute of a rule in the directory's file.
func (d *Directory) MergeList(old *rule.Rule, attribute string, values []string) {
	r := rule.NewRule(old.Kind(), old.Name())
	SetList(r, old, attribute, List{Values: values})
	_ = rule.MergeRules(r, old, map[string]bool{attribute: true}, d.File.Path) // a List merges with any value
}

// Plain returns the text of an element without its comments.
func Plain(e build.Expr) string {
	switch e := e.(type) {
	case *build.StringExpr:
		return e.Value
	case *build.KeyValueExpr:
		return Plain(e.Key) + "=" + Plain(e.Value)
	}
	return build.FormatString(e)
}

// ValueExports returns the lists of those exports_files calls that are as sync writes them.
func (d *Directory) ValueExports() (lists []*build.ListExpr) {
	isOther := func(name string) bool { return !environment.IsVarFile(name) && !environment.IsBackendFile(name) }
	for _, r := range d.RulesOf(ExportsKind) {
		if len(r.Args()) != 1 || len(r.AttrKeys()) > 0 || r.ShouldKeep() {
			continue
		}
		if names := build.Strings(r.Args()[0]); len(names) > 0 && !slices.ContainsFunc(names, isOther) {
			lists = append(lists, r.Args()[0].(*build.ListExpr))
		}
	}
	return lists
}

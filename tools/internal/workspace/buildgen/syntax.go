package buildgen

import (
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"
	"github.com/bmatcuk/doublestar/v4"
)

// mappedKind applies map_kind directives. load is empty if there is none.
func (d *directory) mappedKind(kind string) (name, load string) {
	for range d.config.KindMap { // bounds a cycle
		if mapped, ok := d.config.KindMap[kind]; ok {
			kind, load = mapped.KindName, mapped.KindLoad
		}
	}
	return kind, load
}

// isKind reports whether a symbol of the BUILD file stands for one of our kinds. Other rule sets have a tf_module too.
func (d *directory) isKind(symbol, kind string) bool {
	if mapped, load := d.mappedKind(kind); load != "" && symbol == mapped || d.config.AliasMap[symbol] == kind {
		return true
	}
	for _, load := range d.file.Loads {
		if load.Has(symbol) {
			return load.Unalias(symbol) == kind && load.Name() == defsLabel(d.config.ModuleToApparentName)
		}
	}
	return symbol == kind
}

func (d *directory) allRules() []*rule.Rule {
	if d.file == nil {
		return nil
	}
	return d.file.Rules
}

// rulesOf returns the top-level rules of a kind, except those with a computed name.
func (d *directory) rulesOf(kind string) (rules []*rule.Rule) {
	for _, r := range d.allRules() {
		if d.isKind(r.Kind(), kind) && (r.Name() != "" || kind == "exports_files") {
			rules = append(rules, r)
		}
	}
	return rules
}

func (d *directory) hasTarget(name string) bool {
	return slices.Contains(d.generated, name) || slices.ContainsFunc(d.allRules(), func(r *rule.Rule) bool { return r.Name() == name })
}

// allCalls returns the calls in the BUILD file at any depth.
func (d *directory) allCalls() (calls []*build.Rule) {
	if d.file != nil {
		build.Walk(d.file.File, func(e build.Expr, _ []build.Expr) {
			if call, ok := e.(*build.CallExpr); ok {
				calls = append(calls, build.NewRule(call))
			}
		})
	}
	return calls
}

// calls reports whether the BUILD file calls a kind, or another macro of that name.
func (d *directory) calls(kind string) bool {
	return slices.ContainsFunc(d.allCalls(), func(call *build.Rule) bool { return call.Kind() == kind || d.isKind(call.Kind(), kind) })
}

// includes reports whether an expression is a list or a glob with a file.
func includes(e build.Expr, name string) bool {
	if glob, ok := rule.ParseGlobExpr(e); ok {
		return matchesAny(glob.Patterns, name) && !matchesAny(glob.Excludes, name)
	}
	return slices.Contains(build.Strings(e), name)
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return doublestar.MatchUnvalidated(pattern, name) })
}

// elements returns the strings of an attribute that is a list or ends with `+ [...]`. The rule may be nil.
func elements(r *rule.Rule, attribute string) (all []*build.StringExpr) {
	if r == nil {
		return nil
	}
	if _, tail := splitSum(r.Attr(attribute)); tail != nil {
		for _, e := range tail.List {
			if text, ok := e.(*build.StringExpr); ok {
				all = append(all, text)
			}
		}
	}
	return all
}

func attrStrings(r *rule.Rule, attribute string) (values []string) {
	for _, e := range elements(r, attribute) {
		values = append(values, e.Value)
	}
	return values
}

// keptStrings returns the values that a `# keep` comment protects.
func keptStrings(r *rule.Rule, attribute string) (values []string) {
	for _, e := range elements(r, attribute) {
		if rule.ShouldKeep(e) || isKept(r, attribute) {
			values = append(values, e.Value)
		}
	}
	return values
}

func isKept(r *rule.Rule, attribute string) bool {
	comments := r.AttrComments(attribute)
	return r.ShouldKeep() || comments != nil && rule.ShouldKeep(&build.Ident{Comments: *comments})
}

// splitSum splits `head + [tail]`. Either may be absent.
func splitSum(e build.Expr) (head build.Expr, tail *build.ListExpr) {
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

// list is a generated attribute. Unlike Gazelle's own lists it can stay empty, and it merges with a hand-written glob.
type list struct {
	values   []string
	explicit bool // an empty list differs from an absent attribute
}

func setList(r, old *rule.Rule, attribute string, l list) {
	if l.explicit || len(l.values) > 0 || old != nil && old.Attr(attribute) != nil {
		r.SetAttr(attribute, l)
	}
}

// BzlExpr implements rule.BzlExprValue.
func (l list) BzlExpr() build.Expr { return rule.SortedStrings(sorted(l.values)).BzlExpr() }

// Merge implements rule.Merger. A glob decides on the files of its package. Any other computed value is left alone.
func (l list) Merge(old build.Expr) build.Expr {
	head, tail := splitSum(old)
	if _, isGlob := rule.ParseGlobExpr(head); head != nil && !isGlob || tail != nil && len(build.Strings(tail)) < len(tail.List) {
		return old
	}
	if tail == nil {
		tail = &build.ListExpr{}
	}
	if head != nil {
		written := build.Strings(tail)
		l.values = slices.DeleteFunc(slices.Clone(l.values), func(v string) bool {
			return !strings.HasPrefix(v, "//") && !slices.Contains(written, v)
		})
	}
	merged := rule.MergeList(l.BzlExpr(), tail)
	switch {
	case merged == nil && head == nil && l.explicit:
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

// sorted returns the distinct values in order, and never nil.
func sorted(values []string) []string {
	values = append([]string{}, values...)
	slices.Sort(values)
	return slices.Compact(values)
}

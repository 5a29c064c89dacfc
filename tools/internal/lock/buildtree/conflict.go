package buildtree

import (
	"bytes"
	"cmp"
	"os"
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/support/git"
)

// FindConflicts resolves the merge conflicts in generated lists, and names every conflict in place of its syntax error.
func FindConflicts(t *Tree, findings *Findings) (changes []Change) {
	for _, d := range t.All {
		if d.BrokenFile == "" {
			continue
		}
		text, _ := os.ReadFile(t.Abs(d.BrokenFile)) // the walk has reported an unreadable file
		conflict := git.FindConflict(text)
		if conflict == nil {
			continue
		}
		advice := git.Unresolved
		if resolved := d.resolve(conflict); resolved != nil {
			changes = append(changes, Change{d.BrokenFile, text, resolved}.WithOldNewlines())
			advice = "merge conflict in generated lists; sync resolves it"
		}
		findings.Problems = slices.DeleteFunc(findings.Problems, func(problem string) bool {
			return slices.Contains(t.syntaxErrors[d.BrokenFile], problem)
		})
		findings.Problem("%s:%d: %s", d.BrokenFile, conflict.Line, advice)
	}
	return changes
}

// resolve returns the BUILD file with the elements of both sides in each generated list, so that no pin is lost before
// the lists are generated again. It is nil if the sides differ in anything else.
func (d *Directory) resolve(c *git.Conflict) []byte {
	ours, theirs := d.withText(c.Ours), d.withText(c.Theirs)
	if ours == nil || theirs == nil || !bytes.Equal(d.withText(c.Ours).handWritten(), d.withText(c.Theirs).handWritten()) {
		return nil
	}
	for _, other := range theirs.File.Rules {
		i := slices.IndexFunc(ours.File.Rules, func(r *rule.Rule) bool { return r.Name() == other.Name() })
		if i < 0 {
			continue // a filegroup, which is generated again
		}
		for _, attribute := range theirs.generatedLists(other) {
			unite(ours.File.Rules[i], attribute, other.Attr(attribute))
		}
	}
	return Format(ours.File, ours.File.File.Stmt)
}

// withText returns the directory with another BUILD file, or nil if that is invalid.
func (d Directory) withText(text []byte) *Directory {
	var err error
	if d.File, err = rule.LoadData(d.BrokenFile, d.Pkg(), text); err != nil {
		return nil
	}
	return &d
}

// generatedLists returns the attributes of a rule that sync maintains, and that end with a list of strings.
func (d *Directory) generatedLists(r *rule.Rule) (attributes []string) {
	for kind, info := range Kinds {
		if !d.IsKind(r.Kind(), kind) || kind == GroupKind && !IsGroup(r.Name()) {
			continue
		}
		for attribute := range info.MergeableAttrs {
			_, tail := SplitSum(r.Attr(attribute))
			if tail != nil && len(build.Strings(tail)) == len(tail.List) && !IsKept(r, attribute) {
				attributes = append(attributes, attribute)
			}
		}
	}
	return attributes
}

// handWritten strips what sync generates from the BUILD file, and returns the rest.
func (d *Directory) handWritten() []byte {
	for _, r := range d.File.Rules {
		for _, attribute := range d.generatedLists(r) {
			head, _ := SplitSum(r.Attr(attribute))
			kept := KeptStrings(r, attribute)
			r.DelAttr(attribute)
			switch {
			case len(kept) > 0:
				r.SetAttr(attribute, &build.BinaryExpr{
					X: cmp.Or[build.Expr](head, &build.ListExpr{}), Op: "+", Y: rule.ExprFromValue(kept),
				})
			case head != nil:
				r.SetAttr(attribute, head)
			case IsGroup(r.Name()):
				r.Delete()
			}
		}
	}
	return d.File.Format()
}

// unite adds the elements of another list to an attribute.
func unite(r *rule.Rule, attribute string, other build.Expr) {
	_, own := SplitSum(r.Attr(attribute))
	if own == nil {
		r.SetAttr(attribute, other)
		return
	}
	_, more := SplitSum(other)
	had := build.Strings(own)
	for i, value := range build.Strings(more) {
		if !slices.Contains(had, value) {
			own.List = append(own.List, more.List[i])
		}
	}
	build.SortStringList(own)
}

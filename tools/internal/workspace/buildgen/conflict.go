package buildgen

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/support/git"
)

// findConflicts resolves the merge conflicts in generated lists, and names every conflict in place of its syntax error.
func findConflicts(t *tree, findings *Findings) (changes []Change) {
	for _, d := range t.all {
		if d.broken == "" {
			continue
		}
		text, _ := os.ReadFile(t.abs(d.broken)) // the walk has reported an unreadable file
		conflict := git.FindConflict(text)
		if conflict == nil {
			continue
		}
		advice := git.Unresolved
		if resolved := d.resolve(conflict); resolved != nil {
			changes = append(changes, Change{d.broken, text, resolved}.withOldNewlines())
			advice = "merge conflict in generated lists; sync resolves it"
		}
		findings.Problems = slices.DeleteFunc(findings.Problems, func(problem string) bool {
			return strings.HasPrefix(filepath.ToSlash(problem), d.broken+":")
		})
		findings.problem("%s:%d: %s", d.broken, conflict.Line, advice)
	}
	return changes
}

// resolve returns the BUILD file with the elements of both sides in each generated list, so that no pin is lost before
// the lists are generated again. It is nil if the sides differ in anything else.
func (d *directory) resolve(c *git.Conflict) []byte {
	ours, theirs := d.withText(c.Ours), d.withText(c.Theirs)
	if ours == nil || theirs == nil || !bytes.Equal(d.withText(c.Ours).handWritten(), d.withText(c.Theirs).handWritten()) {
		return nil
	}
	for _, other := range theirs.file.Rules {
		i := slices.IndexFunc(ours.file.Rules, func(r *rule.Rule) bool { return r.Name() == other.Name() })
		if i < 0 {
			continue // a filegroup, which is generated again
		}
		for _, attribute := range theirs.generatedLists(other) {
			unite(ours.file.Rules[i], attribute, other.Attr(attribute))
		}
	}
	return ours.file.Format()
}

// withText returns the directory with another BUILD file, or nil if that is invalid.
func (d directory) withText(text []byte) *directory {
	var err error
	if d.file, err = rule.LoadData(d.broken, d.pkg(), text); err != nil {
		return nil
	}
	return &d
}

// generatedLists returns the attributes of a rule that sync maintains, and that end with a list of strings.
func (d *directory) generatedLists(r *rule.Rule) (attributes []string) {
	for kind, info := range kinds {
		if !d.isKind(r.Kind(), kind) || kind == groupKind && !isGroup(r.Name()) {
			continue
		}
		for attribute := range info.MergeableAttrs {
			_, tail := splitSum(r.Attr(attribute))
			if tail != nil && len(build.Strings(tail)) == len(tail.List) && !isKept(r, attribute) {
				attributes = append(attributes, attribute)
			}
		}
	}
	return attributes
}

// handWritten strips what sync generates from the BUILD file, and returns the rest.
func (d *directory) handWritten() []byte {
	for _, r := range d.file.Rules {
		for _, attribute := range d.generatedLists(r) {
			head, _ := splitSum(r.Attr(attribute))
			kept := keptStrings(r, attribute)
			r.DelAttr(attribute)
			switch {
			case len(kept) > 0:
				r.SetAttr(attribute, &build.BinaryExpr{
					X: cmp.Or[build.Expr](head, &build.ListExpr{}), Op: "+", Y: rule.ExprFromValue(kept),
				})
			case head != nil:
				r.SetAttr(attribute, head)
			case isGroup(r.Name()):
				r.Delete()
			}
		}
	}
	return d.file.Format()
}

// unite adds the elements of another list to an attribute.
func unite(r *rule.Rule, attribute string, other build.Expr) {
	_, own := splitSum(r.Attr(attribute))
	if own == nil {
		r.SetAttr(attribute, other)
		return
	}
	_, more := splitSum(other)
	had := build.Strings(own)
	for i, value := range build.Strings(more) {
		if !slices.Contains(had, value) {
			own.List = append(own.List, more.List[i])
		}
	}
	build.SortStringList(own)
}

package rootset

import (
	"fmt"
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// The comment on a value that sync has kept for a moved root. It names that root, so that a copy of the rule can be told from it.
const movedComment = "# keep: set before the move to %s"

// movedSyntax also matches the earlier form, "# keep: LABEL has moved".
var movedSyntax = lazyregexp.New(`^# keep: (?:(//.*) has moved|set before the move to (//.*\S))\s*$`)

// writtenSetting is a setting in a rule. It is zero if the rule lacks it, or computes it.
type writtenSetting struct {
	values   []string
	comments []*build.Comments // where the parser may have put the comment at the end of its line
	isKept   bool
}

// findSetting reads a setting from a rule, which may be nil, as if that stood in a package.
func findSetting(pkg *Dir, r *rule.Rule, s environment.Setting) writtenSetting {
	if r == nil || r.Attr(s.Attribute) == nil {
		return writtenSetting{}
	}
	value := r.Attr(s.Attribute)
	w := writtenSetting{comments: []*build.Comments{r.AttrComments(s.Attribute), value.Comment()}, isKept: buildtree.IsKept(r, s.Attribute)}
	switch value := value.(type) {
	case *build.StringExpr:
		w.values = []string{value.Value}
	case *build.ListExpr:
		for _, element := range value.List {
			w.values = append(w.values, pkg.fileOf(element))
		}
	case *build.DictExpr:
		for _, entry := range value.List {
			if text, ok := entry.Value.(*build.StringExpr); ok && buildtree.Plain(entry.Key) == s.Key {
				return writtenSetting{[]string{text.Value}, []*build.Comments{entry.Comment(), text.Comment()}, w.isKept || hasKeep(entry)}
			}
		}
	}
	return w
}

func writtenFiles(r *Root, attribute string) writtenSetting {
	return findSetting(r.pkg, r.Rule, environment.Setting{Attribute: attribute})
}

// isUsable reports whether a root could go on with a list of files.
func (w writtenSetting) isUsable(t *buildtree.Tree) bool {
	return len(w.values) > 0 && !slices.ContainsFunc(w.values, func(name string) bool { return !t.HasFile(name) })
}

// isKeptByUser reports whether a `# keep` other than sync's own protects the setting.
func (w writtenSetting) isKeptByUser() bool { return w.isKept && w.movedRoot() == "" }

// movedRoot returns the label in the setting's movedComment, or "".
func (w writtenSetting) movedRoot() string {
	for _, comments := range w.comments {
		for _, comment := range comments.Suffix {
			if groups := movedSyntax.FindStringSubmatch(comment.Token); groups != nil {
				return groups[1] + groups[2]
			}
		}
	}
	return ""
}

func (w writtenSetting) dropMovedComment() {
	for _, comments := range w.comments {
		comments.Suffix = slices.DeleteFunc(comments.Suffix, func(c build.Comment) bool { return movedSyntax.MatchString(c.Token) })
	}
}

// markKept writes the comments that protect the values which a moved root keeps.
func markKept(r *Root, call *build.Rule) {
	mark := func(e build.Expr) {
		e.Comment().Suffix = []build.Comment{{Token: fmt.Sprintf(movedComment, r.Label())}}
	}
	for _, s := range r.kept {
		switch value := call.Attr(s.Attribute).(type) {
		case *build.StringExpr, *build.ListExpr:
			mark(call.AttrDefn(s.Attribute))
		case *build.DictExpr:
			value.ForceMultiLine = true // on one line, the comment would protect the whole attribute
			for _, entry := range value.List {
				if buildtree.Plain(entry.Key) == s.Key {
					mark(entry)
				}
			}
		}
	}
}

// writtenValues returns the generated values in a root's rule.
func (r *Root) writtenValues() []environment.Setting {
	mark, isMarked := environment.MarkOf(r.Rule)
	if !isMarked {
		return nil
	}
	return mark.Values(r.Rule.Attr).Settings()
}

// writtenLists returns the lists of files in a root's rule.
func (r *Root) writtenLists() (all []environment.Setting) {
	for _, attribute := range []string{backendFiles, varFiles} {
		if files := writtenFiles(r, attribute).values; len(files) > 0 {
			all = append(all, environment.Setting{Attribute: attribute, Values: files})
		}
	}
	return all
}

// keptEarlier returns the values that an earlier sync has kept for this very root.
func (r *Root) keptEarlier() []environment.Setting {
	return slices.DeleteFunc(r.writtenValues(), func(s environment.Setting) bool {
		return findSetting(r.pkg, r.Rule, s).movedRoot() != r.Label()
	})
}

// keepsAddress reports whether a root has a part of its state address from before a move.
func (r *Root) keepsAddress() bool {
	return slices.ContainsFunc(slices.Concat(r.kept, r.keptEarlier()), func(s environment.Setting) bool {
		return s.Attribute != environment.VarFilesAttribute && s.Attribute != environment.VariablesAttribute
	})
}

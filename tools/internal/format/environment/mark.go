package environment

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Mark is the comment above a generated root. It tells the attributes that sync owns from hand-written ones.
type Mark struct {
	Target     string // as the directive names it; the rule may have another name
	Attributes []string
	ShortForm  bool // the directive is written as tf:environments, and the comment names it so
}

// ShortKeyword is the name of the directive as the manual and messages write it.
const ShortKeyword = "tf:environments"

func (m Mark) String() string {
	directive := "gazelle:" + Keyword
	if m.ShortForm {
		directive = ShortKeyword
	}
	text := fmt.Sprintf("# Environment %s of %s", m.Target, directive)
	if len(m.Attributes) > 0 {
		text += ", which sets " + strings.Join(m.Attributes, ", ")
	}
	return text + "."
}

// ParseMark reads a comment. Sync does that many times for each rule, which a regular expression would slow down.
func ParseMark(comment string) (m Mark, ok bool) {
	text, hasStart := strings.CutPrefix(strings.TrimSpace(comment), "# Environment ")
	text, hasEnd := strings.CutSuffix(text, ".")
	text, attributes, _ := strings.Cut(text, ", which sets ")
	target, directive, _ := strings.Cut(text, " of ")
	if !hasStart || !hasEnd || directive != ShortKeyword && directive != "gazelle:"+Keyword {
		return Mark{}, false
	}
	isSeparator := func(r rune) bool { return r == ',' || r == ' ' }
	return Mark{Target: target, Attributes: strings.FieldsFunc(attributes, isSeparator), ShortForm: directive == ShortKeyword}, true
}

// MarkOf returns the mark of a rule, which may be nil.
func MarkOf(r *rule.Rule) (m Mark, ok bool) {
	if r == nil {
		return Mark{}, false
	}
	for _, comment := range r.Comments() {
		if m, ok := ParseMark(comment); ok {
			return m, true
		}
	}
	return Mark{}, false
}

// MarkOfCall returns the mark above a call, or zero.
func MarkOfCall(call *build.Rule) Mark {
	for _, comment := range call.Call.Comment().Before {
		if m, ok := ParseMark(comment.Token); ok {
			return m
		}
	}
	return Mark{}
}

var defaultRootName = lazyregexp.New(`^tf(_root)?_*$`)

// HasDefaultName reports whether a name is one that sync gives to a root without environments.
func HasDefaultName(name string) bool { return defaultRootName.MatchString(name) }

// IsDefaultRoot reports whether a rule is what sync writes for a module without environments, and is not to be kept.
func IsDefaultRoot(r *rule.Rule) bool {
	_, isMarked := MarkOf(r)
	return r != nil && HasDefaultName(r.Name()) && !isMarked && !r.ShouldKeep()
}

// IsReplaced reports whether a root is a default root whose module has generated environments in the same file.
func IsReplaced(f *rule.File, name string) bool {
	i := slices.IndexFunc(f.Rules, func(r *rule.Rule) bool { return r.Name() == name })
	if i < 0 || !IsDefaultRoot(f.Rules[i]) {
		return false
	}
	return slices.ContainsFunc(f.Rules, func(r *rule.Rule) bool {
		_, isMarked := MarkOf(r)
		return isMarked && targetName(r.AttrString("module")) == targetName(f.Rules[i].AttrString("module"))
	})
}

func targetName(label string) string { return label[strings.LastIndexAny(label, ":/")+1:] }

// Replaced explains what to do about a root for which IsReplaced holds.
func Replaced(label string) string {
	return label + " would apply default values beside the environments of its module. Move its hand-written attributes to them " +
		"and delete it, or add `# keep` above it if it is a deployment of its own"
}

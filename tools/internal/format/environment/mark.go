package environment

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"
)

// Mark is the comment above a generated root. It tells the attributes that sync owns from hand-written ones.
type Mark struct {
	Target     string // as the directive names it; the rule may have another name
	Attributes []string
	ShortForm  bool // the directive is written as tf:environments, and the comment names it so
}

// ShortKeyword is the name of the directive as the manual and messages write it.
const ShortKeyword = "tf:environments"

var markSyntax = regexp.MustCompile(`^# Environment (\S+) of (` + ShortKeyword + `|gazelle:` + Keyword + `)` +
	`(?:, which sets ([\w, ]+))?\.\s*$`)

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

// ParseMark reads a comment.
func ParseMark(comment string) (m Mark, ok bool) {
	groups := markSyntax.FindStringSubmatch(comment)
	if groups == nil {
		return Mark{}, false
	}
	attributes := strings.Fields(strings.ReplaceAll(groups[3], ",", " "))
	return Mark{Target: groups[1], Attributes: attributes, ShortForm: groups[2] == ShortKeyword}, true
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

var defaultRootName = regexp.MustCompile(`^tf(_root)?_*$`)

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

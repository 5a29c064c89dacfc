package environment

import (
	"path"
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/format/typo"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

var directiveSyntax = lazyregexp.New(`^#\s*(?:gazelle:tf_|tf:(?:tf_)?)environments(?:[\s\pZ]+(.*?))?[\s\pZ]*$`)

// IsRetired reports whether a root in a directory was generated for an environment that no directive describes any more. Sync leaves
// such a rule for the user to delete. buildFile returns the BUILD file of a directory, or an empty one.
func IsRetired(dir, name string, buildFile func(dir string) *rule.File, list Lister) bool {
	rules := buildFile(dir).Rules
	i := slices.IndexFunc(rules, func(r *rule.Rule) bool { return r.Name() == name })
	if i < 0 || rules[i].ShouldKeep() {
		return false
	}
	mark, isMarked := MarkOf(rules[i])
	if !isMarked {
		return false
	}
	owner, values, isMisspelled := nearestDirectives(dir, buildFile)
	if isMisspelled {
		return false
	}
	return !slices.ContainsFunc(values, func(value string) bool {
		if value == "" {
			return false
		}
		directive, err := Parse(owner, value)
		isOwn := func(e Environment) bool { return e.Target == mark.Target }
		return err != nil || slices.ContainsFunc(directive.Expand(dir, list), isOwn) // an invalid directive retires nothing
	})
}

// nearestDirectives returns the directives that apply to a directory, and the directory that has them.
func nearestDirectives(dir string, buildFile func(dir string) *rule.File) (owner string, values []string, isMisspelled bool) {
	owner = dir
	values, isMisspelled = directivesIn(buildFile(owner))
	for len(values) == 0 && !isMisspelled && owner != "." {
		owner = path.Dir(owner)
		values, isMisspelled = directivesIn(buildFile(owner))
	}
	return owner, values, isMisspelled
}

func directivesIn(f *rule.File) (values []string, isMisspelled bool) {
	for _, comment := range typo.TopLevelComments(f.File) {
		if groups := directiveSyntax.FindStringSubmatch(comment.Token); groups != nil {
			values = append(values, groups[1])
		}
	}
	return values, IsMisspelled(typo.Find(f.File))
}

// IsMisspelled reports whether one of the mistakes of a BUILD file is meant as this directive.
func IsMisspelled(mistakes []typo.Mistake) bool {
	return slices.ContainsFunc(mistakes, func(m typo.Mistake) bool { return "tf:"+m.Meant == ShortKeyword })
}

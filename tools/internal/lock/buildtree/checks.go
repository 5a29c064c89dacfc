package buildtree

import (
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/config"
	"github.com/bazel-contrib/bazel-gazelle/v2/label"
	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/typo"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// checkDirective sets an attribute of all rules of a kind in a tree.
type checkDirective struct{ key, kind, attribute string }

var checkDirectives = []checkDirective{
	{"tf_checks", ModuleKind, "checks"},
	{"tf_plan_checks", RootKind, "plan_checks"},
}

// directedChecks has the labels of the nearest BUILD file with each directive. Without one, the attribute is the user's.
type directedChecks map[checkDirective][]label.Label

const checksExtension = LanguageName + "_checks"

func checksOf(c *config.Config) directedChecks {
	checks, _ := c.Exts[checksExtension].(directedChecks)
	return checks
}

// HasCheckDirectives reports whether setChecks has anything to apply.
func (d *Directory) HasCheckDirectives() bool { return len(checksOf(d.Config)) > 0 }

// configureChecks reads the directives of a BUILD file.
func configureChecks(c *config.Config, rel string, f *rule.File, findings *Findings) {
	checks := directedChecks{}
	maps.Copy(checks, checksOf(c))
	for _, directive := range checkDirectives {
		labels, isSet, err := directive.read(f, rel)
		if err != nil {
			findings.Problem("%s: %s: %v", path.Join(rel, filepath.Base(f.Path)), Spell(directive.key), err)
		}
		isMisspelled := slices.ContainsFunc(mistakesOf(c), func(m typo.Mistake) bool { return Spell(m.Meant) == Spell(directive.key) })
		if err != nil || isMisspelled {
			delete(checks, directive) // a typo must not remove checks
		} else if isSet {
			checks[directive] = labels
		}
	}
	c.Exts[checksExtension] = checks
}

// read returns the labels of all lines with the directive in a package's BUILD file.
func (directive checkDirective) read(f *rule.File, pkg string) (labels []label.Label, isSet bool, err error) {
	for _, line := range f.Directives {
		if line.Key != directive.key {
			continue
		}
		isSet = true
		for text := range strings.FieldsSeq(strings.ReplaceAll(line.Value, ",", " ")) {
			l, err := label.Parse(text)
			if err != nil || l.Relative && !strings.HasPrefix(text, ":") {
				return nil, true, fmt.Errorf("invalid label %q. Expected labels of tf_check targets, such as //checks:trivy", text)
			}
			labels = append(labels, l.Abs("", pkg))
		}
	}
	return labels, isSet, nil
}

// SetChecks applies the directives to the rules of a merged BUILD file, also to those that sync does not manage otherwise.
func (d *Directory) SetChecks(findings *Findings) {
	for directive, labels := range checksOf(d.Config) {
		values := xslices.Map(labels, func(l label.Label) string { return l.Rel("", d.Pkg()).String() })
		for _, r := range d.RulesOf(directive.kind) {
			before := AttrStrings(r, directive.attribute)
			d.MergeList(r, directive.attribute, values)
			after := AttrStrings(r, directive.attribute)
			for _, text := range d.except(before, after) {
				findings.Warn("%s is removed from %s where %s omits it. To keep it in a rule, add a # keep comment",
					d.Absolute(text), directive.attribute, Spell(directive.key))
			}
			if missing := d.except(values, after); len(missing) > 0 && r.ShouldKeep() && !hasOwnKeep(r, directive.attribute) {
				findings.Warn("%s has a # keep comment, so %s cannot add %s. Edit its %s, or give that attribute a # keep comment too",
					d.Label(r.Name()), Spell(directive.key), strings.Join(missing, ", "), directive.attribute)
			}
		}
		if len(labels) > 0 && d.hasUnreachableRule(directive) {
			findings.Warn("//%s has a %s in a macro or comprehension, which %s cannot edit. Set its %s",
				d.Pkg(), directive.kind, Spell(directive.key), directive.attribute)
		}
	}
}

// hasUnreachableRule reports whether a call that sync cannot edit declares a rule without the directive's attribute. Any macro
// with a module argument is taken to declare a root.
func (d *Directory) hasUnreachableRule(directive checkDirective) bool {
	editable := d.RulesOf(directive.kind)
	return slices.ContainsFunc(d.AllCalls(), func(call *build.Rule) bool {
		isWrapper := directive.kind == RootKind && call.Attr("module") != nil && !d.IsKind(call.Kind(), "tf_module_archive")
		declares := isWrapper || d.IsKind(call.Kind(), directive.kind)
		isEditable := slices.ContainsFunc(editable, func(r *rule.Rule) bool { return r.Name() == call.ExplicitName() })
		return declares && !isEditable && call.Attr(directive.attribute) == nil
	})
}

// except returns the labels that others lack, however they are spelled.
func (d *Directory) except(labels, others []string) []string {
	return slices.DeleteFunc(slices.Clone(labels), func(text string) bool {
		return slices.ContainsFunc(others, func(other string) bool { return d.Absolute(other) == d.Absolute(text) })
	})
}

// AreDirected reports whether directives give all of some checks to the rules of a kind.
func (d *Directory) AreDirected(kind string, checks []string) bool {
	for directive, labels := range checksOf(d.Config) {
		if directive.kind != kind {
			continue
		}
		return checks != nil && !slices.ContainsFunc(checks, func(text string) bool {
			return !slices.ContainsFunc(labels, func(l label.Label) bool { return l.String() == d.Absolute(text) })
		})
	}
	return false
}

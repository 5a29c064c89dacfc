package buildgen

import (
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/config"
	"github.com/bazelbuild/bazel-gazelle/label"
	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/model/typo"
)

// checkDirective sets an attribute of all rules of a kind in a tree.
type checkDirective struct{ key, kind, attribute string }

var checkDirectives = []checkDirective{
	{"tf_checks", moduleKind, "checks"},
	{"tf_plan_checks", rootKind, "plan_checks"},
}

// directedChecks has the labels of the nearest BUILD file with each directive. Without one, the attribute is the user's.
type directedChecks map[checkDirective][]label.Label

const checksExtension = languageName + "_checks"

func checksOf(c *config.Config) directedChecks {
	checks, _ := c.Exts[checksExtension].(directedChecks)
	return checks
}

// configureChecks reads the directives of a BUILD file.
func configureChecks(c *config.Config, rel string, f *rule.File, findings *Findings) {
	checks := directedChecks{}
	maps.Copy(checks, checksOf(c))
	for _, directive := range checkDirectives {
		labels, isSet, err := directive.read(f, rel)
		if err != nil {
			findings.problem("%s: %s: %v", path.Join(rel, filepath.Base(f.Path)), spell(directive.key), err)
		}
		isMisspelled := slices.ContainsFunc(mistakesOf(c), func(m typo.Mistake) bool { return spell(m.Meant) == spell(directive.key) })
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
		for _, text := range strings.Fields(strings.ReplaceAll(line.Value, ",", " ")) {
			l, err := label.Parse(text)
			if err != nil || l.Relative && !strings.HasPrefix(text, ":") {
				return nil, true, fmt.Errorf("invalid label %q. Expected labels of tf_check targets, such as //checks:trivy", text)
			}
			labels = append(labels, l.Abs("", pkg))
		}
	}
	return labels, isSet, nil
}

// setChecks applies the directives to the rules of a merged BUILD file, also to those that sync does not manage otherwise.
func setChecks(d *directory, findings *Findings) {
	for directive, labels := range checksOf(d.config) {
		var values []string
		for _, l := range labels {
			values = append(values, l.Rel("", d.pkg()).String())
		}
		for _, r := range d.rulesOf(directive.kind) {
			before := attrStrings(r, directive.attribute)
			d.mergeList(r, directive.attribute, values)
			warnOfRemovedChecks(d, directive, before, attrStrings(r, directive.attribute), findings)
		}
		if len(labels) > 0 && d.hasUnreachableRule(directive) {
			findings.warn("//%s has a %s in a macro or comprehension, which %s cannot edit. Set its %s",
				d.pkg(), directive.kind, spell(directive.key), directive.attribute)
		}
	}
}

// hasUnreachableRule reports whether a call that sync cannot edit declares a rule without the directive's attribute. Any macro
// with a module argument is taken to declare a root.
func (d *directory) hasUnreachableRule(directive checkDirective) bool {
	editable := d.rulesOf(directive.kind)
	return slices.ContainsFunc(d.allCalls(), func(call *build.Rule) bool {
		isWrapper := directive.kind == rootKind && call.Attr("module") != nil
		declares := isWrapper || d.isKind(call.Kind(), directive.kind)
		isEditable := slices.ContainsFunc(editable, func(r *rule.Rule) bool { return r.Name() == call.ExplicitName() })
		return declares && !isEditable && call.Attr(directive.attribute) == nil
	})
}

func warnOfRemovedChecks(d *directory, directive checkDirective, before, after []string, findings *Findings) {
	for _, text := range before {
		isSame := func(other string) bool { return d.absolute(other) == d.absolute(text) }
		if !slices.ContainsFunc(after, isSame) {
			findings.warn("%s is removed from %s where %s omits it. To keep it in a rule, add a # keep comment",
				d.absolute(text), directive.attribute, spell(directive.key))
		}
	}
}

// absolute returns a label that is written in the directory's package in one form. An invalid one stays as it is.
func (d *directory) absolute(text string) string {
	l, err := label.Parse(text)
	if err != nil {
		return text
	}
	return l.Abs("", d.pkg()).String()
}

// mergeList updates one attribute of a rule in the directory's file.
func (d *directory) mergeList(old *rule.Rule, attribute string, values []string) {
	r := rule.NewRule(old.Kind(), old.Name())
	setList(r, old, attribute, list{values: values})
	rule.MergeRules(r, old, map[string]bool{attribute: true}, d.file.Path)
}

// wire sets the attributes that name users' own checks and providers, in the merged file of a directory.
func (t *terraform) wire(d *directory, f *rule.File) {
	merged := *d
	merged.file = f
	setChecks(&merged, t.findings)
	t.packages.setBuiltProviders(&merged, t.findings)
}

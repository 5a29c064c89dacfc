package changeset

import (
	"encoding/json"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
)

func (c *Set) readModuleFile(text string) statements {
	s := statements{}
	parsed := ParseStarlark("MODULE.bazel", text)
	build.Walk(parsed, func(expr build.Expr, _ []build.Expr) { *expr.Comment() = build.Comments{} })
	others, parsed := splitLibraries(parsed)
	s.add(libraries, build.FormatString(others))
	var proxy string
	var rest []string
	for _, statement := range parsed.Stmt {
		switch statement := statement.(type) {
		case *build.CommentBlock:
			continue
		case *build.AssignExpr:
			if strings.Contains(build.FormatString(statement.RHS), `"`+extensionName+`"`) {
				proxy = build.FormatString(statement.LHS)
			}
		case *build.CallExpr:
			tag := build.NewRule(statement)
			if tag.Kind() == proxy+".module" {
				s.add(c.moduleSubject(tag.AttrString("source")), build.FormatString(statement))
				continue
			}
			if tag.Kind() == proxy+".download" {
				c.takeSettings(tag, s)
			}
		}
		rest = append(rest, build.FormatString(statement))
	}
	s.add(anything, rest)
	return s
}

// indirectSettings are the attributes of tf.download that only guide the choice or the verification of packages, or word messages. They
// reach a plan through the records and the locked packages, which are compared too.
var indirectSettings = []string{
	"exceptions", "exclude_versions", "hub_name", "lock_target", "minimum_release_age", "provider_locks_strict", "signers",
}

// takeSettings removes the attributes of tf.download that do not concern every plan. It adds those about single providers to s.
func (c *Set) takeSettings(download *build.Rule, s statements) {
	if entries := download.AttrStrings("mirror"); entries != nil {
		for _, entry := range entries {
			s.add(c.providerSubject(entry), entry)
		}
		download.DelAttr("mirror")
	}
	for _, name := range indirectSettings {
		download.DelAttr(name)
	}
	download.Call.ForceCompact, download.Call.ForceMultiLine = false, true // one more attribute may have changed the layout
}

func (c *Set) readMirrorJSON(text string) statements {
	file, err := mirrorjson.Parse([]byte(text))
	if err != nil || strings.TrimSpace(text) == "" {
		return statements{anything: {text}}
	}
	s := statements{}
	for _, entry := range file.Manual() {
		s.add(c.providerSubject(entry), entry)
	}
	for key, decision := range file.Record {
		switch about := fact.ParseKey(key); {
		case isPlanIndependent(about):
		case isOfTerragrunt(about):
			s.add(terragruntRelease, []string{key, decision})
		case about.Subject == fact.OfModule:
			s.add(c.moduleSubject(about.Source), []string{key, decision})
		case about.Subject == fact.OfProvider:
			s.add(c.providerSubject(about.Source), []string{key, decision})
		default:
			s.add(anything, []string{key, decision})
		}
	}
	for _, p := range file.Packages { // a root without a record may get any of them
		s.add(c.subjectOf(p.Provider, p.Module), p)
	}
	for _, item := range file.Items {
		s.add(c.subjectOf(item.Entry, item.Module), item)
	}
	return s
}

// subjectOf takes either a provider or a module.
func (c *Set) subjectOf(provider, module string) subject {
	if module != "" {
		return c.moduleSubject(module)
	}
	return c.providerSubject(provider)
}

// isPlanIndependent reports whether no plan depends on a fact.
func isPlanIndependent(key fact.Key) bool {
	switch key.Topic {
	case fact.HashTopic, fact.RetryTopic, fact.SignerTopic, fact.VerifiedTopic:
		return true
	}
	isOtherTool := strings.HasPrefix(key.Source, "tflint") || key.Source == "terraform-docs"
	return key.Subject == fact.OfTool && isOtherTool
}

func isOfTerragrunt(key fact.Key) bool {
	return key.Subject == fact.OfTool && key.Source == fact.Terragrunt
}

func (c *Set) readLockfile(text string) statements {
	lock, err := lockfile.ParseExtensions("MODULE.bazel.lock", []byte(text))
	if err != nil {
		return statements{anything: {text}}
	}
	s := statements{}
	for extension, encoded := range lock.Repositories {
		result := decoded(encoded)
		if strings.Contains(extension, "//tf:extensions.bzl%") {
			s.add(anything, []any{extension, result})
		} else {
			s.add(libraries, []any{extension, result})
		}
	}
	for extension, facts := range lock.Facts {
		for key, encoded := range facts {
			value := decoded(encoded)
			subject := anything
			switch about := fact.ParseKey(key); {
			case !strings.Contains(extension, "%"+extensionName):
				subject = libraries
			case isPlanIndependent(about), fact.IsStackKey(key):
				continue
			case isOfTerragrunt(about):
				subject = terragruntRelease
			case about.Subject == fact.OfModule:
				subject = c.moduleSubject(about.Source)
				if about.Topic == fact.PackageTopic {
					s.add(packageSubject(about.Source, about.Version), []any{key, value})
				}
			case about.Subject == fact.OfProvider:
				subject = c.providerSubject(about.Source)
				if about.Topic == fact.PackageTopic && subject != anything {
					s.add(subject.at(about.Version), []any{key, value})
				}
			}
			s.add(subject, []any{key, value})
		}
	}
	return s
}

// decoded returns the value of valid JSON, so that its layout and the order of its members do not count.
func decoded(text json.RawMessage) (value any) {
	_ = json.Unmarshal(text, &value)
	return value
}

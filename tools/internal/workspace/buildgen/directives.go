package buildgen

import (
	"bytes"
	"flag"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/config"
	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/model/environment"
	"rules_tf_mirror/tools/internal/model/statelink"
	"rules_tf_mirror/tools/internal/support/textfile"
)

const (
	rootDirective          = "tf_root"
	fixtureDirective       = "tf_fixture"
	orderDirective         = "tf_infer_order"
	terragruntDirective    = "tf_terragrunt"
	externalStateDirective = "tf_external_state"
)

// settings are the directives that apply to a directory.
type settings struct {
	roots, fixtures []string // patterns

	environments *environments // nil if there is no directive
	shortForm    bool          // that directive is written as tf:environments
	order        toggle
	terragrunt   toggle

	externalStates []statelink.External
}

// toggle is the value of a Boolean directive.
type toggle int

const (
	unset toggle = iota
	on
	off
)

func settingsOf(c *config.Config) settings {
	s, _ := c.Exts[languageName].(settings)
	return s
}

func (s settings) isRoot(dir string) bool    { return matchesAny(s.roots, dir) }
func (s settings) isFixture(dir string) bool { return matchesAny(s.fixtures, dir) }

// directivesConfigurer reads the settings, and collects the directives that can only be checked after the walk.
type directivesConfigurer struct {
	rootPatterns []string // of all tf_root directives
	environments []*environments
	findings     *Findings
}

func (*directivesConfigurer) RegisterFlags(*flag.FlagSet, string, *config.Config) {}

func (*directivesConfigurer) CheckFlags(*flag.FlagSet, *config.Config) error { return nil }

func (*directivesConfigurer) KnownDirectives() []string {
	keys := []string{rootDirective, fixtureDirective, environment.Keyword, orderDirective, externalStateDirective, terragruntDirective}
	for _, directive := range checkDirectives {
		keys = append(keys, directive.key)
	}
	return keys
}

func (dc *directivesConfigurer) Configure(c *config.Config, rel string, f *rule.File) {
	if f == nil {
		return
	}
	s := settingsOf(c)
	name := path.Join(rel, filepath.Base(f.Path))
	if hasByteOrderMark(f) { // it may hide a directive
		dc.findings.Errors = append(dc.findings.Errors, name+" begins with a byte order mark, which Bazel rejects. Remove it")
		dc.environmentsIn(&s, path.Clean(rel)).invalid = true
	}
	for _, directive := range f.Directives {
		if err := dc.configure(&s, path.Clean(rel), directive); err != nil {
			dc.findings.Errors = append(dc.findings.Errors, fmt.Sprintf("%s: %s: %v", name, spell(directive.Key), err))
		}
	}
	if environment.IsMisspelled(mistakesOf(c)) {
		dc.environmentsIn(&s, path.Clean(rel)).invalid = true
	}
	if s.environments != nil && s.environments.dir == path.Clean(rel) {
		s.shortForm = usesShortForm(f, environment.Keyword)
	}
	c.Exts[languageName] = s
	configureChecks(c, rel, f, dc.findings)
}

var ourWords = regexp.MustCompile(`tf_|#\s*tf:`)

// hasByteOrderMark reports whether a BUILD file with our rules or directives begins with one.
func hasByteOrderMark(f *rule.File) bool {
	return f != nil && bytes.HasPrefix(f.Content, []byte(textfile.BOM)) && ourWords.Match(f.Content)
}

// configure applies a directive in the BUILD file of a directory.
func (dc *directivesConfigurer) configure(s *settings, dir string, directive rule.Directive) (err error) {
	switch directive.Key {
	case rootDirective, fixtureDirective:
		pattern := path.Join(globSyntax.ReplaceAllString(dir, `\$0`), directive.Value)
		switch {
		case !doublestar.ValidatePattern(pattern):
			dc.findings.problem("%s: %s: invalid pattern %q", dir, spell(directive.Key), directive.Value)
		case directive.Key == rootDirective:
			dc.rootPatterns = append(dc.rootPatterns, pattern)
			s.roots = append(slices.Clip(s.roots), pattern)
		default:
			s.fixtures = append(slices.Clip(s.fixtures), pattern, path.Join(pattern, "**"))
		}
	case environment.Keyword:
		err = dc.environmentsIn(s, dir).add(directive.Value)
	case externalStateDirective:
		var pattern statelink.External
		if pattern, err = statelink.ParseExternal(directive.Value); err == nil {
			s.externalStates = append(slices.Clip(s.externalStates), pattern)
		}
	case orderDirective:
		s.order, err = parseToggle(directive.Value)
	case terragruntDirective:
		s.terragrunt, err = parseToggle(directive.Value)
	}
	return err
}

// environmentsIn returns the environments of a directory's own directives, which replace the inherited ones.
func (dc *directivesConfigurer) environmentsIn(s *settings, dir string) *environments {
	if s.environments == nil || s.environments.dir != dir {
		s.environments = &environments{dir: dir}
		dc.environments = append(dc.environments, s.environments)
	}
	return s.environments
}

func parseToggle(value string) (toggle, error) {
	switch value {
	case "", "true":
		return on, nil
	case "false":
		return off, nil
	}
	return unset, fmt.Errorf("invalid value %q. Expected true, false or nothing", value)
}

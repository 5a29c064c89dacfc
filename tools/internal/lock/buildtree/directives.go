package buildtree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/config"
	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazel-contrib/bazel-gazelle/v2/walk"
	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/textfile"
)

const (
	RootDirective          = "tf_root"
	fixtureDirective       = "tf_fixture"
	OrderDirective         = "tf_infer_order"
	TerragruntDirective    = "tf_terragrunt"
	ExternalStateDirective = "tf_external_state"
)

// Settings are the directives that apply to a directory.
type Settings struct {
	roots, fixtures []string // patterns

	Environments *Environments // nil if there is no directive
	ShortForm    bool          // that directive is written as tf:environments
	Order        Toggle
	Terragrunt   Toggle

	ListsProviders bool // the user has written entries for what cannot be read of the Terragrunt units

	ExternalStates []*regexp.Regexp // match the locations of states that another repository manages
}

// parseLocation reads the location of a state, in which * stands for any text without a slash. It may be quoted.
func parseLocation(text string) (*regexp.Regexp, error) {
	text = strings.Trim(strings.ToValidUTF8(text, "*"), `"'`)
	if text == "" {
		return nil, errors.New("no value. Write the location of one state, as the warning about it does")
	}
	return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(text), `\*`, "[^/]*") + "$"), nil
}

// Toggle is the value of a Boolean directive.
type Toggle int

const (
	Unset Toggle = iota
	On
	Off
)

func settingsOf(c *config.Config) Settings {
	s, _ := c.Exts[LanguageName].(Settings)
	return s
}

// Settings returns the directives that apply to the directory.
func (d *Directory) Settings() Settings { return settingsOf(d.Config) }

// IsFixture reports whether tf:fixture applies to the directory.
func (d *Directory) IsFixture() bool { return MatchesAny(d.Settings().fixtures, d.Path) }

// directivesConfigurer reads the settings, and collects the directives that can only be checked after the walk.
type directivesConfigurer struct {
	rootPatterns []string // of all tf_root directives
	environments []*Environments
	findings     *Findings
	cache        *walk.Cache // tells a missing BUILD file from a broken one
}

func (*directivesConfigurer) KnownDirectives() []string {
	keys := []string{RootDirective, fixtureDirective, environment.Keyword, OrderDirective, ExternalStateDirective, TerragruntDirective}
	for _, directive := range checkDirectives {
		keys = append(keys, directive.key)
	}
	return keys
}

func (dc *directivesConfigurer) Configure(_ context.Context, args config.ConfigureArgs) error {
	dc.read(args.Config, args.Rel, args.File)
	return nil
}

// read applies the directives of a directory's BUILD file, which may be nil, and adds their mistakes to the findings.
func (dc *directivesConfigurer) read(c *config.Config, rel string, f *rule.File) {
	s := settingsOf(c)
	if f == nil {
		if _, err := dc.cache.GetDirInfo(rel); err != nil { // a file that cannot be parsed may have a directive
			dc.environmentsIn(&s, path.Clean(rel)).Invalid = true
			c.Exts[LanguageName] = s
			delete(c.Exts, checksExtension)
		}
		return
	}
	name := path.Join(rel, filepath.Base(f.Path))
	if hasByteOrderMark(f) { // it may hide a directive
		dc.findings.Errors = append(dc.findings.Errors, name+" begins with a byte order mark, which Bazel rejects. Remove it")
		dc.environmentsIn(&s, path.Clean(rel)).Invalid = true
	}
	for _, directive := range f.Directives {
		if err := dc.configure(&s, path.Clean(rel), directive); err != nil {
			dc.findings.Errors = append(dc.findings.Errors, fmt.Sprintf("%s: %s: %v", name, Spell(directive.Key), err))
		}
	}
	if environment.IsMisspelled(mistakesOf(c)) {
		dc.environmentsIn(&s, path.Clean(rel)).Invalid = true
	}
	if s.Environments != nil && s.Environments.Dir == path.Clean(rel) {
		s.ShortForm = usesShortForm(f, environment.Keyword)
	}
	c.Exts[LanguageName] = s
	configureChecks(c, rel, f, dc.findings)
}

var ourWords = lazyregexp.New(`tf_|#\s*tf:`)

// hasByteOrderMark reports whether a BUILD file with our rules or directives begins with one.
func hasByteOrderMark(f *rule.File) bool {
	return f != nil && bytes.HasPrefix(f.Content, []byte(textfile.BOM)) && ourWords.Match(f.Content)
}

// configure applies a directive in the BUILD file of a directory.
func (dc *directivesConfigurer) configure(s *Settings, dir string, directive rule.Directive) (err error) {
	switch directive.Key {
	case RootDirective, fixtureDirective:
		pattern := path.Join(globSyntax.ReplaceAllString(dir, `\$0`), directive.Value)
		switch {
		case !doublestar.ValidatePattern(pattern):
			dc.findings.Problem("%s: %s: invalid pattern %q", dir, Spell(directive.Key), directive.Value)
		case directive.Key == RootDirective:
			dc.rootPatterns = append(dc.rootPatterns, pattern)
			s.roots = append(slices.Clip(s.roots), pattern)
		default:
			s.fixtures = append(slices.Clip(s.fixtures), pattern, path.Join(pattern, "**"))
		}
	case environment.Keyword:
		err = dc.environmentsIn(s, dir).add(directive.Value)
	case ExternalStateDirective:
		var pattern *regexp.Regexp
		if pattern, err = parseLocation(directive.Value); err == nil {
			s.ExternalStates = append(slices.Clip(s.ExternalStates), pattern)
		}
	case OrderDirective:
		s.Order, err = parseToggle(directive.Value)
	case TerragruntDirective:
		err = s.setTerragrunt(directive.Value)
	}
	return err
}

// ListedValue of the Terragrunt directive means true, and sets ListsProviders.
const ListedValue = "listed"

func (s *Settings) setTerragrunt(value string) (err error) {
	if s.ListsProviders = value == ListedValue; s.ListsProviders {
		s.Terragrunt = On
	} else if s.Terragrunt, err = parseToggle(value); err != nil {
		return fmt.Errorf("invalid value %q. Expected true, false, %s or nothing", value, ListedValue)
	}
	return nil
}

// environmentsIn returns the environments of a directory's own directives, which replace the inherited ones.
func (dc *directivesConfigurer) environmentsIn(s *Settings, dir string) *Environments {
	if s.Environments == nil || s.Environments.Dir != dir {
		s.Environments = &Environments{Dir: dir}
		dc.environments = append(dc.environments, s.Environments)
	}
	return s.Environments
}

func parseToggle(value string) (Toggle, error) {
	switch value {
	case "", "true":
		return On, nil
	case "false":
		return Off, nil
	}
	return Unset, fmt.Errorf("invalid value %q. Expected true, false or nothing", value)
}

// Environments are the tf_environments directives of one BUILD file. Without any, they disable the inherited ones.
type Environments struct {
	Dir        string
	Directives []*environment.Directive
	Invalid    bool
}

func (e *Environments) add(value string) error {
	if value == "" {
		return nil
	}
	directive, err := environment.Parse(e.Dir, value)
	if err != nil {
		e.Invalid = true
		return err
	}
	e.Directives = append(e.Directives, directive)
	return nil
}

// IsEnabled reports whether there are directives, and all are valid. e may be nil.
func (e *Environments) IsEnabled() bool { return e != nil && len(e.Directives) > 0 && !e.Invalid }

// IsAbsent reports whether there is no directive with settings, not even an invalid one. e may be nil.
func (e *Environments) IsAbsent() bool { return e == nil || len(e.Directives) == 0 && !e.Invalid }

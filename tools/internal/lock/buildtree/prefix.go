package buildtree

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/config"
	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/typo"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Gazelle's directives that can also be addressed to sync alone.
const (
	excludeDirective = "exclude"
	ignoreDirective  = "ignore"
)

// DirectiveComment matches a directive of either form.
var DirectiveComment = lazyregexp.New(`^#\s*(gazelle|tf):(\w+)\s*(.*?)\s*$`)

// Spell returns a directive as the manual writes it, such as tf:root for the key tf_root.
func Spell(key string) string { return "tf:" + strings.TrimPrefix(key, "tf_") }

// prefixConfigurer gives `# tf:root` the meaning of `# gazelle:tf_root`. The user's own Gazelle warns about the second form,
// and fails on it with -strict. It comes before the other configurers, and rewrites the directives of each file for them.
type prefixConfigurer struct {
	own      []string // keys of sync's directives
	findings *Findings

	excluded []string        // patterns of tf:exclude
	ignored  map[string]bool // packages with tf:ignore
}

func (*prefixConfigurer) KnownDirectives() []string { return nil }

func (p *prefixConfigurer) Configure(_ context.Context, args config.ConfigureArgs) error {
	p.read(args.Config, args.Rel, args.File)
	return nil
}

// read rewrites the directives of a directory's BUILD file, which may be nil, and adds their mistakes to the findings.
func (p *prefixConfigurer) read(c *config.Config, rel string, f *rule.File) {
	if f == nil {
		return
	}
	file := path.Join(rel, filepath.Base(f.Path))
	var directives []rule.Directive
	mistakes := typo.Find(f.File)
	for _, m := range mistakes {
		p.findings.Errors = append(p.findings.Errors, fmt.Sprintf("%s:%d: %s", file, m.Line, m))
		if m.Meant == ignoreDirective {
			p.ignored[rel] = true
		}
	}
	c.Exts[mistakesExtension] = mistakes
	for _, comment := range directiveComments(f) {
		if slices.ContainsFunc(mistakes, func(m typo.Mistake) bool { return m.Line == comment.line }) {
			continue
		}
		if comment.prefix == "gazelle" {
			if strings.HasPrefix(comment.Key, "tf_") && !slices.Contains(p.own, comment.Key) {
				p.warnOfUnknown(file, comment)
			}
			directives = append(directives, comment.Directive)
			continue
		}
		switch key := p.keyOf(comment.Key); key {
		case "":
			p.warnOfUnknown(file, comment)
		case ignoreDirective:
			p.ignored[rel] = true
		case excludeDirective:
			if pattern := path.Join(globSyntax.ReplaceAllString(rel, `\$0`), comment.Value); doublestar.ValidatePattern(pattern) {
				p.excluded = append(p.excluded, pattern)
			} else {
				p.findings.Problem("%s: %s: invalid pattern %q", file, Spell(key), comment.Value)
			}
		default:
			directives = append(directives, rule.Directive{Key: key, Value: comment.Value})
		}
	}
	f.Directives = directives
}

const mistakesExtension = LanguageName + "_mistakes"

// mistakesOf returns the near misses of directives in the BUILD file that is being configured. Each counts as an invalid directive of
// its kind, so that nothing is generated as if it were absent.
func mistakesOf(c *config.Config) []typo.Mistake {
	mistakes, _ := c.Exts[mistakesExtension].([]typo.Mistake)
	return mistakes
}

// keyOf returns the Gazelle key for a name after `tf:`, or "".
func (p *prefixConfigurer) keyOf(name string) string {
	if slices.Contains(typo.Shared, name) {
		return name
	}
	if key := "tf_" + strings.TrimPrefix(name, "tf_"); slices.Contains(p.own, key) {
		return key
	}
	return ""
}

func (p *prefixConfigurer) warnOfUnknown(file string, d writtenDirective) {
	known := xslices.Map(slices.Concat(p.own, typo.Shared), Spell)
	p.findings.Warn("%s: unknown directive %s:%s. The directives are: %s", file, d.prefix, d.Key, strings.Join(Sorted(known), ", "))
}

// writtenDirective is a directive of either form.
type writtenDirective struct {
	prefix string
	line   int
	rule.Directive
}

// directiveComments returns the directives of a file in their order.
func directiveComments(f *rule.File) (all []writtenDirective) {
	for _, comment := range typo.TopLevelComments(f.File) {
		if groups := DirectiveComment.FindStringSubmatch(comment.Token); groups != nil {
			value := strings.TrimSpace(groups[3]) // \s does not match a no-break space
			all = append(all, writtenDirective{groups[1], comment.Start.Line, rule.Directive{Key: groups[2], Value: value}})
		}
	}
	return all
}

// usesShortForm reports whether a file has a directive as `# tf:…`.
func usesShortForm(f *rule.File, key string) bool {
	return slices.ContainsFunc(directiveComments(f), func(d writtenDirective) bool { return d.prefix == "tf" && Spell(d.Key) == Spell(key) })
}

package buildgen

import (
	"flag"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/config"
	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bmatcuk/doublestar/v4"
)

// Gazelle's directives that can also be addressed to sync alone.
const (
	excludeDirective = "exclude"
	ignoreDirective  = "ignore"
)

var (
	sharedDirectives = []string{excludeDirective, ignoreDirective, "alias_kind", "map_kind", "resolve", "resolve_regexp"}
	directiveComment = regexp.MustCompile(`^#\s*(gazelle|tf):(\w+)\s*(.*?)\s*$`)
)

// spell returns a directive as the manual writes it, such as tf:root for the key tf_root.
func spell(key string) string { return "tf:" + strings.TrimPrefix(key, "tf_") }

// prefixConfigurer gives `# tf:root` the meaning of `# gazelle:tf_root`. The user's own Gazelle warns about the second form,
// and fails on it with -strict. It comes before the other configurers, and rewrites the directives of each file for them.
type prefixConfigurer struct {
	own      []string // keys of sync's directives
	findings *Findings

	excluded []string        // patterns of tf:exclude
	ignored  map[string]bool // packages with tf:ignore
}

func (*prefixConfigurer) RegisterFlags(*flag.FlagSet, string, *config.Config) {}

func (*prefixConfigurer) CheckFlags(*flag.FlagSet, *config.Config) error { return nil }

func (*prefixConfigurer) KnownDirectives() []string { return nil }

func (p *prefixConfigurer) Configure(_ *config.Config, rel string, f *rule.File) {
	if f == nil {
		return
	}
	file := path.Join(rel, filepath.Base(f.Path))
	var directives []rule.Directive
	for _, comment := range directiveComments(f) {
		if comment.prefix == "gazelle" {
			directives = append(directives, comment.Directive)
			continue
		}
		switch key := p.keyOf(comment.Key); key {
		case "":
			p.warnOfUnknown(file, comment.Key)
		case ignoreDirective:
			p.ignored[rel] = true
		case excludeDirective:
			if pattern := path.Join(globSyntax.ReplaceAllString(rel, `\$0`), comment.Value); doublestar.ValidatePattern(pattern) {
				p.excluded = append(p.excluded, pattern)
			} else {
				p.findings.problem("%s: %s: invalid pattern %q", file, spell(key), comment.Value)
			}
		default:
			directives = append(directives, rule.Directive{Key: key, Value: comment.Value})
		}
	}
	f.Directives = directives
}

// keyOf returns the Gazelle key for a name after `tf:`, or "".
func (p *prefixConfigurer) keyOf(name string) string {
	if slices.Contains(sharedDirectives, name) {
		return name
	}
	if key := "tf_" + strings.TrimPrefix(name, "tf_"); slices.Contains(p.own, key) {
		return key
	}
	return ""
}

func (p *prefixConfigurer) warnOfUnknown(file, name string) {
	var known []string
	for _, key := range slices.Concat(p.own, sharedDirectives) {
		known = append(known, spell(key))
	}
	p.findings.warn("%s: unknown directive tf:%s. The directives are: %s", file, name, strings.Join(sorted(known), ", "))
}

// writtenDirective is a directive of either form.
type writtenDirective struct {
	prefix string
	rule.Directive
}

// directiveComments returns the directives of a file in their order. Like Gazelle, it reads only top-level comments.
func directiveComments(f *rule.File) (all []writtenDirective) {
	for _, statement := range f.File.Stmt {
		for _, comment := range slices.Concat(statement.Comment().Before, statement.Comment().After) {
			if groups := directiveComment.FindStringSubmatch(comment.Token); groups != nil {
				all = append(all, writtenDirective{groups[1], rule.Directive{Key: groups[2], Value: groups[3]}})
			}
		}
	}
	return all
}

// usesShortForm reports whether a file has a directive as `# tf:…`.
func usesShortForm(f *rule.File, key string) bool {
	return slices.ContainsFunc(directiveComments(f), func(d writtenDirective) bool { return d.prefix == "tf" && spell(d.Key) == spell(key) })
}

package pinedit

import (
	"cmp"
	"errors"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// The reasons why a requirement has no literal to edit.
var (
	errComputed  = errors.New("its value is computed, generated or overridden")
	errJSON      = errors.New("it is in a JSON file")
	errRemote    = errors.New("it is inside a remote module or template")
	errNoRef     = errors.New("its source has no ref")
	errElsewhere = errors.New("its file is in a Git submodule, or outside the repository")
	errGenerated = errors.New("its file says that it is generated. Edit the generator's input")
)

// span is the bytes of a string literal, without its quotes.
type span struct {
	file       string // absolute, without symbolic links
	start, end int
}

func spanOf(p terragrunt.Part) span { return span{p.At.Filename, p.At.Start.Byte, p.At.End.Byte} }

// literal has the ref or the constraint of a requirement. In "…?ref=v${local.version}", it is the local, and its lead is "v".
type literal struct {
	span
	line          int
	before, after string // the rest of its text
	lead          string
	isInQuery     bool // it is the version in a tfr:// URL, which needs escaping
}

// literals finds literals. It reads each file once, so that all spans refer to the same text.
type literals struct {
	dir        string
	submodules []string
	parse      func(file string) *hcl.File
	comments   func(file string) comments
	origins    func(c *pin.Consumer) terragrunt.Origins
}

func newLiterals(dir string, units *terragrunt.Evaluator) literals {
	l := literals{dir: dir, submodules: git.Submodules(dir)}
	l.parse = once.Memoize(func(file string) *hcl.File {
		parsed, _ := hclfile.Parse(file, nil) // locking reports an invalid file
		return parsed
	})
	l.comments = once.Memoize(func(file string) comments { return commentsOf(file, l.parse(file).Bytes) })
	l.origins = once.Memoize(func(c *pin.Consumer) terragrunt.Origins {
		if units == nil || !c.IsUnit() {
			return terragrunt.Origins{}
		}
		return units.Origins(filepath.Join(dir, c.LockDir()))
	})
	return l
}

// of returns the literal of a requirement, or why it cannot be edited. The literal is then zero, unless its file is generated.
func (l literals) of(r requirement) (literal, error) {
	switch {
	case r.isRemote:
		return literal{}, errRemote
	case r.Constraint == "":
		return literal{}, errNoRef
	case strings.HasSuffix(r.file, ".json"):
		return literal{}, errJSON
	}
	for _, parts := range l.stringsOf(r) {
		if found, ok := l.within(parts, r); ok {
			isInSubmodule := slices.ContainsFunc(l.submodules, func(dir string) bool { return fsutil.IsWithin(dir, found.file) })
			if isInSubmodule || !fsutil.IsWithin(l.dir, found.file) {
				return literal{}, errElsewhere
			}
			if l.comments(found.file).isGenerated {
				return found, errGenerated
			}
			return found, nil
		}
	}
	if len(r.consumer.TemplateCalls()) > 0 {
		return literal{}, errRemote
	}
	return literal{}, errComputed
}

// labelOf returns the label that follows a literal on its line, if there is one. The literal may be zero.
func (l literals) labelOf(found literal) label {
	if found.file == "" || l.comments(found.file).labels[found.line].start < found.end {
		return label{}
	}
	return l.comments(found.file).labels[found.line]
}

// stringsOf returns the strings that may have a requirement.
func (l literals) stringsOf(r requirement) (all [][]terragrunt.Part) {
	switch origins := l.origins(r.consumer); {
	case r.call.IsTemplate(): // they are in the order of the calls
		i := slices.IndexFunc(r.consumer.TemplateCalls(), func(call config.RemoteCall) bool { return call.Source == r.call.Source })
		return origins.Templates[min(i, len(origins.Templates)):min(i+1, len(origins.Templates))]
	case r.Kind == pin.Module && r.call.IsUnitSource():
		return [][]terragrunt.Part{origins.Source, origins.Version}
	}
	file := l.parse(fsutil.RealPath(filepath.Join(l.dir, r.file)))
	if file == nil {
		return nil
	}
	hclfile.VisitBody(file.Body, func(node hclsyntax.Node) {
		if value := r.valueIn(node); value != nil && value.IsStringLiteral() {
			text, _ := hclfile.Literal(value)
			all = append(all, []terragrunt.Part{{Text: text, At: value.Parts[0].Range()}})
		}
	})
	return all
}

// valueIn returns the string that a syntax node has for a requirement, or nil.
func (r requirement) valueIn(node hclsyntax.Node) (value *hclsyntax.TemplateExpr) {
	if r.Kind == pin.Provider {
		if node.Range().Start.Line == r.line {
			value, _ = node.(*hclsyntax.TemplateExpr)
		}
		return value
	}
	block, ok := node.(*hclsyntax.Block)
	if !ok || block.Type != "module" || r.line < block.Range().Start.Line || r.line > block.Range().End.Line {
		return nil
	}
	name := "version"
	if r.git.IsGit() {
		name = "source"
	}
	if argument := block.Body.Attributes[name]; argument != nil {
		value, _ = argument.Expr.(*hclsyntax.TemplateExpr)
	}
	return value
}

// within returns the literal with which a requirement ends, if a string has that requirement.
func (l literals) within(parts []terragrunt.Part, r requirement) (_ literal, ok bool) {
	text := strings.Join(xslices.Map(parts, func(p terragrunt.Part) string { return p.Text }), "")
	pattern := wholeText
	if r.git.IsGit() {
		pattern = refArgument
	} else if strings.HasPrefix(text, "tfr:") {
		pattern = versionArgument
	}
	match := pattern.FindStringSubmatchIndex(text)
	if match == nil {
		return literal{}, false
	}
	from, to, start := match[2], match[3], 0
	value := text[from:to]
	if pattern == versionArgument {
		value, _ = url.QueryUnescape(value) // an invalid one equals no constraint
	}
	if !slices.Equal(strings.Fields(value), strings.Fields(r.Constraint)) {
		return literal{}, false
	}
	for _, part := range parts {
		if end := start + len(part.Text); end >= to {
			found := literal{
				span: spanOf(part), line: part.At.Start.Line, isInQuery: pattern == versionArgument,
				before: text[start:max(start, from)], after: text[to:end], lead: text[from:max(start, from)],
			}
			return found, l.isQuoted(found.span, part.Text)
		}
		start += len(part.Text)
	}
	return literal{}, false
}

// isQuoted reports whether a span has a text, in the syntax of a quoted string. A heredoc and a number do not.
func (l literals) isQuoted(s span, text string) bool {
	file := cmp.Or(l.parse(s.file), &hcl.File{})
	if s.start < 1 || s.end >= len(file.Bytes) || !strings.ContainsRune(`"}`, rune(file.Bytes[s.start-1])) {
		return false
	}
	expr, diags := hclsyntax.ParseExpression([]byte(`"`+string(file.Bytes[s.start:s.end])+`"`), "", hcl.InitialPos)
	return !diags.HasErrors() && hclfile.Constant(expr).RawEquals(cty.StringVal(text))
}

// with returns the bytes of the literal for another ref or constraint. ok is false if the lead would have to change.
func (l literal) with(value string) (written string, ok bool) {
	if l.isInQuery {
		value = inQuery.Replace(value)
	}
	value, ok = strings.CutPrefix(value, l.lead)
	quoted := hclwrite.TokensForValue(cty.StringVal(l.before + value + l.after)).Bytes()
	return string(quoted[1 : len(quoted)-1]), ok
}

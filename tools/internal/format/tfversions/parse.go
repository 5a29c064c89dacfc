package tfversions

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// ErrInvalid and ErrConflict are the errors of Parse.
var (
	ErrInvalid  = errors.New("invalid versions file")
	ErrConflict = errors.New("merge conflict")
)

var validID = lazyregexp.New(`^[0-9a-f]{8}$`)

// Parse reads the text of a file. name is only for errors.
func Parse(name string, text []byte, tool provider.Tool) (File, error) {
	if conflict := git.FindConflict(text); conflict != nil {
		return nil, fmt.Errorf("%s:%d: %w; run `%s` to resolve it", name, conflict.Line, ErrConflict, hub.LockCommand())
	}
	p := parser{name: name, tool: tool}
	for _, check := range []func([]byte) error{textfile.CheckEncoding, textfile.CheckHCL} {
		if err := check(text); err != nil {
			return nil, fmt.Errorf("%s: %w: %w", name, ErrInvalid, err)
		}
	}
	parsed, diagnostics := hclsyntax.ParseConfig(text, name, hcl.InitialPos)
	if diagnostics.HasErrors() {
		p.fail(*diagnostics[0].Subject, "%s", diagnostics[0].Summary)
		return nil, p.err
	}
	f := p.file(parsed.Body.(*hclsyntax.Body))
	if p.err != nil {
		return nil, p.err
	}
	return f, nil
}

// parser keeps the first error.
type parser struct {
	name string
	tool provider.Tool
	err  error
}

func (p *parser) fail(at hcl.Range, format string, args ...any) {
	if p.err == nil {
		p.err = fmt.Errorf("%s:%d: %w: %s. Correct the line, or restore the file from Git",
			p.name, at.Start.Line, ErrInvalid, printable.Short(fmt.Sprintf(format, args...), 300))
	}
}

func (p *parser) file(body *hclsyntax.Body) File {
	f, own := File{}, &hclsyntax.Body{Attributes: body.Attributes, SrcRange: body.SrcRange}
	for _, block := range body.Blocks {
		role := roleOf(block.Type)
		if role == InOwnFile {
			own.Blocks = append(own.Blocks, block)
			continue
		}
		dir := p.label(block)
		if dir == "." || dir != path.Clean(dir) || path.IsAbs(dir) {
			p.fail(block.TypeRange, "expected the relative path of another directory, and found %q", dir)
		}
		if f[dir] != nil {
			p.fail(block.TypeRange, "%q is repeated", dir)
		}
		f[dir] = p.record(block.Body)
		f[dir].Role = role
	}
	if len(f) == 0 || len(own.Attributes)+len(own.Blocks) > 0 { // an emptied file must not pass for a directory that was never locked
		f["."] = p.record(own)
	}
	return f
}

func roleOf(blockType string) Role {
	for role, name := range sectionTypes {
		if name == blockType {
			return role
		}
	}
	return InOwnFile
}

func (p *parser) record(body *hclsyntax.Body) *Record {
	p.allowOnly(body, "id", "source_locked")
	r := &Record{ID: p.text(body, "id"), IsUnlocked: p.value(body, "source_locked", cty.Bool).RawEquals(cty.False)}
	if !validID.MatchString(r.ID) {
		p.fail(rangeOf(body, "id"), "expected an id of eight hexadecimal digits")
	}
	// Two branches may each add the section of one target, at different places. Git merges that without a conflict.
	var own, ofUnit hclsyntax.Blocks
	ofTargets := map[string]hclsyntax.Blocks{}
	for _, block := range body.Blocks {
		switch {
		case block.Type == "unit" && len(block.Labels) == 0:
			p.allowOnly(block.Body)
			ofUnit = append(ofUnit, block.Body.Blocks...)
		case block.Type == "target":
			p.allowOnly(block.Body)
			name := p.label(block)
			ofTargets[name] = append(ofTargets[name], block.Body.Blocks...)
		default:
			own = append(own, block)
		}
	}
	r.Blocks, r.Unit = p.blocks(own), p.blocks(ofUnit)
	for _, name := range slices.Sorted(maps.Keys(ofTargets)) {
		if r.Targets == nil {
			r.Targets = map[string]Blocks{}
		}
		r.Targets[name] = p.blocks(ofTargets[name])
	}
	return r
}

func (p *parser) blocks(blocks hclsyntax.Blocks) (all Blocks) {
	isSeen := map[[2]string]bool{}
	for _, block := range blocks {
		b := p.block(block)
		key := [2]string{b.Source}
		if b.Kind == fact.OfModule && fact.IsRegistryModule(b.Source) {
			key[1] = b.Version
		}
		if isSeen[key] {
			p.fail(block.TypeRange, "%s %q is repeated", block.Type, p.label(block))
		}
		isSeen[key] = true
		if b.IsCurrent() || fact.IsRegistryModule(b.Source) { // up to generation 21, the commit of a Git ref stayed after its last call
			all = append(all, b)
		}
	}
	return all.Normal()
}

func (p *parser) block(block *hclsyntax.Block) Block {
	if block.Type != "provider" && block.Type != "module" {
		p.fail(block.TypeRange, "the block %q is unknown", block.Type)
	}
	body, b := block.Body, Block{Kind: fact.OfModule, Source: p.label(block)}
	if len(body.Blocks) > 0 {
		p.fail(body.Blocks[0].TypeRange, "the block %q is unknown", body.Blocks[0].Type)
	}
	switch {
	case block.Type == "provider":
		p.allowOnly(body, "version", marks[Kept], marks[Removed])
		a, err := provider.ParseAddress(b.Source, p.tool)
		if err != nil {
			p.fail(block.TypeRange, "expected the source of a provider")
		}
		b.Kind, b.Source, b.Version = fact.OfProvider, a.String(), p.version(body)
	case fact.IsRegistryModule(b.Source):
		p.allowOnly(body, "version", "calls", marks[Removed])
		if strings.Count(b.Source, "/") == 2 {
			b.Source = p.tool.DefaultHost() + "/" + b.Source
		}
		b.Version, b.Calls = p.version(body), p.texts(body, "calls")
	default:
		p.allowOnly(body, "ref", "commit", "calls", "local_calls", marks[Removed])
		b.Source, b.Version, b.Calls = joinRef(b.Source, p.text(body, "ref")), p.text(body, "commit"), p.texts(body, "calls")
		b.LocalCalls = p.texts(body, "local_calls")
		if body.Attributes["commit"] != nil && !fact.IsFullCommit(b.Version) {
			p.fail(rangeOf(body, "commit"), "expected a full commit ID")
		}
	}
	for state, mark := range marks {
		if p.value(body, mark, cty.Bool).RawEquals(cty.True) {
			b.State = state
		}
	}
	return b
}

// version accepts only the spelling that locking writes. Versions are compared as text, so "v1.0.0" or "1.0" would name no release.
func (p *parser) version(body *hclsyntax.Body) string {
	text := p.text(body, "version")
	switch v, err := provider.ParseVersion(strings.TrimPrefix(text, "v")); {
	case err != nil, text == "":
		p.fail(rangeOf(body, "version"), "expected an exact version, and found %q", text)
	case v.String() != text:
		p.fail(rangeOf(body, "version"), "expected %q, and found %q", v.String(), text)
	}
	return text
}

func (p *parser) label(block *hclsyntax.Block) string {
	if len(block.Labels) != 1 {
		p.fail(block.TypeRange, "the block %q needs one label", block.Type)
		return ""
	}
	return block.Labels[0]
}

func (p *parser) allowOnly(body *hclsyntax.Body, names ...string) {
	for _, name := range slices.Sorted(maps.Keys(body.Attributes)) {
		if !slices.Contains(names, name) {
			p.fail(rangeOf(body, name), "the attribute %q is unknown", name)
		}
	}
}

// value returns a literal of a type. It is null if the attribute is missing or invalid.
func (p *parser) value(body *hclsyntax.Body, name string, wanted cty.Type) cty.Value {
	if attribute := body.Attributes[name]; attribute != nil {
		return p.literal(attribute.Expr, wanted)
	}
	return cty.NullVal(wanted)
}

func (p *parser) literal(expr hclsyntax.Expression, wanted cty.Type) cty.Value {
	template, isTemplate := expr.(*hclsyntax.TemplateExpr)
	_, isLiteral := expr.(*hclsyntax.LiteralValueExpr)
	if isTemplate {
		isLiteral = !slices.ContainsFunc(template.Parts, func(part hclsyntax.Expression) bool {
			_, isText := part.(*hclsyntax.LiteralValueExpr)
			return !isText
		})
	}
	if isLiteral { // any other expression could take long to evaluate
		if value, _ := expr.Value(nil); value.Type() == wanted {
			return value
		}
	}
	p.fail(expr.Range(), "expected a %s", wanted.FriendlyName())
	return cty.NullVal(wanted)
}

func (p *parser) text(body *hclsyntax.Body, name string) string {
	return asText(p.value(body, name, cty.String))
}

func (p *parser) texts(body *hclsyntax.Body, name string) (texts []string) {
	if body.Attributes[name] == nil {
		return nil
	}
	list, isList := body.Attributes[name].Expr.(*hclsyntax.TupleConsExpr)
	if !isList {
		p.fail(rangeOf(body, name), "expected a list of strings")
		return nil
	}
	for _, element := range list.Exprs {
		texts = append(texts, asText(p.literal(element, cty.String)))
	}
	return texts
}

func asText(value cty.Value) string {
	if value.IsNull() {
		return ""
	}
	return value.AsString()
}

// rangeOf returns the place of an attribute, or that of the body which lacks it.
func rangeOf(body *hclsyntax.Body, name string) hcl.Range {
	if attribute := body.Attributes[name]; attribute != nil {
		return attribute.NameRange
	}
	return body.SrcRange
}

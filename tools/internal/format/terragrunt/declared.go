package terragrunt

import (
	"path/filepath"
	"slices"

	"github.com/hashicorp/hcl/v2/ext/typeexpr"
	"github.com/zclconf/go-cty/cty/convert"

	"rules_tf_mirror/tools/internal/format/filekind"
)

// A unit or a stack may declare its values, with types and defaults, in a values block. Validations and undeclared values are left to
// Terragrunt, because they can only make it fail.

// declarations returns the value blocks that apply to a file: its own, or else those of the unit or the stack in its directory.
func (s *scope) declarations() (declared []block, isDeclared bool) {
	invalid := s.invalid
	defer func() { s.invalid = invalid }() // a neighbor that cannot be read declares nothing
	dir := filepath.Dir(s.file)
	for _, file := range []string{s.file, s.unitFile(dir), filepath.Join(dir, filekind.StackFile)} {
		blocks, _ := s.parse(file)
		if i := slices.IndexFunc(blocks, func(b block) bool { return b.parent == "" && b.kind == "values" }); i >= 0 {
			return blocks[i].nested, true
		}
	}
	return nil, false
}

func isRequired(declaration block) bool { return declaration.attributes["default"] == nil }

// resolveValues returns an object with a member for each declaration.
func (s *scope) resolveValues(declared []block, supplied result) result {
	if kind := supplied.value.Type(); !supplied.value.IsKnown() || !kind.IsObjectType() && !kind.IsMapType() {
		return supplied
	}
	all, given := map[string]result{}, members(supplied.value)
	for _, b := range declared {
		value, isSet := given[b.label]
		r := result{value, supplied.causes}
		if !isSet || value.IsNull() && s.fieldsOf(b)["nullable"].text().Text != "true" {
			r = s.defaultOf(b)
		}
		all[b.label] = withDeclaredType(r, b).exposedAs(b.label)
	}
	return object(all)
}

func (s *scope) defaultOf(declaration block) result {
	if isRequired(declaration) {
		return unknown(mistake("the missing value " + declaration.label).redactedAs("a missing value"))
	}
	value, diags := s.budget.Evaluate(declaration.attributes["default"].Expr, nil)
	if diags.HasErrors() {
		return unknown(describe(diags[0]))
	}
	return result{value: value}
}

// withDeclaredType converts a value, and adds the defaults of the type's optional attributes.
func withDeclaredType(r result, declaration block) result {
	attribute := declaration.attributes["type"]
	if attribute == nil {
		return r
	}
	kind, defaults, diags := typeexpr.TypeConstraintWithDefaults(attribute.Expr)
	if diags.HasErrors() {
		return unknown(describe(diags[0]))
	}
	if defaults != nil {
		r.value = defaults.Apply(r.value)
	}
	var err error
	if r.value, err = convert.Convert(r.value, kind); err != nil {
		return unknown(mistake("values." + declaration.label + ", which has the wrong type").redactedAs("a value of the wrong type"))
	}
	return r
}

package terragrunt

import (
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config/functions"
)

// result is a value, and why it is unknown or has unknown parts.
type result struct {
	value  cty.Value
	causes []cause
}

type cause struct {
	reason Reason
	member string // the name under which another file exposes the value, if one does
}

// maxCauses is enough for the unknown locals of a file. Only one cause is shown.
const maxCauses = 100

func unknown(reason Reason) result { return result{cty.DynamicVal, []cause{{reason: reason}}} }

func (r result) reason() Reason {
	if len(r.causes) == 0 {
		const tooLarge = "a value that is too large"
		return unsupported(tooLarge + " (the limit is " + functions.Limits + "), or that a function cannot compute").redactedAs(tooLarge)
	}
	return r.causes[0].reason
}

// causesAt returns those of a part of the value. So local.env.locals.version is not blamed on another local of env.hcl.
func (r result) causesAt(path hcl.Traversal) []cause {
	if part, diags := path.TraverseRel(r.value); diags.HasErrors() || part.IsWhollyKnown() {
		return nil
	}
	for _, step := range path {
		name := nameOf(step)
		if i := slices.IndexFunc(r.causes, func(c cause) bool { return c.member == name }); i >= 0 {
			return r.causes[i : i+1]
		}
	}
	return r.causes
}

// nameOf returns x for .x and for ["x"].
func nameOf(step hcl.Traverser) string {
	if index, ok := step.(hcl.TraverseIndex); ok && index.Key.Type() == cty.String {
		return index.Key.AsString()
	}
	attribute, _ := step.(hcl.TraverseAttr)
	return attribute.Name
}

func object(all map[string]result) (r result) {
	values := map[string]cty.Value{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		values[name] = all[name].value
		r.causes = append(r.causes, all[name].causes...)
	}
	r.value = cty.ObjectVal(values)
	return r
}

// exposedAs returns a result whose cause another file can find by name.
func (r result) exposedAs(name string) result {
	if len(r.causes) > 0 {
		r.causes = []cause{{reason: r.reason(), member: name}}
	}
	return r
}

package terragrunt

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
)

// instance has the variable each or count for one element of an expansion.
type instance map[string]result

var tooManyInstances = unsupported(fmt.Sprintf("expands to more than %d instances", maxStackBlocks)).unredacted()

// expand returns the fields of each instance of a unit, stack or dependency block, or else the end of a sentence about the block.
func (s *scope) expand(b block) (all []fields, reason Reason) {
	i := slices.IndexFunc(b.nested, func(n block) bool { return n.kind == "expansion" })
	if i < 0 {
		return []fields{s.fieldsOf(b)}, Reason{}
	}
	var instances []instance
	switch f := s.fieldsOf(b.nested[i]); {
	case len(f) == 1 && f["count"].expr != nil:
		instances, reason = countInstances(f["count"].text())
	case len(f) == 1 && f["for_each"].expr != nil:
		instances, reason = eachInstances(f["for_each"].evaluate())
	default:
		reason = mistake("needs either count or for_each in its expansion").unredacted()
	}
	for _, variables := range instances {
		inner := *s
		inner.instance = variables
		all = append(all, inner.fieldsOf(b))
	}
	return all, reason
}

func countInstances(count Value) (all []instance, reason Reason) {
	n, err := strconv.Atoi(count.Text)
	switch {
	case count.Unknown.IsSet():
		return nil, count.Unknown.After("depends on ")
	case err != nil, n < 0:
		return nil, mistake("needs a whole number, 0 or more, as its count").unredacted()
	case n > maxStackBlocks:
		return nil, tooManyInstances
	}
	for i := range int64(n) {
		all = append(all, instance{"count": object(map[string]result{"index": {value: cty.NumberIntVal(i)}})})
	}
	return all, Reason{}
}

func eachInstances(forEach result) (all []instance, reason Reason) {
	wrongType := mistake("needs a map or a set of strings as its for_each").unredacted()
	switch value, kind := forEach.value, forEach.value.Type(); {
	case !value.IsKnown(), kind.IsSetType() && !value.IsWhollyKnown():
		return nil, forEach.reason().After("depends on ")
	case value.IsNull(), !kind.IsSetType() && !kind.IsMapType() && !kind.IsObjectType():
		return nil, wrongType
	case value.LengthInt() > maxStackBlocks:
		return nil, tooManyInstances
	}
	for elements := forEach.value.ElementIterator(); elements.Next(); {
		key, value := elements.Element()
		key, err := convert.Convert(key, cty.String)
		if err != nil || key.IsNull() {
			return nil, wrongType
		}
		all = append(all, instance{"each": object(map[string]result{"key": {value: key}, "value": {value, forEach.causes}})})
	}
	return all, Reason{}
}

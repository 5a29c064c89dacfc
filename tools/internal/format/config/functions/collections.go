package functions

import (
	"errors"
	"slices"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"
)

// Evaluation shows no errors, so they need no detail.
var (
	errArgument = errors.New("invalid argument")
	errNotFound = errors.New("no such element")
)

var anyList = cty.List(cty.DynamicPseudoType)

func isOrdered(v cty.Value) bool  { return v.Type().IsListType() || v.Type().IsTupleType() }
func isSequence(v cty.Value) bool { return isOrdered(v) || v.Type().IsSetType() }
func isMapping(v cty.Value) bool  { return v.Type().IsMapType() || v.Type().IsObjectType() }

// quantifier makes alltrue or anytrue. One element with the decisive value is the result; null counts as false.
func quantifier(decisive cty.Value) function.Function {
	return define(cty.Bool, func(args []cty.Value) (cty.Value, error) {
		result := decisive.Not()
		for _, element := range args[0].AsValueSlice() {
			if !element.IsKnown() {
				result = cty.UnknownVal(cty.Bool)
			} else if element.RawEquals(cty.True) == decisive.True() {
				return decisive, nil
			}
		}
		return result, nil
	}, cty.List(cty.Bool))
}

var length = define(cty.Number, func(args []cty.Value) (cty.Value, error) {
	switch value := args[0]; {
	case value.Type() == cty.String:
		return stdlib.Strlen(value)
	case value.Type().IsObjectType():
		return cty.NumberIntVal(int64(len(value.Type().AttributeTypes()))), nil
	default:
		return stdlib.Length(value)
	}
}, cty.DynamicPseudoType)

// lookup differs from that of stdlib in its default, which is optional and may be null.
var lookup = function.New(&function.Spec{
	Params:   []function.Parameter{{Type: cty.DynamicPseudoType}, {Type: cty.String}},
	VarParam: &function.Parameter{Type: cty.DynamicPseudoType, AllowNull: true, AllowUnknown: true, AllowDynamicType: true},
	Type:     function.StaticReturnType(cty.DynamicPseudoType),
	Impl: func(args []cty.Value, _ cty.Type) (result cty.Value, err error) {
		mapping, key, defaults := args[0], args[1], args[2:]
		if !isMapping(mapping) || len(defaults) > 1 {
			return cty.NilVal, errArgument
		}
		result, err = cty.NilVal, errNotFound
		if len(defaults) == 1 {
			result, err = defaults[0], nil
			if mapping.Type().IsMapType() {
				if result, err = convert.Convert(result, mapping.Type().ElementType()); err != nil {
					return cty.NilVal, err
				}
			}
		}
		if element, ok := mapping.AsValueMap()[key.AsString()]; ok {
			return element, nil
		}
		return result, err
	},
})

var index = define(cty.Number, func(args []cty.Value) (cty.Value, error) {
	if !isOrdered(args[0]) {
		return cty.NilVal, errArgument
	}
	for i, element := range args[0].Elements() {
		if equal := element.Equals(args[1]); !equal.IsKnown() {
			return cty.UnknownVal(cty.Number), nil
		} else if equal.True() {
			return i, nil
		}
	}
	return cty.NilVal, errNotFound
}, cty.DynamicPseudoType, cty.DynamicPseudoType)

var one = define(cty.DynamicPseudoType, func(args []cty.Value) (cty.Value, error) {
	switch sequence := args[0]; {
	case !isSequence(sequence):
		return cty.NilVal, errArgument
	case !sequence.Length().IsKnown(): // unknown elements of a set may be equal
		return cty.DynamicVal, nil
	case sequence.LengthInt() > 1:
		return cty.NilVal, errArgument
	case sequence.LengthInt() == 1:
		return sequence.AsValueSlice()[0], nil
	case sequence.Type().IsTupleType():
		return cty.NullVal(cty.DynamicPseudoType), nil
	default:
		return cty.NullVal(sequence.Type().ElementType()), nil
	}
}, cty.DynamicPseudoType)

var sum = define(cty.Number, func(args []cty.Value) (cty.Value, error) {
	if !isSequence(args[0]) || args[0].LengthInt() == 0 {
		return cty.NilVal, errArgument
	}
	if !args[0].IsWhollyKnown() {
		return cty.UnknownVal(cty.Number), nil
	}
	total := cty.Zero
	for _, element := range args[0].AsValueSlice() {
		number, err := convert.Convert(element, cty.Number)
		if err != nil || number.IsNull() {
			return cty.NilVal, errArgument
		}
		total = total.Add(number)
	}
	return total, nil
}, cty.DynamicPseudoType)

var matchKeys = define(anyList, func(args []cty.Value) (cty.Value, error) {
	if !cty.TupleVal(args).IsWhollyKnown() {
		return cty.UnknownVal(anyList), nil
	}
	values := args[0]
	keyType, conversions := convert.UnifyUnsafe([]cty.Type{args[1].Type(), args[2].Type()})
	if conversions == nil || values.LengthInt() != args[1].LengthInt() {
		return cty.NilVal, errArgument
	}
	keys, keysErr := convert.Convert(args[1], keyType)
	wanted, wantedErr := convert.Convert(args[2], keyType)
	if err := errors.Join(keysErr, wantedErr); err != nil {
		return cty.NilVal, err
	}
	var matches []cty.Value
	for i, key := range keys.Elements() {
		if slices.ContainsFunc(wanted.AsValueSlice(), key.RawEquals) {
			matches = append(matches, values.Index(i))
		}
	}
	if len(matches) == 0 {
		return cty.ListValEmpty(values.Type().ElementType()), nil
	}
	return cty.ListVal(matches), nil
}, anyList, anyList, anyList)

var stringLists = cty.Map(cty.List(cty.String))

var transpose = define(stringLists, func(args []cty.Value) (cty.Value, error) {
	if !args[0].IsWhollyKnown() {
		return cty.UnknownVal(stringLists), nil
	}
	keysOf := map[string][]cty.Value{}
	for key, list := range args[0].Elements() {
		if list.IsNull() || slices.ContainsFunc(list.AsValueSlice(), cty.Value.IsNull) {
			return cty.NilVal, errArgument
		}
		for _, element := range list.AsValueSlice() {
			keysOf[element.AsString()] = append(keysOf[element.AsString()], key)
		}
	}
	if len(keysOf) == 0 {
		return cty.MapValEmpty(stringLists.ElementType()), nil
	}
	lists := map[string]cty.Value{}
	for element, keys := range keysOf {
		lists[element] = cty.ListVal(keys)
	}
	return cty.MapVal(lists), nil
}, stringLists)

package evaluation

import (
	"slices"

	"go.starlark.net/starlark"
)

// tagsByClass returns a module's member `tags`: a struct with a list of tags for each class. classes is the tag_classes argument of
// module_extension. It fails for a tag of an unknown class, or with invalid attributes.
func tagsByClass(classes starlark.Value, tags []tag) (starlark.Value, error) {
	definitions, lists := entriesOf(classes), map[string][]starlark.Value{}
	for _, t := range tags {
		if !definitions.Has(t.class) {
			return nil, unsupported("the tag %s is unknown", t.class)
		}
		typed, err := t.withTypes(entriesOf(membersOf(definitions[t.class])["attrs"]))
		if err != nil {
			return nil, err
		}
		lists[t.class] = append(lists[t.class], typed)
	}
	byClass := starlark.StringDict{}
	for class := range definitions {
		byClass[class] = starlark.NewList(lists[class])
	}
	return newStruct(byClass), nil
}

// withTypes returns the tag as the extension sees it: a struct with every attribute that attrs defines, converted to its type, or zero if
// it is unset. It fails for an unknown attribute, an invalid value, and an unset attribute that is mandatory or has a default.
func (t tag) withTypes(attrs starlark.StringDict) (_ starlark.Value, err error) {
	for name := range t.attrs {
		if !attrs.Has(name) {
			return nil, unsupported("the attribute %s is unknown", name)
		}
	}
	members := starlark.StringDict{}
	for name, attr := range attrs {
		definition, given := membersOf(attr), t.attrs[name]
		if given == starlark.None {
			given = nil
		}
		if members[name], err = convert(textOf(definition["kind"]), given); err != nil {
			return nil, err
		}
		allowed, _ := textsOf(definition["values"])
		switch {
		case given == nil && (definition["mandatory"] == starlark.True || definition.Has("default")):
			return nil, unsupported("%s has no value", name)
		case len(allowed) > 0 && !slices.Contains(allowed, textOf(members[name])):
			return nil, unsupported("%s has an invalid value", name)
		}
	}
	return newStruct(members), nil
}

// zeros are the values of unset attributes, by their kinds.
var zeros = map[string]func() starlark.Value{
	"bool":             func() starlark.Value { return starlark.False },
	"int":              func() starlark.Value { return starlark.MakeInt(0) },
	"label":            func() starlark.Value { return starlark.None },
	"label_list":       func() starlark.Value { return starlark.NewList(nil) },
	"string":           func() starlark.Value { return starlark.String("") },
	"string_dict":      func() starlark.Value { return new(starlark.Dict) },
	"string_list":      func() starlark.Value { return starlark.NewList(nil) },
	"string_list_dict": func() starlark.Value { return new(starlark.Dict) },
}

// convert returns given as the value of an attribute of a kind such as "label" or "string_list", and fails if its type does not fit. If
// given is nil, the attribute is unset, and gets the kind's zero value.
func convert(kind string, given starlark.Value) (starlark.Value, error) {
	if given == nil {
		return zeros[kind](), nil
	}
	switch dict, isDict := given.(*starlark.Dict); {
	case kind == given.Type(): // bool, int and string
		return given, nil
	case kind == "label" && given.Type() == "string":
		return parseLabel(textOf(given))
	case kind == "label_list":
		return convertList("label", given)
	case kind == "string_list":
		return convertList("string", given)
	case kind == "string_dict" && isDict:
		return convertDict("string", dict)
	case kind == "string_list_dict" && isDict:
		return convertDict("string_list", dict)
	}
	return nil, unsupported("an attribute of the type %s has a %s", kind, given.Type())
}

// convertList converts a list or tuple of strings to a list whose elements have the given kind, "string" or "label".
func convertList(kind string, given starlark.Value) (starlark.Value, error) {
	texts, err := textsOf(given)
	elements := make([]starlark.Value, len(texts))
	for i := 0; i < len(texts) && err == nil; i++ {
		elements[i], err = convert(kind, starlark.String(texts[i]))
	}
	return starlark.NewList(elements), err
}

// convertDict returns a copy of a dict with each value converted to kind. Its keys must be strings.
func convertDict(kind string, given *starlark.Dict) (starlark.Value, error) {
	converted := new(starlark.Dict)
	for _, item := range given.Items() {
		value, err := convert(kind, item[1])
		if err != nil || item[0].Type() != "string" {
			return nil, unsupported("expected a dict of %s", kind)
		}
		_ = converted.SetKey(item[0], value) // a string is hashable
	}
	return converted, nil
}

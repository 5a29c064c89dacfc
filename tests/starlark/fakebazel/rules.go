package fakebazel

import (
	"fmt"

	"go.starlark.net/starlark"
)

// Attribute is the value of attr.string(…) and the like: its kind.
type Attribute string

// zeros are the values of attributes that are not set, and say by their type what an attribute accepts.
var zeros = map[string]any{
	"bool":                    false,
	"int":                     0,
	"label":                   nil,
	"label_list":              []any{},
	"label_keyed_string_dict": map[string]any{},
	"output":                  nil,
	"string":                  "",
	"string_dict":             map[string]any{},
	"string_list":             []any{},
	"string_list_dict":        map[string]any{},
}

func (a Attribute) check(name string, v starlark.Value) error {
	wanted := ToStarlark(zeros[string(a)]).Type()
	if a == "label" {
		wanted = "Label"
	}
	if v.Type() != wanted {
		return fmt.Errorf("attribute %q wants %s, got %s", name, wanted, v.Type())
	}
	return nil
}

// values returns a value for each attribute, from those that were given.
func values(attrs starlark.Value, given map[string]any) (Struct, error) {
	all := Struct{}
	attributes, _ := ToGo(attrs).(map[string]any)
	for name, attribute := range attributes {
		all[name] = zeros[string(attribute.(Attribute))]
	}
	for name, value := range given {
		attribute, ok := attributes[name].(Attribute)
		if !ok {
			return nil, fmt.Errorf("no attribute %q", name)
		}
		if err := attribute.check(name, ToStarlark(value)); err != nil {
			return nil, err
		}
		all[name] = value
	}
	return all, nil
}

func (a Attribute) String() string        { return "<attr." + string(a) + ">" }
func (a Attribute) Type() string          { return "Attribute" }
func (a Attribute) Freeze()               {}
func (a Attribute) Truth() starlark.Bool  { return true }
func (a Attribute) Hash() (uint32, error) { return 0, fmt.Errorf("unhashable: Attribute") }

// Repository is one call of a repository rule.
type Repository struct {
	Name           string
	Attrs          Struct // as given, without the name
	Implementation starlark.Value

	all Struct // with the attributes that were not given
}

func (i *Interpreter) newRepositoryRule(rule Args) (any, error) {
	return starlark.NewBuiltin(
		"repository_rule",
		func(_ *starlark.Thread, _ *starlark.Builtin, _ starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
			given := named(kwargs)
			declared := Repository{Name: given["name"].(string), Attrs: given, Implementation: rule["implementation"]}
			delete(given, "name")
			var err error
			declared.all, err = values(rule["attrs"], given)
			for _, other := range i.Declared {
				if other.Name == declared.Name {
					err = fmt.Errorf("a repository named %q was declared before", declared.Name)
				}
			}
			i.Declared = append(i.Declared, declared)
			return starlark.None, err
		},
	), nil
}

func named(kwargs []starlark.Tuple) Struct {
	all := Struct{}
	for _, pair := range kwargs {
		all[string(pair[0].(starlark.String))] = ToGo(pair[1])
	}
	return all
}

// Definition is what tag_class, module_extension, rule and provider return: their arguments.
type Definition struct {
	Kind string
	Args map[string]starlark.Value
}

func newDefinition(
	_ *starlark.Thread,
	b *starlark.Builtin,
	_ starlark.Tuple,
	kwargs []starlark.Tuple,
) (starlark.Value, error) {
	d := &Definition{Kind: b.Name(), Args: map[string]starlark.Value{}}
	for _, pair := range kwargs {
		d.Args[string(pair[0].(starlark.String))] = pair[1]
	}
	return d, nil
}

func (d *Definition) String() string        { return "<" + d.Kind + ">" }
func (d *Definition) Type() string          { return d.Kind }
func (d *Definition) Freeze()               {}
func (d *Definition) Truth() starlark.Bool  { return true }
func (d *Definition) Hash() (uint32, error) { return 0, fmt.Errorf("unhashable: %s", d.Kind) }

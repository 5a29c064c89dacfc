package cliconfig

import (
	"github.com/hashicorp/hcl/hcl/ast"

	"rules_tf_mirror/tools/internal/format/fact"
)

// Installation is a provider_installation block. With it nothing is implied, and without methods no provider has a
// source.
type Installation struct {
	Methods      []Method // in order
	Position     string   // file and line
	DevOverrides []string // provider sources, as written
}

// jsonForm is what to write in JSON. HCL 1 flattens plain objects until nothing is left of the methods.
const jsonForm = `write each method as an array of objects: {"provider_installation": {"direct": [{}]}}`

// readInstallation reads a provider_installation block. The first one counts.
func (c *Config) readInstallation(item *ast.ObjectItem, path string, isJSON bool) {
	at := position(path, item.Pos().Line)
	body, isObject := item.Val.(*ast.ObjectType)
	switch {
	case isJSON && !isObject:
		c.failInstallation(at, "provider_installation must be an object; %s", jsonForm)
		return
	case !isJSON && (item.Assign.IsValid() || !isObject):
		c.failInstallation(at, "provider_installation is a block; write it without an equals sign")
		return
	}
	first := c.Installation == nil
	if first {
		c.Installation = &Installation{Position: at}
	}
	switch {
	case isJSON && len(item.Keys) > 1: // each method has become an item of its own
		c.failInstallation(at, "provider_installation has no usable method, and no source is left; %s", jsonForm)
		return
	case !first:
		c.failInstallation(at, "there is another provider_installation at %s; remove one", c.Installation.Position)
		return
	case len(item.Keys) > 1: // the tools report this and use the block
		c.failInstallation(at, "provider_installation must have no label; remove %q", keyText(item.Keys[1]))
	}
	for _, method := range body.List.Items {
		c.readMethod(method, position(path, method.Pos().Line), isJSON)
	}
}

// readMethod adds one method to the installation. One with a mistake is left out, as in the tools.
func (c *Config) readMethod(item *ast.ObjectItem, at string, isJSON bool) {
	name := keyText(item.Keys[0])
	body, isObject := item.Val.(*ast.ObjectType)
	switch {
	case isJSON && !isObject:
		c.failInstallation(at, "%s: %s", name, jsonForm)
		return
	case !isJSON && (item.Assign.IsValid() || !isObject):
		c.failInstallation(at, "%s: a method is a block; write it without an equals sign", name)
		return
	case name == "dev_overrides":
		text := at + ": dev_overrides is not used here: only released packages are recorded"
		c.Warnings = append(c.Warnings, Problem{text, true})
		for _, override := range body.List.Items {
			c.Installation.DevOverrides = append(c.Installation.DevOverrides, keyText(override.Keys[0]))
		}
		return
	case len(item.Keys) > 1: // the tools report this and use the method
		c.failInstallation(at, "%s: a method must have no label; remove %q", name, keyText(item.Keys[1]))
	}
	var settings struct {
		Path     string   `hcl:"path"`
		URL      string   `hcl:"url"`
		Template string   `hcl:"repository_template"`
		Include  []string `hcl:"include"`
		Exclude  []string `hcl:"exclude"`
	}
	if decode(&settings, body.List.Items...) != nil {
		c.failInstallation(at, "%s: a setting has a wrong type; include and exclude are lists of strings", name)
		return
	}
	m, err := NewMethod(fact.Source{
		Kind: name, Path: settings.Path, URL: settings.URL, RepositoryTemplate: settings.Template,
		Include: settings.Include, Exclude: settings.Exclude,
	}, c.tool)
	if err != nil {
		c.failInstallation(at, "%v", err)
		return
	}
	c.Installation.Methods = append(c.Installation.Methods, m)
}

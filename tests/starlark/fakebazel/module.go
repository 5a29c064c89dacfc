package fakebazel

import (
	"fmt"
	"path"

	"go.starlark.net/starlark"
)

// Module is a module that uses the extension.
type Module struct {
	Name string
	Root bool
	Dev  bool                        // all its tags are of a development dependency
	Tags map[string][]map[string]any // by tag class
}

// Host is what a context says of the machine.
type Host struct{ Name, Arch string }

// ModuleContext is module_ctx.
type ModuleContext struct {
	Context
	Metadata Struct                                     // the arguments of extension_metadata
	Serve    func(url string) (content string, ok bool) // plays the downloader; nil: nothing may be downloaded
}

// NewModuleContext returns a context for the evaluation of an extension, on a Bazel that has facts.
func NewModuleContext(extension *Definition, modules []Module, host Host) (*ModuleContext, error) {
	m := &ModuleContext{Context: newContext("/output_base/modextwd/extension")}
	m.addCommon(host, map[string]any{"HOME": "/home/x", "USERPROFILE": "C:/Users/x"})
	rootUses, nonDev := false, false
	var list []any
	for _, module := range modules {
		rootUses = rootUses || module.Root
		nonDev = nonDev || module.Root && !module.Dev
		tags := Struct{}
		if classes, ok := extension.Args["tag_classes"]; ok {
			for name, class := range ToGo(classes).(map[string]any) {
				all := []any{}
				for _, given := range module.Tags[name] {
					tag, err := values(class.(*Definition).Args["attrs"], given)
					if err != nil {
						return nil, fmt.Errorf("tag %s: %w", name, err)
					}
					all = append(all, tag)
				}
				tags[name] = all
			}
		}
		list = append(list, Struct{"name": module.Name, "is_root": module.Root, "tags": tags})
	}
	m.Members["modules"] = ToStarlark(list)
	m.Members["root_module_has_non_dev_dependency"] = starlark.Bool(nonDev)
	m.Members["facts"] = ToStarlark(map[string]any{"not": "to be read"})
	m.method("download", "url output sha256? allow_fail auth? block", func(a Args) (any, error) {
		if m.Serve == nil {
			return nil, fmt.Errorf("nothing may be downloaded here: %s", a.Text("url"))
		}
		return Struct{"wait": function("wait", "", func(Args) (any, error) {
			content, ok := m.Serve(a.Text("url"))
			if ok {
				m.Files[path.Join(m.Dir, a.Text("output"))] = content
			}
			return Struct{"success": ok}, nil
		})}, nil
	})
	m.method(
		"extension_metadata",
		"root_module_direct_deps? root_module_direct_dev_deps? reproducible? facts?",
		func(a Args) (any, error) {
			m.Metadata = Struct{}
			for name, value := range a {
				m.Metadata[name] = ToGo(value)
			}
			if _, ok := m.Members["facts"]; !ok && a["facts"] != nil {
				return nil, fmt.Errorf("extension_metadata: unexpected keyword argument facts")
			}
			// Bazel refuses to name repositories for a root module that does not use the extension in that way.
			direct, dev := a["root_module_direct_deps"], a["root_module_direct_dev_deps"]
			if direct != nil && (bool(direct.Truth()) && !nonDev || bool(dev.Truth()) && (!rootUses || nonDev)) {
				return nil, fmt.Errorf(
					"extension_metadata: the root module does not use the extension like that: %v, %v",
					direct,
					dev,
				)
			}
			return nil, nil
		},
	)
	return m, nil
}

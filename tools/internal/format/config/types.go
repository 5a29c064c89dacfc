package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
)

// types returns the types of the module's resources, data sources and imports.
func (m *module) types() (types []string) {
	for address := range m.blocks {
		switch kind, rest, _ := strings.Cut(address, " "); kind {
		case "resource", "data", "import":
			name, _, _ := strings.Cut(rest, ".")
			types = append(types, name)
		}
	}
	return types
}

// readMoved notes the type in the `to` of a moved block, unless that is a module.
func (m *module) readMoved(to hcl.Expression) {
	names := reference(to)
	for len(names) >= 2 && names[0] == "module" {
		names = names[2:]
	}
	if len(names) >= 2 {
		m.movedTo = append(m.movedTo, names[len(names)-2]) // "data" or "resource" may precede it
	}
}

var encryptionBlocks = schema("", "key_provider type name", "method type name")

func (s *scope) encryption() (all []StateAccess) {
	for _, body := range s.encryptionBodies() {
		content, _, _ := body.PartialContent(encryptionBlocks)
		for _, block := range content.Blocks {
			settings, _ := block.Body.JustAttributes() // nested blocks are the tool's business
			all = append(all, StateAccess{Type: block.Labels[0], Settings: slices.Sorted(maps.Keys(settings))})
		}
	}
	return all
}

// StateAccess is a means by which terraform reaches a state: a backend, a key provider or an encryption method.
type StateAccess struct {
	Type               string   // empty if it is not static
	Settings           []string // their names
	HasUnknownSettings bool
}

func (m *module) remoteStates(s *scope) (all []StateAccess) {
	for _, address := range slices.Sorted(maps.Keys(m.references)) {
		if block := m.references[address]; block.labels[0] == RemoteState {
			all = append(all, block.access(s))
		}
	}
	return all
}

func (b referenceBlock) access(s *scope) (access StateAccess) {
	if backend := b.arguments["backend"]; backend != nil {
		access.Type, _ = s.text(backend.Expr)
	}
	if config := b.arguments["config"]; config != nil {
		settings := s.evaluateMembers(config.Expr)
		access.HasUnknownSettings = !settings.Type().IsObjectType()
		if !access.HasUnknownSettings {
			access.Settings = slices.Sorted(maps.Keys(settings.Type().AttributeTypes()))
		}
	}
	return access
}

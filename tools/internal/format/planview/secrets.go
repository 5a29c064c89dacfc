package planview

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"
)

// Secrets has the sensitive values of a plan.
//
// terraform masks a value only where it is marked. The mark is lost when a provider copies the value into a computed attribute, as
// terraform_data does, and when terraform_remote_state reads it.
type Secrets struct {
	values map[string]bool // strings, their lines, and numbers
	keys   map[string]bool // of sensitive maps and objects
	echoes map[string]bool // the addresses of terraform_data whose output repeats a sensitive input
}

// NewSecrets returns an empty set.
func NewSecrets() *Secrets {
	return &Secrets{values: map[string]bool{}, keys: map[string]bool{}, echoes: map[string]bool{}}
}

// AddPlan adds everything that the JSON of a plan marks as sensitive.
func (s *Secrets) AddPlan(text []byte) error {
	var plan tfjson.Plan
	plan.UseJSONNumber(true)
	if err := plan.UnmarshalJSON(text); err != nil {
		return fmt.Errorf("invalid plan JSON: %w", err)
	}
	for _, resource := range append(plan.ResourceChanges, plan.ResourceDrift...) {
		if resource.Change == nil {
			continue
		}
		s.addChange(resource.Change)
		if resource.Type == "terraform_data" && marksInput(resource.Change) {
			s.echoes[resource.Address] = true
		}
	}
	for _, change := range plan.OutputChanges {
		s.addChange(change)
	}
	if plan.PriorState != nil && plan.PriorState.Values != nil { // it has the data sources
		s.addModule(plan.PriorState.Values.RootModule)
	}
	if plan.Config != nil && plan.Config.RootModule != nil {
		for name, variable := range plan.Config.RootModule.Variables {
			if given := plan.Variables[name]; given != nil && variable.Sensitive {
				s.add(given.Value)
			}
		}
	}
	return nil
}

// AddJSON adds a sensitive value.
func (s *Secrets) AddJSON(text []byte) { s.add(decode(text)) }

// decode returns nil for invalid JSON.
func decode(text []byte) (value any) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&value) != nil {
		return nil
	}
	return value
}

// addChange hides both sides if either is marked, as terraform does.
func (s *Secrets) addChange(change *tfjson.Change) {
	for _, marks := range []any{change.BeforeSensitive, change.AfterSensitive} {
		s.addMarked(change.Before, marks)
		s.addMarked(change.After, marks)
	}
}

func (s *Secrets) addModule(module *tfjson.StateModule) {
	if module == nil {
		return
	}
	for _, resource := range module.Resources {
		s.addMarked(resource.AttributeValues, decode(resource.SensitiveValues))
	}
	for _, child := range module.ChildModules {
		s.addModule(child)
	}
}

// addMarked walks a value along its marks, which have the same structure and true for what is sensitive.
func (s *Secrets) addMarked(value, marks any) {
	switch marks := marks.(type) {
	case bool:
		if marks {
			s.add(value)
		}
	case map[string]any:
		object, _ := value.(map[string]any)
		for key, mark := range marks {
			s.addMarked(object[key], mark)
		}
	case []any:
		list, _ := value.([]any)
		for i := range min(len(list), len(marks)) {
			s.addMarked(list[i], marks[i])
		}
	}
}

func (s *Secrets) add(value any) {
	switch value := value.(type) {
	case map[string]any:
		for key, element := range value {
			s.keys[key] = true
			s.add(element)
		}
	case []any:
		for _, element := range value {
			s.add(element)
		}
	case json.Number, float64:
		text, _ := json.Marshal(value) // it came from JSON
		s.values[string(text)] = true
	case string:
		s.addString(value)
	}
}

// addString adds the forms in which a plan shows a string: quoted, as a heredoc, and taken apart by jsonencode.
func (s *Secrets) addString(text string) {
	s.values[text] = true
	for line := range strings.Lines(text) {
		s.values[strings.TrimSpace(line)] = true
	}
	delete(s.values, "")
	if trimmed := strings.TrimSpace(text); strings.HasPrefix(trimmed, "{") || strings.HasPrefix(trimmed, "[") {
		s.AddJSON([]byte(trimmed))
	}
}

func marksInput(change *tfjson.Change) bool {
	before, _ := change.BeforeSensitive.(map[string]any)
	after, _ := change.AfterSensitive.(map[string]any)
	return hasMark([]any{before["input"], after["input"]})
}

func hasMark(marks any) bool {
	text, _ := json.Marshal(marks) // they came from JSON
	return bytes.Contains(stringLiteral.ReplaceAll(text, nil), []byte("true"))
}

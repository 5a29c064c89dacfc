package tfcli

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"rules_tf_mirror/tools/internal/format/provider"
)

// Settings are the settings of a backend, as decoded JSON values.
type Settings map[string]any

// SettingsOf converts the known values.
func SettingsOf(values map[string]cty.Value) Settings {
	s := Settings{}
	for name, value := range values {
		text, err := ctyjson.Marshal(value, value.Type())
		if err != nil || value.IsNull() {
			continue
		}
		var decoded any
		if json.Unmarshal(text, &decoded) == nil {
			s[name] = decoded
		}
	}
	return s
}

// Text returns a setting that is a string, or else the empty string.
func (s Settings) Text(name string) string {
	text, _ := s[name].(string)
	return text
}

// Object returns a setting that is an object or a nested block. Some records have a block as a list of one.
func (s Settings) Object(name string) Settings {
	value := s[name]
	if list, _ := value.([]any); len(list) == 1 {
		value = list[0]
	}
	object, _ := value.(map[string]any)
	return object
}

// With returns a copy with more settings, and without null values.
func (s Settings) With(more Settings) Settings {
	all := Settings{}
	maps.Copy(all, s)
	maps.Copy(all, more)
	maps.DeleteFunc(all, func(_ string, value any) bool { return value == nil })
	return all
}

// Includes reports whether s has all of some settings. It allows for the way that terraform records them: an object
// gains members, and a value gets its proper type.
func (s Settings) Includes(some Settings) bool {
	for name, wanted := range some {
		object, isObject := s[name].(map[string]any)
		members, hasMembers := wanted.(map[string]any)
		if isObject && hasMembers {
			if !Settings(object).Includes(members) {
				return false
			}
		} else if fmt.Sprint(s[name]) != fmt.Sprint(wanted) {
			return false
		}
	}
	return true
}

func (s Settings) encode() string {
	text, _ := json.Marshal(s) // decoded JSON always encodes
	return string(text)
}

// LiteralJSON encodes the settings. tofu evaluates their strings as templates, and terraform does not.
func (s Settings) LiteralJSON(tool provider.Tool) string {
	if tool == provider.OpenTofu {
		return strings.NewReplacer("${", "$${", "%{", "%%{").Replace(s.encode())
	}
	return s.encode()
}

// FormatVariables returns the text of a variable file.
func FormatVariables(values map[string]cty.Value) string {
	f := hclwrite.NewFile()
	setAttributes(f.Body(), values)
	return string(f.Bytes())
}

func setAttributes(body *hclwrite.Body, values map[string]cty.Value) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		body.SetAttributeValue(name, values[name])
	}
}

// Expression turns JSON into an HCL expression: it escapes templates, and replaces the escapes that HCL lacks. hclwrite
// would turn a key "for" into a keyword.
func Expression(value json.RawMessage) string {
	return strings.NewReplacer(`\\`, `\\`, `\b`, `\u0008`, `\f`, `\u000c`, `\/`, "/", "$", `\u0024`, "%", `\u0025`).Replace(string(value))
}

package environment

import (
	"maps"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/support/xslices"
)

// Attributes of a root that a directive sets.
const (
	BackendConfigAttribute = "backend_config"
	BackendFilesAttribute  = "backend_files"
	VarFilesAttribute      = "var_files"
	VariablesAttribute     = "tfvars"
	WorkspaceAttribute     = "workspace"
)

// Values are what a directive has given to a root, apart from files.
type Values struct {
	BackendConfig map[string]string `json:"backend_config,omitempty"`
	Workspace     string            `json:"workspace,omitempty"`
	Variables     map[string]string `json:"tfvars,omitempty"`
}

// IsZero reports whether there is no value.
func (v Values) IsZero() bool { return v.Workspace == "" && len(v.BackendConfig)+len(v.Variables) == 0 }

// Values returns the literal texts in those attributes of a rule that the mark names.
func (m Mark) Values(attribute func(name string) build.Expr) Values {
	generated := func(name string) build.Expr {
		if !slices.Contains(m.Attributes, name) {
			return nil
		}
		return attribute(name)
	}
	v := Values{BackendConfig: textsIn(generated(BackendConfigAttribute)), Variables: textsIn(generated(VariablesAttribute))}
	if workspace, ok := generated(WorkspaceAttribute).(*build.StringExpr); ok {
		v.Workspace = workspace.Value
	}
	return v
}

func textsIn(e build.Expr) map[string]string {
	dict, ok := e.(*build.DictExpr)
	if !ok {
		return nil
	}
	texts := map[string]string{}
	for _, entry := range dict.List {
		key, isKeyText := entry.Key.(*build.StringExpr)
		value, isValueText := entry.Value.(*build.StringExpr)
		if isKeyText && isValueText {
			texts[key.Value] = value.Value
		}
	}
	return texts
}

// Setting is one thing that a directive gives to an environment: its workspace, an entry of backend_config or tfvars, or a list of files.
type Setting struct {
	Attribute string
	Key       string   // of an entry
	Values    []string // one, except for files
}

// Settings returns the values one by one.
func (v Values) Settings() (all []Setting) {
	if v.Workspace != "" {
		all = append(all, Setting{Attribute: WorkspaceAttribute, Values: []string{v.Workspace}})
	}
	for _, key := range slices.Sorted(maps.Keys(v.BackendConfig)) {
		all = append(all, Setting{Attribute: BackendConfigAttribute, Key: key, Values: []string{v.BackendConfig[key]}})
	}
	for _, key := range slices.Sorted(maps.Keys(v.Variables)) {
		all = append(all, Setting{Attribute: VariablesAttribute, Key: key, Values: []string{v.Variables[key]}})
	}
	return all
}

// Get returns what the environment has in the place of a setting. It is empty if the directive gives it nothing.
func (e *Environment) Get(s Setting) []string {
	value, isSet := e.Workspace, e.Workspace != ""
	switch s.Attribute {
	case BackendConfigAttribute:
		value, isSet = e.BackendConfig[s.Key]
	case VariablesAttribute:
		value, isSet = e.Variables[s.Key]
	case BackendFilesAttribute:
		return e.BackendFiles
	case VarFilesAttribute:
		return e.VarFiles
	}
	if !isSet {
		return nil
	}
	return []string{value}
}

// Set replaces the values of a setting.
func (e *Environment) Set(s Setting) {
	switch s.Attribute {
	case WorkspaceAttribute:
		e.Workspace = s.Values[0]
	case BackendConfigAttribute:
		e.BackendConfig[s.Key] = s.Values[0]
	case VariablesAttribute:
		e.Variables[s.Key] = s.Values[0]
	case BackendFilesAttribute:
		e.BackendFiles = s.Values
	case VarFilesAttribute:
		e.VarFiles = s.Values
	}
}

// String returns the setting in the syntax of a directive.
func (s Setting) String() string {
	words := xslices.Map(s.Values, func(value string) string { return s.prefix() + Quote(value) })
	return strings.Join(words, " ")
}

func (s Setting) prefix() string {
	if s.Key == "" {
		return s.Attribute + "="
	}
	return s.Attribute + "=" + s.Key + "="
}

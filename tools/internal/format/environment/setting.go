package environment

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Attributes of a root that a directive sets.
const (
	BackendConfigAttribute = "backend_config"
	BackendFilesAttribute  = "backend_files"
	VarFilesAttribute      = "var_files"
	VariablesAttribute     = "tfvars"
	WorkspaceAttribute     = "workspace"
)

// Setting is one thing that a directive gives to an environment: its workspace, an entry of backend_config or tfvars, or a list of files.
type Setting struct {
	Attribute string
	Key       string   // of an entry
	Values    []string // one, except for files

	templates []string // as the directive spells them
	env       string
}

// Settings returns all that the directive gives to an environment.
func (e Environment) Settings() (all []Setting) {
	add := func(attribute, key string, values []string, templates ...string) {
		if len(templates) > 0 && templates[0] != "" {
			all = append(all, Setting{Attribute: attribute, Key: key, Values: values, templates: templates, env: e.Name})
		}
	}
	add(WorkspaceAttribute, "", []string{e.Workspace}, e.directive.Workspace)
	for _, key := range slices.Sorted(maps.Keys(e.BackendConfig)) {
		add(BackendConfigAttribute, key, []string{e.BackendConfig[key]}, e.directive.BackendConfig[key])
	}
	for _, key := range slices.Sorted(maps.Keys(e.Variables)) {
		add(VariablesAttribute, key, []string{e.Variables[key]}, e.directive.Variables[key])
	}
	add(BackendFilesAttribute, "", e.BackendFiles, pathsOf(e.directive.BackendFiles)...)
	add(VarFilesAttribute, "", e.VarFiles, pathsOf(e.directive.VarFiles)...)
	return all
}

func pathsOf(patterns []Pattern) (paths []string) {
	for _, p := range patterns {
		paths = append(paths, p.Path)
	}
	return paths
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

// HasFiles reports whether the values are paths.
func (s Setting) HasFiles() bool {
	return s.Attribute == BackendFilesAttribute || s.Attribute == VarFilesAttribute
}

// String returns the setting in the syntax of a directive.
func (s Setting) String() string {
	var words []string
	for _, value := range s.Values {
		words = append(words, s.prefix()+Quote(value))
	}
	return strings.Join(words, " ")
}

func (s Setting) prefix() string {
	if s.Key == "" {
		return s.Attribute + "="
	}
	return s.Attribute + "=" + s.Key + "="
}

// IsIn reports whether a directive in the text of a BUILD file spells the setting as the present one does.
func (s Setting) IsIn(buildFile []byte) bool {
	var words []string
	for line := range strings.Lines(string(buildFile)) {
		found, _ := splitWords(line) // a line with an open quote is no directive
		for _, word := range found {
			words = append(words, unquote(word))
		}
	}
	return !slices.ContainsFunc(s.templates, func(template string) bool {
		return !slices.Contains(words, s.prefix()+template) && !slices.Contains(words, s.prefix()+template+"?")
	})
}

// FitsOtherDirectory reports whether the directive would give a value to this environment in some directory.
func (s Setting) FitsOtherDirectory(value string) bool { return s.fits(value, regexp.QuoteMeta(s.env)) }

// FitsOtherEnvironment reports whether the directive would give a value to some environment in some directory.
func (s Setting) FitsOtherEnvironment(value string) bool { return s.fits(value, ".+") }

func (s Setting) fits(value, env string) bool {
	wildcards := []string{regexp.QuoteMeta(envName), env, regexp.QuoteMeta(dirPath), ".+"}
	for _, placeholder := range directoryPlaceholder.FindAllString(strings.Join(s.templates, " "), -1) {
		wildcards = append(wildcards, regexp.QuoteMeta(placeholder), "[^/]+") // the first entry for {path} wins
	}
	if s.HasFiles() {
		wildcards = append(wildcards, `\*`, "[^/]*")
	}
	return slices.ContainsFunc(s.templates, func(template string) bool {
		start := "^"
		if s.HasFiles() {
			start, template = anchorOf(template)
		}
		matches, _ := regexp.MatchString(start+strings.NewReplacer(wildcards...).Replace(regexp.QuoteMeta(template))+"$", value)
		return matches // invalid UTF-8 matches nothing
	})
}

var parents = regexp.MustCompile(`^(\.\./)+`)

// anchorOf splits a pattern into an expression for where it may start, and the rest. Only one that leaves the module can start anywhere.
func anchorOf(pattern string) (start, rest string) {
	rest, isAnchored := strings.CutPrefix(pattern, "//")
	rest = path.Clean(rest)
	if !isAnchored && parents.MatchString(rest) {
		return "(^|/)", parents.ReplaceAllString(rest, "")
	}
	return "^", rest
}

// Package advice derives tf:environments directives from a module's files. It reads no files itself.
//
// A wrong directive deploys the wrong values, or deploys into the wrong state, and reports success. So there is a directive for one
// layout only, which leaves nothing open:
//
//  1. The module has several backend files, whose paths differ in one name. Each gives it another state.
//  2. It has one variable file for each of those names, or no variable file at all.
//  3. No variable lacks a value, and nothing depends on the Terraform workspace.
//
// Paths are relative to the workspace, with slashes.
package advice

import (
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Module is a root module that declares no environment, with every file that may be passed to it.
type Module struct {
	Dir          string
	VarFiles     []File
	BackendFiles []File

	Variables []string // declared
	Required  []string // those without a default
	Preset    []string // those that auto-loaded files set

	HasWorkspaces bool // its configuration refers to Terraform workspaces
}

// File is a variable or backend file.
type File struct {
	Path   string
	Values map[string]string // nil if it is unreadable
	State  string            // of a backend file: the state that it gives the module; empty if that is unknown
}

// Suggest returns the values of directives by directory, for the modules whose files determine one. list shows the files that a directive
// would find.
func Suggest(modules []Module, list environment.Lister) map[string]string {
	users := map[string]int{}
	for _, m := range modules {
		for _, f := range m.BackendFiles {
			users[f.State]++
		}
	}
	isDoubtful := func(f File) bool { return f.State == "" || users[f.State] > 1 }
	directives := map[string]string{}
	for _, m := range modules {
		if m.usesWorkspaces() || m.lacksValues() || slices.ContainsFunc(m.BackendFiles, isDoubtful) {
			continue
		}
		if directive, ok := m.directive(list); ok {
			directives[m.Dir] = directive
		}
	}
	return directives
}

func (f File) sets(name string) bool {
	_, isSet := f.Values[name]
	return isSet
}

func (m Module) usesWorkspaces() bool {
	hasPrefix := func(f File) bool { return f.sets("workspace_key_prefix") || f.sets("workspace_dir") }
	return m.HasWorkspaces || slices.ContainsFunc(m.BackendFiles, hasPrefix)
}

// environmentVariable matches the names of variables whose default would be right for one environment at most.
var environmentVariable = lazyregexp.New(`^(env|environment|stage)(_name)?$`)

// lacksValues reports whether an environment may get a value from elsewhere than its files, such as -var in a pipeline.
func (m Module) lacksValues() bool {
	for _, name := range m.Variables {
		needsValue := slices.Contains(m.Required, name) || environmentVariable.MatchString(name)
		isInEachFile := len(m.VarFiles) > 0 && !slices.ContainsFunc(m.VarFiles, func(f File) bool { return !f.sets(name) })
		if needsValue && !isInEachFile && !slices.Contains(m.Preset, name) {
			return true
		}
	}
	return slices.ContainsFunc(m.VarFiles, func(f File) bool { return f.Values == nil })
}

func (m Module) directive(list environment.Lister) (text string, ok bool) {
	pattern, names := patternOf(m.Dir, m.BackendFiles)
	if names == nil {
		return "", false
	}
	text = "backend_files=" + environment.Quote(pattern)
	if len(m.VarFiles) > 0 {
		pattern, varNames := patternOf(m.Dir, m.VarFiles)
		if !slices.Equal(varNames, names) {
			return "", false
		}
		text = "var_files=" + environment.Quote(pattern) + " " + text
	}
	// The list is needed if the patterns also match a sample, such as example.tfvars.
	for _, candidate := range []string{text, "envs=" + strings.Join(names, ",") + " " + text} {
		if slices.Equal(discover(m.Dir, candidate, list), names) {
			return candidate, true
		}
	}
	return "", false
}

const separators = "/._-"

var plainName = lazyregexp.New(`^\w[\w-]*$`)

// patternOf returns what the paths of several files below a directory have in common, with {env} for the rest, and the sorted values of
// {env}. There are none unless the paths differ in one name.
func patternOf(dir string, files []File) (pattern string, names []string) {
	if len(files) < 2 {
		return "", nil
	}
	paths := xslices.Map(files, func(f File) string { return strings.TrimPrefix(f.Path, dir+"/") })
	// Of env/prod.hcl and env/preprod.hcl, env/ and .hcl are common, but not the letters pr.
	prefix, suffix := paths[0], paths[0]
	for _, name := range paths {
		for !strings.HasPrefix(name, prefix) {
			prefix = prefix[:strings.LastIndexAny(prefix[:len(prefix)-1], separators)+1]
		}
		for !strings.HasSuffix(name, suffix) {
			next := strings.IndexAny(suffix[1:], separators)
			if next < 0 {
				return "", nil
			}
			suffix = suffix[1+next:]
		}
	}
	for _, name := range paths {
		name = strings.TrimSuffix(strings.TrimPrefix(name, prefix), suffix)
		if !plainName.MatchString(name) {
			return "", nil
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return prefix + "{env}" + suffix, names
}

// discover returns the complete environments that sync would find with a directive in the BUILD file above the module.
func discover(dir, text string, list environment.Lister) (names []string) {
	directive, err := environment.Parse(path.Dir(dir), text)
	if err != nil {
		return nil
	}
	for _, env := range directive.Expand(dir, list) {
		if env.Defect != "" {
			return nil
		}
		names = append(names, env.Name)
	}
	return names
}

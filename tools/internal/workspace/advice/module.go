// Package advice suggests tf:environments directives. It reads no files: its functions lead from what sync has seen to a suggestion.
//
// A wrong directive deploys the wrong values, or deploys into the wrong state, and reports success. So a suggestion has only what the
// files prove. For everything else it has a blank, such as <WORKSPACE>, which sync rejects, and a question that explains the blank.
//
// Paths are relative to the workspace, with slashes.
package advice

import (
	"regexp"
	"slices"

	"rules_tf_mirror/tools/internal/format/environment"
)

// Module is what sync sees of a root module that declares no environment.
type Module struct {
	Dir     string
	Files   []File   // that no root uses
	Scripts []Script // that may deploy it

	Variables []string // declared
	Required  []string // those without a default
	Preset    []string // those that auto-loaded files set

	IsPartial          bool // its backend block does not locate the state
	IsTagged           bool // its hosted backend selects workspaces by tags or by a prefix
	UsesWorkspace      bool // it refers to terraform.workspace, and its backend does not name one
	HasWorkspacePrefix bool // its backend block has workspace_key_prefix or workspace_dir
}

// File is a variable or backend file.
type File struct {
	Path     string
	Values   map[string]string // in any notation that tells different values apart; nil if it is unreadable or not in every checkout
	IsShared bool              // its path does not tie it to this module alone
	State    string            // the state that the module has with this file as -backend-config; empty if that is unknown
	Excess   string            // says which size limit it exceeds, if any
}

// locatingSettings are the settings of backends that have a part in the address of a state.
var locatingSettings = []string{
	"address", "bucket", "container_name", "key", "organization", "path", "prefix", "schema_name", "secret_suffix", "storage_account_name",
	"workspace_dir", "workspace_key_prefix",
}

func (f File) sets(name string) bool {
	_, isSet := f.Values[name]
	return isSet
}

// IsBackendFile reports whether a file is for -backend-config, by its name or else by its content.
func (m Module) IsBackendFile(f File) bool {
	if environment.IsBackendFile(f.Path) {
		return true
	}
	return slices.ContainsFunc(locatingSettings, f.sets) && !slices.ContainsFunc(m.Variables, f.sets)
}

// sortFiles returns the variable files and the backend files that may matter to the module.
func (m Module) sortFiles() (varFiles, backendFiles []File) {
	for _, f := range m.Files {
		switch isBackend := m.IsBackendFile(f); {
		case isBackend && (m.IsPartial || !f.IsShared):
			backendFiles = append(backendFiles, f)
		case isBackend:
		case !f.IsShared, f.Values == nil, slices.ContainsFunc(m.Variables, f.sets):
			varFiles = append(varFiles, f)
		}
	}
	return varFiles, backendFiles
}

// signs returns what in the configuration suggests that the module has environments.
func (m Module) signs() (signs []string) {
	if m.IsPartial {
		signs = append(signs, "a partial backend")
	}
	if m.IsTagged {
		signs = append(signs, "workspace tags or a workspace prefix")
	}
	if m.UsesWorkspace {
		signs = append(signs, "terraform.workspace")
	}
	return signs
}

// NeedsAdvice reports whether anything suggests that a root with the defaults is not how the module is deployed.
func (m Module) NeedsAdvice() bool { return len(m.signs())+len(own(m.Files)) > 0 }

func own(files []File) []File {
	return slices.DeleteFunc(slices.Clone(files), func(f File) bool { return f.IsShared })
}

func pathsOf(files []File) (paths []string) {
	for _, f := range files {
		paths = append(paths, f.Path)
	}
	return paths
}

// environmentVariable matches the names of variables whose default would be right for one environment at most.
var environmentVariable = regexp.MustCompile(`^(env|environment|stage)(_name)?$`)

// Package deployment describes a tf_root_module, and finds out without running anything which state it has and which states it reads.
// Sync describes deployments from BUILD files and //tf:roots from Bazel's graph. Both evaluate and compare them here.
//
// Paths are relative to the workspace, with slashes. The top directory is ".".
package deployment

import (
	"path"
	"slices"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
)

// Deployment is a module with values for its variables and a place for its state.
type Deployment struct {
	Label    string   // //package:name
	Module   string   // the directory of its configuration; empty if that is unknown
	Upstream []string // labels in after and tfvars_from

	Providers     []string           // the strings in that attribute; nil unless a BUILD file has it as a list
	RemoteModules []string           // likewise
	Generated     environment.Values // the attributes that a directive has set

	// The sources of variables, from lowest to highest precedence. The module's auto-loaded files follow Env.

	Env       map[string]string // its TF_CLI_ARGS* have flags, which come last
	VarFiles  []string
	Variables map[string]cty.Value
	Computed  []string // the variables of tfvars_contents, tfvars_deps and tfvars_from, which get their values when the root runs

	// What locates the state, from lowest to highest precedence.

	Backend       *config.Backend // replaces the configuration's
	BackendFiles  []string
	BackendConfig map[string]cty.Value
	Workspace     string

	Abandoned []string // locations of the states that it leaves behind on purpose

	UnknownValues bool // a variable file or the names of variables are computed
	UnknownState  bool // an attribute that locates the state is computed
}

// Files returns the files with values that the attributes name.
func (d Deployment) Files() []string {
	files := slices.Concat(d.VarFiles, d.BackendFiles)
	for _, name := range tfcli.FlagFiles(d.environ().Get) {
		if !path.IsAbs(name) {
			files = append(files, path.Join(d.Module, name))
		}
	}
	return files
}

// FixesWorkspace reports whether the attributes leave the user no choice of the workspace.
func (d Deployment) FixesWorkspace() bool {
	return d.Workspace != "" || d.Env["TF_WORKSPACE"] != "" || len(d.BackendFiles)+len(d.BackendConfig) > 0
}

func (d Deployment) environ() (environ process.Env) {
	for name, value := range d.Env {
		environ = append(environ, name+"="+value)
	}
	return environ
}

// flags returns the flags that TF_CLI_ARGS* in env gives to a command.
func (d Deployment) flags(command string, names ...string) []tfcli.Flag {
	line, _ := tfcli.Parse([]string{command}, func(name string) string { return d.Env[name] }) // a run reports the error
	return line.Only(names...)
}

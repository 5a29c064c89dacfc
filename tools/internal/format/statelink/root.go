// Package statelink finds out, without running anything, which state a root module has and which states it reads.
package statelink

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// Root is a tf_root_module. Its paths are absolute.
type Root struct {
	Label      string
	Checkout   string
	Dir        string // of its module
	PackageDir string
	Deployment config.Deployment

	VarFiles      []string // the auto-loaded ones first
	Variables     map[string]cty.Value
	Backend       *config.Backend // replaces the configuration's
	BackendFiles  []string
	BackendConfig map[string]cty.Value
	Workspace     string
	Env           map[string]string

	UnknownValues bool // a variable file or tfvars is computed
	UnknownState  bool // an attribute that locates the state is computed
}

// Evaluated is a root with its values applied.
type Evaluated struct {
	Label      string
	State      State
	References []config.Reference
	Unreadable []string // the variable and backend files that would have mattered

	context stateaddr.Context // of its references
}

// Files caches variable and backend files, which environments share.
type Files map[string]map[string]cty.Value

func (f Files) read(name string) map[string]cty.Value {
	if _, known := f[name]; !known {
		f[name] = config.ReadValues(name)
	}
	return f[name]
}

func (f Files) unreadable(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return f.read(name) != nil })
}

// Evaluate applies a root's attributes to its configuration. The shell's environment does not count.
func Evaluate(r Root, files Files) *Evaluated {
	unreadable := files.unreadable(r.BackendFiles)
	r.UnknownState = r.UnknownState || len(unreadable) > 0
	if r.Deployment.NeedsValues() {
		varFiles := files.unreadable(r.VarFiles)
		r.UnknownValues = r.UnknownValues || len(varFiles) > 0
		unreadable = append(unreadable, varFiles...)
	}
	workspace := cmp.Or(r.Workspace, r.Env["TF_WORKSPACE"], tfcli.DefaultWorkspace)
	values := config.Values{Workspace: workspace, Incomplete: r.UnknownValues}
	if r.UnknownState {
		values.Workspace = ""
	}
	if r.Deployment.NeedsValues() && !r.UnknownValues {
		values.Variables = r.variables(files)
	}
	backend, references := r.Deployment.Evaluate(values)
	context := stateaddr.Context{Dir: r.Dir, Checkout: r.Checkout, Environ: process.Env{"TF_CLOUD_ORGANIZATION=" + shellOrganization}}
	for name, value := range r.Env {
		context.Environ = append(context.Environ, name+"="+value)
	}
	e := &Evaluated{Label: r.Label, References: references, Unreadable: unreadable, context: context}
	if r.UnknownState {
		return e
	}
	backend = cmp.Or(r.Backend, backend, &config.Backend{Type: tfcli.Local})
	context.Workspace = workspace
	context.Dir = r.PackageDir
	e.State = locate(backend.Type, r.settings(backend, files), context)
	return e
}

func (r Root) variables(files Files) map[string]cty.Value {
	values := map[string]cty.Value{}
	for name, value := range r.Env {
		if name, ok := strings.CutPrefix(name, "TF_VAR_"); ok {
			values[name] = cty.StringVal(value)
		}
	}
	for _, name := range r.VarFiles {
		maps.Copy(values, files.read(name))
	}
	maps.Copy(values, r.Variables)
	for _, flag := range r.flags("plan", "var", "var-file") {
		r.applyFlag(flag, values, files)
	}
	return values
}

func (r Root) settings(backend *config.Backend, files Files) map[string]cty.Value {
	settings := map[string]cty.Value{}
	maps.Copy(settings, backend.Settings)
	for _, name := range r.BackendFiles {
		maps.Copy(settings, files.read(name))
	}
	maps.Copy(settings, r.BackendConfig)
	for _, flag := range r.flags("init", "backend-config") {
		r.applyFlag(flag, settings, files)
	}
	return settings
}

// flags returns the flags that TF_CLI_ARGS* in env gives to a command.
func (r Root) flags(command string, names ...string) []tfcli.Flag {
	line, _ := tfcli.Parse([]string{command}, func(name string) string { return r.Env[name] }) // a run reports the error
	return line.Only(names...)
}

func (r Root) applyFlag(flag tfcli.Flag, values map[string]cty.Value, files Files) {
	if name, value, ok := strings.Cut(flag.Value, "="); ok && flag.Name != "var-file" {
		values[name] = cty.StringVal(value)
	} else {
		maps.Copy(values, files.read(fsutil.Absolute(r.Dir, filepath.FromSlash(flag.Value))))
	}
}

// FlagFiles returns the files that TF_CLI_ARGS* names, as they are written.
func FlagFiles(environ process.Env) (files []string) {
	for _, command := range []string{"init", "plan", "apply", "destroy"} {
		line, _ := tfcli.Parse([]string{command}, environ.Get) // a run reports the error
		for _, flag := range line.Only("var-file", "backend-config", "target-file", "exclude-file") {
			if flag.Name != "backend-config" || !strings.Contains(flag.Value, "=") {
				files = append(files, flag.Value)
			}
		}
	}
	return files
}

// AutoLoaded returns the paths of the variable files among a directory's names that the tools read by themselves, in order.
func AutoLoaded(dir string, sortedNames []string) (files []string) {
	for _, auto := range []bool{false, true} {
		for _, name := range sortedNames {
			if config.IsAutoLoaded(name) && strings.Contains(name, ".auto.") == auto {
				files = append(files, filepath.Join(dir, name))
			}
		}
	}
	return files
}

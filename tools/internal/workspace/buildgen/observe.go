package buildgen

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/model/environment"
	"rules_tf_mirror/tools/internal/workspace/advice"
)

// valueReader returns what variable and backend files set, or nil for one that is unreadable. It reads each file once.
type valueReader struct {
	tree   *tree
	values map[string]map[string]string
}

func newValueReader(t *tree) valueReader { return valueReader{t, map[string]map[string]string{}} }

func (v valueReader) read(name string) map[string]string {
	if texts, isRead := v.values[name]; isRead {
		return texts
	}
	var texts map[string]string
	if values := config.ReadValues(v.tree.abs(name)); values != nil {
		texts = map[string]string{}
		for key, value := range values {
			texts[key] = textOf(value)
		}
	}
	v.values[name] = texts
	return texts
}

// textOf returns a primitive value as a directive would spell it, and any other in Go's syntax.
func textOf(value cty.Value) string {
	if text, err := convert.Convert(value, cty.String); err == nil && text.IsKnown() && !text.IsNull() {
		return text.AsString()
	}
	return value.GoString()
}

// autoLoaded returns the variable files that a module reads without being told to.
func autoLoaded(d *directory) (files []string) {
	for _, name := range d.files {
		if config.IsAutoLoaded(name) {
			files = append(files, path.Join(d.path, name))
		}
	}
	return files
}

// namesWorkspace reports whether a hosted backend has one workspace, whatever is selected.
func namesWorkspace(state deployment.State) bool {
	return tfcli.Backend{Type: state.Type}.IsHosted() && state.Address.IsKnown()
}

// describe returns what decides on a directive for a module with some variable and backend files.
func (a adviser) describe(d *directory, files []string) advice.Module {
	state, read := a.states.defaultState(d), d.read.Deployment
	_, hasKeyPrefix := state.Settings["workspace_key_prefix"]
	_, hasDirectory := state.Settings["workspace_dir"]
	m := advice.Module{
		Dir: d.path, Variables: read.Variables, Required: read.Required, HasWorkspaces: a.usesWorkspaces(d) || hasKeyPrefix || hasDirectory,
	}
	for _, name := range files {
		f := advice.File{Path: name, Values: a.values.read(name)}
		if environment.IsBackendFile(name) {
			f.State = a.stateWith(d, name)
			m.BackendFiles = append(m.BackendFiles, f)
		} else {
			m.VarFiles = append(m.VarFiles, f)
		}
	}
	for _, name := range autoLoaded(d) {
		m.Preset = slices.AppendSeq(m.Preset, maps.Keys(a.values.read(name)))
	}
	return m
}

// usesWorkspaces reports whether a module depends on a Terraform workspace that its configuration does not name.
func (a adviser) usesWorkspaces(d *directory) bool {
	state := a.states.defaultState(d)
	return state.IsTagged() || d.read.Deployment.UsesWorkspace && !namesWorkspace(state)
}

func (a adviser) stateWith(d *directory, backendFile string) string {
	with := deployment.Deployment{Label: d.label(rootName), Module: d.path, BackendFiles: []string{backendFile}}
	if address := a.states.deployments.Evaluate(with).State.Address; address.IsKnown() {
		return address.String()
	}
	return ""
}

// ignoredValues returns the variable and backend files that Git ignores, except those that Terraform loads by itself.
func ignoredValues(t *tree) (files []string) {
	for name := range t.ignored {
		if !strings.HasSuffix(name, "/") && environment.HoldsValues(name) && !config.IsAutoLoaded(path.Base(name)) {
			files = append(files, name)
		}
	}
	return sorted(files)
}

package review

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/sync/advice"
	"rules_tf_mirror/tools/internal/targets/sync/rootset"
)

// valueReader returns what variable and backend files set, or nil for one that is unreadable. It reads each file once.
type valueReader struct {
	tree   *buildtree.Tree
	values map[string]map[string]string
}

func newValueReader(t *buildtree.Tree) valueReader {
	return valueReader{t, map[string]map[string]string{}}
}

func (v valueReader) read(name string) map[string]string {
	if texts, isRead := v.values[name]; isRead {
		return texts
	}
	var texts map[string]string
	if values := hclfile.ReadValues(v.tree.Abs(name)); values != nil {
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
func autoLoaded(d *rootset.Dir) (files []string) {
	for _, name := range d.Files {
		if filekind.IsAutoLoaded(name) {
			files = append(files, path.Join(d.Path, name))
		}
	}
	return files
}

// describe returns what decides on a directive for a module with some variable and backend files.
func (a adviser) describe(d *rootset.Dir, files []string) advice.Module {
	state, read := a.states.DefaultState(d), d.Read.Deployment
	_, hasKeyPrefix := state.Settings["workspace_key_prefix"]
	_, hasDirectory := state.Settings["workspace_dir"]
	m := advice.Module{
		Dir: d.Path, Variables: read.Variables, Required: read.Required, HasWorkspaces: a.usesWorkspaces(d) || hasKeyPrefix || hasDirectory,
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
func (a adviser) usesWorkspaces(d *rootset.Dir) bool {
	state := a.states.DefaultState(d)
	return state.IsTagged() || d.Read.Deployment.UsesWorkspace && !rootset.NamesWorkspace(state)
}

func (a adviser) stateWith(d *rootset.Dir, backendFile string) string {
	with := deployment.Deployment{Label: d.Label(buildtree.RootName), Module: d.Path, BackendFiles: []string{backendFile}}
	if address := a.states.Deployments.Evaluate(with).State.Address; address.IsKnown() {
		return address.String()
	}
	return ""
}

// ignoredValues returns the variable and backend files that Git ignores, except those that Terraform loads by itself.
func ignoredValues(t *buildtree.Tree) (files []string) {
	for name := range t.Ignored {
		if !strings.HasSuffix(name, "/") && environment.HoldsValues(name) && !filekind.IsAutoLoaded(path.Base(name)) {
			files = append(files, name)
		}
	}
	return buildtree.Sorted(files)
}

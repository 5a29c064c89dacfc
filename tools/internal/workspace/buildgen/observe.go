package buildgen

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/textfile"
	"rules_tf_mirror/tools/internal/workspace/advice"
)

// valueReader returns what variable and backend files set, as advice.File.Values has it. It reads each file once.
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

// excess says which size limit a file exceeds, if any.
func (v valueReader) excess(name string) string {
	var limit textfile.LimitError
	if _, err := textfile.Read(v.tree.abs(name)); errors.As(err, &limit) {
		return limit.Error()
	}
	return ""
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

// observe describes a module, with its own files and those that may be of any module.
func (a adviser) observe(d *directory, own, shared []string) advice.Module {
	state, read := a.states.defaultState(d), d.read.Deployment
	_, hasKeyPrefix := state.Settings["workspace_key_prefix"]
	_, hasDirectory := state.Settings["workspace_dir"]
	isLeftToTerragrunt := a.hasUnits && len(own) == 0
	m := advice.Module{
		Dir: d.path, Variables: read.Variables, Required: read.Required,
		IsPartial: state.IsPartial() && !isLeftToTerragrunt, IsTagged: state.IsTagged(),
		UsesWorkspace: read.UsesWorkspace && !namesWorkspace(state), HasWorkspacePrefix: hasKeyPrefix || hasDirectory,
	}
	for _, name := range own {
		m.Files = append(m.Files, advice.File{Path: name})
	}
	if !m.NeedsAdvice() {
		return m
	}
	for _, name := range shared {
		m.Files = append(m.Files, advice.File{Path: name, IsShared: true})
	}
	for i := range m.Files {
		f := &m.Files[i]
		if f.Values = a.values.read(f.Path); m.IsBackendFile(*f) {
			f.State = a.stateWith(d, f.Path)
		}
		if f.Values == nil {
			f.Excess = a.values.excess(f.Path)
		}
	}
	for _, name := range autoLoaded(d) {
		m.Preset = slices.AppendSeq(m.Preset, maps.Keys(a.values.read(name)))
	}
	return m
}

func (a adviser) stateWith(d *directory, backendFile string) string {
	with := deployment.Deployment{Label: d.label(rootName), Module: d.path, BackendFiles: []string{backendFile}}
	if address := a.states.deployments.Evaluate(with).State.Address; address.IsKnown() {
		return address.String()
	}
	return ""
}

// addSurroundings gives modules the scripts and the ignored files that may concern them: those that are not below another root module.
func addSurroundings(t *tree, modules []advice.Module, isRoot map[string]bool) {
	concerns := func(name string, m advice.Module) bool {
		owner := path.Dir(name)
		for owner != "." && !isRoot[owner] {
			owner = path.Dir(owner)
		}
		_, isBelow := below(owner, m.Dir)
		return isBelow
	}
	scripts, ignored := readScripts(t), ignoredValues(t)
	for i, m := range modules {
		for _, s := range scripts {
			if concerns(s.Path, m) {
				modules[i].Scripts = append(modules[i].Scripts, s)
			}
		}
		for _, name := range ignored {
			if concerns(name, m) {
				modules[i].Files = append(modules[i].Files, advice.File{Path: name, IsShared: true})
			}
		}
	}
}

func readScripts(t *tree) (scripts []advice.Script) {
	for _, d := range t.all {
		for _, name := range d.files {
			file := path.Join(d.path, name)
			if !advice.MayBeScript(name) || d.config.IsValidBuildFileName(name) || !t.isRegular(file) {
				continue
			}
			text, _ := textfile.Read(t.abs(file)) // what is unreadable or huge is no script
			if s, ok := advice.ReadScript(file, text); ok {
				scripts = append(scripts, s)
			}
		}
	}
	return scripts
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

package deployment

import (
	"cmp"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/statelink"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Evaluated is a deployment with its values applied.
type Evaluated struct {
	Deployment
	State      stateaddr.State
	References []config.Reference
	Unreadable []string          // the variable and backend files that would have mattered
	Context    stateaddr.Context // of its references

	EncryptsState bool // by its configuration
}

// ResolveLinks is statelink.Resolve for deployments.
func ResolveLinks(all []*Evaluated) ([]statelink.Link, []statelink.Unresolved) {
	return statelink.Resolve(xslices.Map(all, func(e *Evaluated) statelink.Root {
		return statelink.Root{Label: e.Label, State: e.State, References: e.References, Context: e.Context}
	}))
}

// Evaluator evaluates the deployments of one workspace. It reads each module and each file once.
type Evaluator struct {
	tool     provider.Tool
	checkout string // where local states are
	source   string // where the files are read

	modules map[string]*module // nil for a directory without a configuration
	values  map[string]map[string]cty.Value
}

type module struct {
	config     config.Deployment
	autoLoaded []string
}

// NewEvaluator returns an evaluator for the workspace in an absolute directory.
func NewEvaluator(checkout string, tool provider.Tool) *Evaluator {
	return &Evaluator{
		tool: tool, checkout: checkout, source: checkout, modules: map[string]*module{}, values: map[string]map[string]cty.Value{},
	}
}

// From returns an evaluator for the same workspace that reads its files from another directory, such as a copy of a revision.
func (e *Evaluator) From(source string) *Evaluator {
	other := NewEvaluator(e.checkout, e.tool)
	other.source = source
	return other
}

// SetModule supplies a module that the caller has read, with the names of its files.
func (e *Evaluator) SetModule(dir string, read config.Deployment, names []string) {
	m := &module{config: read}
	for _, auto := range []bool{false, true} { // terraform.tfvars comes first
		for _, name := range slices.Sorted(slices.Values(names)) {
			if filekind.IsAutoLoaded(name) && strings.Contains(name, ".auto.") == auto {
				m.autoLoaded = append(m.autoLoaded, path.Join(dir, name))
			}
		}
	}
	e.modules[dir] = m
}

// EvaluateAll is Evaluate, after reading the modules that are still missing.
func (e *Evaluator) EvaluateAll(deployments []Deployment) (all []*Evaluated) {
	var dirs []string
	var jobs []config.Job
	isConfiguration := func(name string) bool { return filekind.IsConfiguration(name, e.tool) }
	for _, d := range deployments {
		if _, isKnown := e.modules[d.Module]; isKnown || d.Module == "" {
			continue
		}
		e.modules[d.Module] = nil
		if dir := e.file(d.Module); slices.ContainsFunc(fsutil.Names(dir), isConfiguration) {
			dirs = append(dirs, d.Module)
			jobs = append(jobs, config.Job{Dir: dir, Options: config.Options{Tool: e.tool, Base: e.source, Install: config.InstallNothing}})
		}
	}
	for i, read := range config.ReadAll(jobs) {
		e.SetModule(dirs[i], read.Deployment, fsutil.Names(jobs[i].Dir))
	}
	return xslices.Map(deployments, e.Evaluate)
}

// Evaluate applies a deployment's attributes to its configuration. The shell's environment does not count. Nothing is known of a
// deployment whose module has not been read.
func (e *Evaluator) Evaluate(d Deployment) *Evaluated {
	m := e.modules[d.Module]
	if m == nil {
		return &Evaluated{Deployment: d}
	}
	result := &Evaluated{Deployment: d, Unreadable: e.unreadable(d.BackendFiles), EncryptsState: m.config.EncryptsState}
	isStateKnown := !d.UnknownState && len(result.Unreadable) == 0
	workspace := cmp.Or(d.Workspace, d.Env["TF_WORKSPACE"], tfcli.DefaultWorkspace)
	var values config.Values
	if isStateKnown {
		values.Workspace = workspace
	}
	if m.config.NeedsValues() {
		varFiles := slices.Concat(m.autoLoaded, d.VarFiles)
		unreadable := e.unreadable(varFiles)
		result.Unreadable = append(result.Unreadable, unreadable...)
		values.Incomplete = d.UnknownValues || len(unreadable) > 0
		if !values.Incomplete {
			values.Variables = e.variables(d, varFiles)
		}
	}
	backend, references := m.config.Evaluate(values)
	result.References = references
	environ := append(process.Env{"TF_CLOUD_ORGANIZATION=" + stateaddr.ShellOrganization}, d.environ()...)
	result.Context = stateaddr.Context{Dir: filepath.Join(e.checkout, d.Module), Checkout: e.checkout, Environ: environ}
	if isStateKnown {
		backend = cmp.Or(d.Backend, backend, &config.Backend{Type: tfcli.Local})
		own := result.Context
		own.Dir = filepath.Join(e.checkout, bazellabel.Package(d.Label))
		own.Workspace = workspace
		result.State = stateaddr.Locate(backend.Type, e.settings(d, backend), own)
	}
	return result
}

func (e *Evaluator) file(name string) string {
	return fsutil.Absolute(e.source, filepath.FromSlash(name))
}

// read returns the values in a variable or backend file, nil if it is unreadable.
func (e *Evaluator) read(name string) map[string]cty.Value {
	if _, known := e.values[name]; !known {
		e.values[name] = hclfile.ReadValues(e.file(name))
	}
	return e.values[name]
}

// ExceededLimit returns the limit that a file of Evaluated.Unreadable exceeds, or nil if there is another cause.
func (e *Evaluator) ExceededLimit(name string) error { return hclfile.ExceededLimit(e.file(name)) }

func (e *Evaluator) unreadable(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return e.read(name) != nil })
}

func (e *Evaluator) variables(d Deployment, files []string) map[string]cty.Value {
	values := map[string]cty.Value{}
	for name, value := range d.Env {
		if name, ok := strings.CutPrefix(name, "TF_VAR_"); ok {
			values[name] = cty.StringVal(value)
		}
	}
	for _, name := range files {
		maps.Copy(values, e.read(name))
	}
	maps.Copy(values, d.Variables)
	for _, name := range d.Computed {
		values[name] = cty.DynamicVal
	}
	for _, flag := range d.flags("plan", "var", "var-file") {
		maps.Copy(values, e.flagValues(d, flag))
	}
	return values
}

func (e *Evaluator) settings(d Deployment, backend *config.Backend) map[string]cty.Value {
	settings := map[string]cty.Value{}
	maps.Copy(settings, backend.Settings)
	for _, name := range d.BackendFiles {
		maps.Copy(settings, e.read(name))
	}
	maps.Copy(settings, d.BackendConfig)
	for _, flag := range d.flags("init", "backend-config") {
		maps.Copy(settings, e.flagValues(d, flag))
	}
	return settings
}

func (e *Evaluator) flagValues(d Deployment, flag tfcli.Flag) map[string]cty.Value {
	if name, value, ok := strings.Cut(flag.Value, "="); ok && flag.Name != "var-file" {
		return map[string]cty.Value{name: cty.StringVal(value)}
	}
	return e.read(fsutil.Absolute(e.file(d.Module), filepath.FromSlash(flag.Value)))
}

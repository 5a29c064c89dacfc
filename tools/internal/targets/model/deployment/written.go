package deployment

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Written is a call of tf_root_module in a BUILD file.
type Written struct {
	Label     string
	Attribute func(name string) build.Expr // nil for an absent one
	// Split returns the package directory and the name of a label in that file. Both are empty for another repository.
	Split func(label string) (dir, name string)
	// IsFile reports whether a path is a source file, rather than the name of a rule.
	IsFile func(name string) bool
	Mark   environment.Mark // zero unless sync has generated the call
}

// Describe takes the literals of the call. What is computed is unknown.
func (w Written) Describe() Deployment {
	d := Deployment{Label: w.Label}
	if module, ok := w.Attribute("module").(*build.StringExpr); ok {
		d.Module, _ = w.Split(module.Value)
	}
	d.Abandoned, _ = stringsOf(w.Attribute("abandoned_states"))
	if list, ok := w.Attribute("providers").(*build.ListExpr); ok {
		literals, _ := stringsOf(list)
		d.Providers = append([]string{}, literals...)
	}
	d.RemoteModules, _ = stringsOf(w.Attribute("remote_modules"))
	d.Generated = w.Mark.Values(w.Attribute)
	d.Upstream = w.upstream()
	w.describeValues(&d)
	w.describeState(&d)
	w.describeEnv(&d)
	return d
}

func (w Written) upstream() (labels []string) {
	written, _ := stringsOf(w.Attribute("after"))
	if outputs, ok := w.Attribute("tfvars_from").(*build.DictExpr); ok {
		for _, entry := range outputs.List {
			if reference, ok := entry.Value.(*build.StringExpr); ok {
				label, _, _ := strings.Cut(reference.Value, "#")
				written = append(written, label)
			}
		}
	}
	for _, label := range written {
		if dir, name := w.Split(label); dir != "" {
			label = bazellabel.Of(dir, name)
		}
		labels = append(labels, label)
	}
	return labels
}

func (w Written) describeValues(d *Deployment) {
	var areFilesKnown, areVariablesKnown bool
	d.VarFiles, areFilesKnown = w.files("var_files")
	d.Variables, areVariablesKnown = membersOf(w.Attribute("tfvars"))
	d.UnknownValues = !areFilesKnown || !areVariablesKnown
	for _, attribute := range []string{"tfvars_contents", "tfvars_deps", "tfvars_from"} {
		computed, ok := membersOf(w.Attribute(attribute))
		d.UnknownValues = d.UnknownValues || !ok
		d.Computed = slices.AppendSeq(d.Computed, maps.Keys(computed))
	}
}

func (w Written) describeState(d *Deployment) {
	var areFilesKnown, areSettingsKnown bool
	d.BackendFiles, areFilesKnown = w.files("backend_files")
	d.BackendConfig, areSettingsKnown = membersOf(w.Attribute("backend_config"))
	backends, isBackendKnown := membersOf(w.Attribute("backend"))
	for kind, settings := range backends {
		if isBackendKnown = settings.Type().IsObjectType(); isBackendKnown {
			d.Backend = &config.Backend{Type: kind, Settings: settings.AsValueMap()}
		}
	}
	workspace := w.Attribute("workspace")
	if text, ok := workspace.(*build.StringExpr); ok {
		d.Workspace = text.Value
	}
	isWorkspaceKnown := workspace == nil || d.Workspace != ""
	d.UnknownState = !(areFilesKnown && areSettingsKnown && isBackendKnown && isWorkspaceKnown)
}

func (w Written) describeEnv(d *Deployment) {
	variables, isKnown := membersOf(w.Attribute("env"))
	d.Env = map[string]string{}
	for name, value := range variables {
		if value.Type() == cty.String {
			d.Env[name] = value.AsString()
		} else if strings.HasPrefix(name, "TF_") {
			isKnown = false
		}
	}
	if !isKnown {
		d.UnknownValues = true
		d.UnknownState = true
	}
}

// files returns the paths in an attribute, and whether they are all of its entries, and source files.
func (w Written) files(attribute string) (files []string, isComplete bool) {
	labels, isComplete := stringsOf(w.Attribute(attribute))
	for _, text := range labels {
		file := path.Join(w.Split(text))
		isComplete = isComplete && w.IsFile(file)
		files = append(files, file)
	}
	return files, isComplete
}

// stringsOf returns the strings of a list, which may be absent or end a sum, and whether there is nothing else.
func stringsOf(e build.Expr) (values []string, isComplete bool) {
	switch e := e.(type) {
	case *build.ListExpr:
		for _, element := range e.List {
			if text, ok := element.(*build.StringExpr); ok {
				values = append(values, text.Value)
			}
		}
		return values, len(values) == len(e.List)
	case *build.BinaryExpr:
		values, _ = stringsOf(e.Y)
	}
	return values, e == nil
}

// valueOf converts Starlark literals. Everything else is unknown.
func valueOf(e build.Expr) cty.Value {
	switch e := e.(type) {
	case *build.StringExpr:
		return cty.StringVal(e.Value)
	case *build.LiteralExpr:
		if number, err := cty.ParseNumberVal(e.Token); err == nil {
			return number
		}
	case *build.Ident:
		if e.Name == "True" || e.Name == "False" {
			return cty.BoolVal(e.Name == "True")
		}
	case *build.ListExpr:
		return cty.TupleVal(xslices.Map(e.List, valueOf))
	case *build.DictExpr:
		if members, ok := membersOf(e); ok {
			return cty.ObjectVal(members)
		}
	}
	return cty.DynamicVal
}

// membersOf returns the entries of a dictionary, which may be absent. ok is false if it or a key is computed.
func membersOf(e build.Expr) (members map[string]cty.Value, ok bool) {
	members = map[string]cty.Value{}
	dict, ok := e.(*build.DictExpr)
	if !ok {
		return members, e == nil
	}
	for _, entry := range dict.List {
		key, ok := entry.Key.(*build.StringExpr)
		if !ok {
			return members, false
		}
		members[key.Value] = valueOf(entry.Value)
	}
	return members, true
}

package buildgen

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/statelink"
)

// fileLabels returns the labels in an attribute of a root, and whether these are all.
func (r *root) fileLabels(t *tree, attribute string) (labels []string, isComplete bool) {
	head, tail := splitSum(r.attribute(t, attribute))
	if tail == nil {
		return nil, head == nil
	}
	for _, e := range tail.List {
		if text, ok := e.(*build.StringExpr); ok {
			labels = append(labels, text.Value)
		}
	}
	return labels, head == nil && len(labels) == len(tail.List)
}

// files returns the absolute paths of the files in an attribute, and whether the checkout has them all.
func (r *root) files(t *tree, attribute string) (files []string, isComplete bool) {
	labels, isComplete := r.fileLabels(t, attribute)
	for _, text := range labels {
		file := path.Join(r.pkg.splitLabel(text))
		isComplete = isComplete && t.hasFile(file)
		files = append(files, t.abs(file))
	}
	return files, isComplete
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
		var elements []cty.Value
		for _, element := range e.List {
			elements = append(elements, valueOf(element))
		}
		return cty.TupleVal(elements)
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

// evaluator finds the states of roots.
type evaluator struct {
	tree     *tree
	values   statelink.Files
	findings *Findings
}

// evaluate returns the state of a root with a valid module, and the states that it reads.
func (e evaluator) evaluate(r *root) *statelink.Evaluated {
	if r.evaluated == nil {
		described := statelink.Root{
			Label: r.label(), Checkout: e.tree.top, Dir: e.tree.abs(r.module.path), PackageDir: e.tree.abs(r.pkg.path),
			Deployment: r.module.read.Deployment,
		}
		describeValues(e.tree, r, &described)
		describeState(e.tree, r, &described)
		describeEnv(e.tree, r, &described)
		r.evaluated = statelink.Evaluate(described, e.values)
		for _, file := range r.evaluated.Unreadable {
			if name, _ := filepath.Rel(e.tree.top, file); e.tree.hasFile(filepath.ToSlash(name)) {
				e.findings.warn("%s cannot be parsed, so sync does not know the states that it leads to", filepath.ToSlash(name))
			}
		}
	}
	return r.evaluated
}

// defaultState returns the state that a root without attributes would have.
func (e evaluator) defaultState(d *directory) statelink.State {
	return e.evaluate(&root{pkg: d, module: d}).State
}

func describeValues(t *tree, r *root, into *statelink.Root) {
	files, areFilesKnown := r.files(t, varFiles)
	into.VarFiles = append(statelink.AutoLoaded(into.Dir, sorted(r.module.files)), files...)
	variables, areVariablesKnown := membersOf(r.attribute(t, "tfvars"))
	into.Variables = variables
	into.UnknownValues = !areFilesKnown || !areVariablesKnown
	for _, attribute := range []string{"tfvars_deps", "tfvars_from"} {
		computed, ok := membersOf(r.attribute(t, attribute))
		into.UnknownValues = into.UnknownValues || !ok
		for name := range computed {
			variables[name] = cty.DynamicVal
		}
	}
}

func describeState(t *tree, r *root, into *statelink.Root) {
	var areFilesKnown, areSettingsKnown bool
	into.BackendFiles, areFilesKnown = r.files(t, backendFiles)
	into.BackendConfig, areSettingsKnown = membersOf(r.attribute(t, "backend_config"))
	backends, isBackendKnown := membersOf(r.attribute(t, "backend"))
	for kind, settings := range backends {
		if isBackendKnown = settings.Type().IsObjectType(); isBackendKnown {
			into.Backend = &config.Backend{Type: kind, Settings: settings.AsValueMap()}
		}
	}
	workspace := r.attribute(t, "workspace")
	if text, ok := workspace.(*build.StringExpr); ok {
		into.Workspace = text.Value
	}
	isWorkspaceKnown := workspace == nil || into.Workspace != ""
	into.UnknownState = slices.Contains([]bool{areFilesKnown, areSettingsKnown, isBackendKnown, isWorkspaceKnown}, false)
}

func describeEnv(t *tree, r *root, into *statelink.Root) {
	variables, isKnown := membersOf(r.attribute(t, "env"))
	into.Env = map[string]string{}
	for name, value := range variables {
		if value.Type() == cty.String {
			into.Env[name] = value.AsString()
		} else if strings.HasPrefix(name, "TF_") {
			isKnown = false
		}
	}
	if !isKnown {
		into.UnknownValues = true
		into.UnknownState = true
	}
}

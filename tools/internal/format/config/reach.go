package config

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Reach is what the plan of a root module may read: local modules, other files, and states.
type Reach struct {
	Modules   []string       // the absolute directories of its local modules, transitively. They need not exist
	Paths     []fileref.Path // that its expressions name
	Unknown   []string       // the extension or "" of each file whose directory cannot be computed
	Mentioned []string       // the absolute paths in its other text; see [Loader.MentionedPaths]
	Written   []Written

	Backend    *Backend // nil if it has none
	References []Reference
	Likely     []Reference // the References if no script overrides an uncertain variable; nil if there is no such variable

	HasResources bool // it has a resource or a call
	RunsProgram  bool // with data "external"
}

// reach returns that of a root whose calls have been followed. It is nil without Options.Reach.
func (l *Loader) reach(r *root) *Reach {
	if !l.Reach || r.scope == nil {
		return nil
	}
	found := r.paths.Result()
	reach := &Reach{Paths: found.Paths, Unknown: found.Unknown, HasResources: r.scope.module.hasResources()}
	reach.Written, reach.RunsProgram = r.written, slices.Contains(r.types, "external")
	if found.HasOpenSource || r.revisited > maxInstances {
		reach.Unknown = append(reach.Unknown, "")
	}
	for _, c := range slices.Concat(r.local, r.inSource) {
		reach.Modules = append(reach.Modules, filepath.Join(r.Base, c.Dir))
	}
	slices.Sort(reach.Modules)
	reach.Modules = slices.Compact(reach.Modules)
	reach.Mentioned = l.mentionedBeside(r, slices.Concat(found.Patterned, found.Read))
	deployment, values := r.deployment(), r.scope.rootValues()
	reach.Backend, reach.References = deployment.Evaluate(values)
	if assumed := r.scope.inputs.assumed; len(assumed) > 0 {
		for name, in := range assumed {
			if values.Variables[name] = in.value; in.value.Type() == cty.NilType {
				delete(values.Variables, name)
			}
		}
		_, reach.Likely = deployment.Evaluate(values)
	}
	return reach
}

func (m *module) hasResources() bool {
	isResource := func(address string) bool { return strings.HasPrefix(address, "resource ") }
	return len(m.calls) > 0 || xslices.Any(maps.Keys(m.blocks), isResource)
}

// mentionedBeside returns the paths in the text of a root's modules, without some expressions and the sources of calls. A source names a
// module, whose README is no input.
func (l *Loader) mentionedBeside(r *root, known []hcl.Range) []string {
	dirs := slices.Sorted(maps.Keys(r.tree.modules))
	for _, dir := range dirs {
		calls := r.tree.modules[dir].calls
		for _, address := range slices.Sorted(maps.Keys(calls)) {
			if source := calls[address].arguments["source"]; source != nil {
				known = append(known, source.Range)
			}
		}
	}
	arguments := slices.Clone(r.Inputs.Arguments)
	for _, variable := range r.Inputs.Environ {
		if strings.HasPrefix(variable, "TF_VAR_") {
			arguments = append(arguments, Argument{Assignment: variable})
		}
	}
	return l.mentionedPaths(known, filepath.ToSlash(r.dir), xslices.Map(dirs, filepath.ToSlash), arguments)
}

// rootValues returns the values that the inputs give to the variables of a root module.
func (s *scope) rootValues() Values {
	values := Values{Variables: map[string]cty.Value{}}
	for name := range s.module.variables {
		if input, isGiven := s.inputs.find(name); isGiven {
			values.Variables[name] = input.value
		}
	}
	return values
}

// backendHeader matches the first line of a backend or cloud block in either syntax, unless that line is a comment.
var backendHeader = lazyregexp.New(`(?m)^[^#/\n]*?(?:\bbackend"?\s*(?::\s*\{\s*|\s)"?([\w-]+)"?\s*:?\s*\{|\b(cloud)"?\s*:?\s*\{)`)

// BackendInText returns the type of the backend in the text of a configuration file, or "". In an invalid file, it searches the lines.
func BackendInText(name, text string) string {
	match := backendHeader.FindStringSubmatch(text)
	if match == nil {
		return ""
	}
	f, diags := hclfile.ParseText(text, name)
	if len(diags) > 0 {
		return match[1] + match[2]
	}
	m := (&gatherer{Tool: provider.OpenTofu}).readBodies(map[string]hcl.Body{filepath.Base(name): f.Body})
	return cmp.Or(evaluateBackend(m.backend, hclfile.Constant), &Backend{}).Type
}

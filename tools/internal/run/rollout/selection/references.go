package selection

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/statelink"
	"rules_tf_mirror/tools/internal/run/rollout/graph"
)

// Unresolved describes the references to other states that the order of the graph's roots may not account for: those
// that name no known root, and those whose reader is not ordered after the root that they name.
func (s *Selection) Unresolved(c Criteria) ([]string, error) {
	options, err := c.Options()
	if err != nil {
		return nil, err
	}
	unordered, unresolved := s.references(s.evaluate(options))
	lines := statelink.Describe(unresolved)
	for _, l := range unordered {
		lines = append(lines, l.String()+", which is not in its after")
	}
	return lines, nil
}

// warnOfReaders names the roots that may read the state of a selected one, and are not ordered after it.
func (s *Selection) warnOfReaders(options config.Options) {
	if len(s.Labels) == 0 {
		return
	}
	roots := s.evaluate(options)
	unordered, unresolved := s.references(roots)
	var readers []string
	for _, l := range unordered {
		if s.reasons[l.Upstream] != "" {
			readers = append(readers, l.String())
		}
	}
	changesUnknownState := slices.ContainsFunc(roots, func(e *statelink.Evaluated) bool {
		return s.reasons[e.Label] != "" && !e.State.Address.IsKnown()
	})
	for _, u := range unresolved {
		mayReadSelected := !u.IsStatic || changesUnknownState
		if mayReadSelected && s.reasons[u.Reader] == "" && !s.hasOrder(u.Reader) {
			readers = append(readers, u.Reader+" reads an unknown state")
		}
	}
	if slices.Sort(readers); len(readers) > 0 {
		s.Warnings = append(s.Warnings, fmt.Sprintf("roots that use terraform_remote_state or tfe_outputs may keep outdated values, "+
			"since only after selects and orders them: %s. Add `# gazelle:tf_infer_order` to the top-level BUILD file and run sync, "+
			"or write after; `after = [],  # keep` says that there is no order", strings.Join(slices.Compact(readers), ", ")))
	}
}

func (s *Selection) hasOrder(label string) bool {
	return len(s.Graph.Upstream([]string{label})[label]) > 0 || s.hasKeptOrder(label)
}

// evaluate returns the states of the graph's roots and their references, or nothing if none reads a state.
func (s *Selection) evaluate(options config.Options) (evaluated []*statelink.Evaluated) {
	roots := s.describeRoots(options)
	if !slices.ContainsFunc(roots, func(r statelink.Root) bool { return r.Deployment.ReadsState }) {
		return nil
	}
	files := statelink.Files{}
	for _, r := range roots {
		evaluated = append(evaluated, statelink.Evaluate(r, files))
	}
	return evaluated
}

// references returns the links among roots that the graph does not order, and the references that are no links.
func (s *Selection) references(roots []*statelink.Evaluated) (unordered []statelink.Link, unresolved []statelink.Unresolved) {
	var labels []string
	for _, e := range roots {
		labels = append(labels, e.Label)
	}
	links, unresolved := statelink.Resolve(roots)
	return slices.DeleteFunc(links, statelink.Order(s.Graph.Upstream(labels)).Has), unresolved
}

// describeRoots reads the configurations of the graph's roots, and of the roots before them.
func (s *Selection) describeRoots(o config.Options) (roots []statelink.Root) {
	o = config.Options{Tool: o.Tool, Base: s.workspace, Install: config.InstallNothing}
	var jobs []config.Job
	jobOf := map[string]int{} // by directory
	s.Graph.Walk(s.Graph.Roots, func(label string, rule *graph.Rule) bool {
		if !rule.IsRoot() || label != rule.Label || s.Graph.Module(rule) == nil {
			return true
		}
		dir, _ := s.Graph.Directory(s.Graph.Module(rule), o.Tool)
		r := s.describe(rule, filepath.Join(s.workspace, dir))
		if _, known := jobOf[r.Dir]; !known {
			jobOf[r.Dir] = len(jobs)
			jobs = append(jobs, config.Job{Dir: r.Dir, Options: o})
		}
		roots = append(roots, r)
		return true
	})
	read := config.ReadAll(jobs)
	for i, r := range roots {
		roots[i].Deployment = read[jobOf[r.Dir]].Deployment
	}
	return roots
}

func (s *Selection) describe(rule *graph.Rule, dir string) statelink.Root {
	r := statelink.Root{
		Label: rule.Label, Checkout: s.workspace, Dir: dir, PackageDir: filepath.Join(s.workspace, graph.Package(rule.Label)),
		Variables: decode(rule.Attribute("tfvars").Text), BackendConfig: decode(rule.Attribute("backend_config").Text),
		Workspace: rule.Attribute("workspace").Text, Env: map[string]string{},
	}
	var names []string
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	r.VarFiles, r.UnknownValues = s.files(rule.Attribute("var_files").List)
	r.VarFiles = append(statelink.AutoLoaded(dir, names), r.VarFiles...)
	r.BackendFiles, r.UnknownState = s.files(rule.Attribute("backend_files").List)
	for kind, settings := range decode(rule.Attribute("backend").Text) {
		if settings.Type().IsObjectType() {
			r.Backend = &config.Backend{Type: kind, Settings: settings.AsValueMap()}
		}
	}
	for _, entry := range rule.Attribute("env").Dict {
		r.Env[entry.Key] = entry.Value
	}
	return r
}

func (s *Selection) files(labels []string) (files []string, generated bool) {
	files, generated = s.Graph.Files(labels)
	for i, name := range files {
		files[i] = filepath.Join(s.workspace, name)
	}
	return files, generated || slices.ContainsFunc(labels, graph.IsExternal)
}

// decode returns the members of an attribute that the macro has encoded as a JSON object.
func decode(text string) map[string]cty.Value {
	var object ctyjson.SimpleJSONValue
	if json.Unmarshal([]byte(text), &object) != nil || !object.Type().IsObjectType() {
		return nil
	}
	return object.AsValueMap()
}

package deployment

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/stateaddr"
)

// Shared is a state that roots with different modules or values have. Each would destroy the resources of the others.
type Shared struct {
	State  stateaddr.Address
	Labels []string
	// IsDefault says that the roots are of one module and leave their state to the user, who may select a workspace for each.
	IsDefault bool
}

// String returns a warning.
func (s Shared) String() string {
	return fmt.Sprintf("%s are roots with different modules or variables and one state, %s, so each would destroy the resources of the "+
		"other. //tf:roots applies neither. If one is a copy, give it its own key, path or workspace", strings.Join(s.Labels, " and "), s.State)
}

// FindShared compares the addresses that the code alone determines.
func (e *Evaluator) FindShared(all []*Evaluated) (shared []Shared) {
	index, byLabel := Index{}, map[string]Deployment{}
	for _, root := range all {
		if root.State.IsDetermined() {
			index.Add(root)
			byLabel[root.Label] = root.Deployment
		}
	}
	for _, root := range all {
		labels := index.Find(root.State.Address)
		if first(labels) != root.Label {
			continue
		}
		conflicts := func(label string) bool { return !e.AreAliases(root.Deployment, byLabel[label]) }
		setsState := func(label string) bool { return !LeaveStateToUser(root.Deployment, byLabel[label]) }
		if slices.ContainsFunc(labels[1:], conflicts) {
			shared = append(shared, Shared{State: root.State.Address, Labels: labels, IsDefault: !slices.ContainsFunc(labels, setsState)})
		}
	}
	return shared
}

// LeaveStateToUser reports whether two roots are of one module, and no attribute has a say in their addresses.
func LeaveStateToUser(a, b Deployment) bool {
	return a.Module == b.Module && !a.namesState() && !b.namesState()
}

// namesState reports whether an attribute has a say in the address.
func (d Deployment) namesState() bool {
	hasSettings := d.Backend != nil || len(d.BackendFiles)+len(d.BackendConfig)+len(d.flags("init", "backend-config")) > 0
	return hasSettings || d.Workspace != "" || d.Env["TF_WORKSPACE"] != ""
}

// AreAliases reports whether two roots are ways to run one deployment, as with other credentials or another version of the tool.
// In one package they need an env of their own to be loaded at all, so what that sets is deliberate.
func (e *Evaluator) AreAliases(a, b Deployment) bool {
	if a.Module != b.Module {
		return false
	}
	areNeighbors := Package(a.Label) == Package(b.Label)
	if areNeighbors {
		a.Env, b.Env = nil, nil
	}
	valuesOf := func(d Deployment) (values cty.Value, areKnown bool) {
		files := slices.Concat(e.modules[d.Module].autoLoaded, d.VarFiles)
		values = cty.ObjectVal(e.variables(d, files))
		return values, values.IsWhollyKnown() && !d.UnknownValues && len(e.unreadable(files)) == 0
	}
	valuesA, knowsA := valuesOf(a)
	valuesB, knowsB := valuesOf(b)
	return valuesA.RawEquals(valuesB) && (areNeighbors || knowsA && knowsB)
}

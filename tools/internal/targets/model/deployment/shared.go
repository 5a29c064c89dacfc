package deployment

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/stateaddr"
)

// Shared is a state that roots with different modules or values have. Each would destroy the resources of the others.
type Shared struct {
	State  stateaddr.Address
	Labels []string
	// IsDefault says that the roots are of one module and leave their state to the user, who may select a workspace for each.
	IsDefault bool
	Owners    []string // those of Labels that had the state first, and may still change it
}

// String returns a warning.
func (s Shared) String() string {
	return fmt.Sprintf("%s are roots with different modules or variables and one state, %s, so each would destroy the resources of the "+
		"other. Only the root that had it first can be applied. If one is a copy, give it its own key, path or workspace",
		strings.Join(s.Labels, " and "), s.State)
}

// FindShared compares the addresses that the code alone determines. hadState, which may be nil, tells the roots that had theirs before.
func (e *Evaluator) FindShared(all []*Evaluated, hadState func(label string) bool) (shared []Shared) {
	index, byLabel := stateaddr.Index{}, map[string]Deployment{}
	for _, root := range all {
		if root.State.IsDetermined() {
			index.Add(root.Label, root.State.Address)
			byLabel[root.Label] = root.Deployment
		}
	}
	for _, root := range all {
		labels := index.Find(root.State.Address)
		if len(labels) == 0 || labels[0] != root.Label {
			continue
		}
		conflicts := func(label string) bool { return !e.AreAliases(root.Deployment, byLabel[label]) }
		setsState := func(label string) bool { return !LeaveStateToUser(root.Deployment, byLabel[label]) }
		if !slices.ContainsFunc(labels[1:], conflicts) {
			continue
		}
		owners := slices.DeleteFunc(slices.Clone(labels), func(label string) bool { return hadState == nil || !hadState(label) })
		if slices.ContainsFunc(owners, func(label string) bool {
			return label != owners[0] && !e.AreAliases(byLabel[owners[0]], byLabel[label])
		}) {
			owners = nil
		}
		isDefault := !slices.ContainsFunc(labels, setsState)
		shared = append(shared, Shared{State: root.State.Address, Labels: labels, IsDefault: isDefault, Owners: owners})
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
	areNeighbors := bazellabel.Package(a.Label) == bazellabel.Package(b.Label)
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

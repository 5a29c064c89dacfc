package tgunits

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// decisiveInputs returns the inputs of an evaluated unit if they change which modules it calls, and otherwise nil.
func (u *unit) decisiveInputs(t *buildtree.Tree, known map[string]string) *config.Inputs {
	hasOwnCalls := u.source.Source != "" && len(u.Configuration)+len(u.source.Generated) > 0
	if len(known) == 0 || u.source.Dir == "" && !hasOwnCalls {
		return nil
	}
	inputs := &config.Inputs{}
	for _, name := range slices.Sorted(maps.Keys(known)) {
		inputs.Environ = append(inputs.Environ, "TF_VAR_"+name+"="+known[name])
	}
	if !u.source.CallsDependOn(inputs, t.Tool) {
		return nil
	}
	return inputs
}

// hasModuleRule reports whether Bazel also loads the unit's directory, without the inputs.
func (u *unit) hasModuleRule() bool { return u.File != nil && len(u.RulesOf(buildtree.ModuleKind)) > 0 }

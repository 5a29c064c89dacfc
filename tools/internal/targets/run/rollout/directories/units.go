package directories

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// rendered is the part of `terragrunt render --json` that decides whether a unit may be applied. It is zero for a root module.
type rendered struct {
	isKnown bool
	Exclude struct {
		If      bool
		Actions []string
	}
	Dependency map[string]dependency
}

type dependency struct {
	Path         string `json:"config_path"`
	Enabled      *bool
	Skip         bool
	Mocks        map[string]json.RawMessage `json:"mock_outputs"`
	MockCommands []string                   `json:"mock_outputs_allowed_terraform_commands"`
	Strategy     string                     `json:"mock_outputs_merge_strategy_with_state"`
	Merges       bool                       `json:"mock_outputs_merge_with_state"`
}

// render asks Terragrunt for the configuration of a unit, if that is needed. It costs as much as reading the unit's dependencies.
func (d *directory) render(ctx context.Context, isNeeded bool) (unit rendered, err error) {
	if !isUnit(d.Directory) || !isNeeded {
		return unit, nil
	}
	args := append([]string{"render", "--json"}, terragruntFlags...)
	out, err := d.query(ctx, "render", newCommand(d.Program, tfcli.Invocation{Dir: d.path(d.Name), Args: args, Environ: d.environ}))
	if err == nil {
		err = tfcli.DecodeOutput(out, &unit)
	}
	unit.isKnown = err == nil
	return unit, err
}

// isExcluded reports whether the team has excluded the unit from deployments. Only `run --all` obeys that by itself.
func (r rendered) isExcluded() bool {
	return r.Exclude.If && slices.ContainsFunc(r.Exclude.Actions, func(action string) bool {
		return slices.Contains([]string{"all", "all_except_output", "plan", "apply"}, action)
	})
}

// isOnlyTemplate reports whether a unit exists only to be copied by a stack. Its code may not tell, but its state does.
func (d *directory) isOnlyTemplate(ctx context.Context) (bool, error) {
	if !d.IsTemplate {
		return false, nil
	}
	state, err := d.pullState(ctx)
	if err != nil {
		return false, fmt.Errorf("%w. If %s is only the template of a stack, leave it out with --root=-//%[2]s", err, d.Name)
	}
	if state.IsEmpty() {
		fmt.Fprintf(d.log, "Warning: %s is the template of a stack, and has no state of its own, so it is not deployed.\n"+
			"To deploy it too, apply it once by hand. To leave it out, pass --root=-//%[1]s\n", d.Name)
	}
	return state.IsEmpty(), nil
}

// mocksOf names the outputs that a plan may have taken from mocks, unless the team has allowed those for an apply. It is "" for none.
func (d *directory) mocksOf(unit rendered) string {
	isWarned := d.log.Log().WarnsOfMocks()
	if !unit.isKnown && isWarned {
		return "a dependency"
	}
	for _, name := range slices.Sorted(maps.Keys(unit.Dependency)) {
		dep := unit.Dependency[name]
		reading, isRead := d.request.Known[d.unitOf(dep)]
		isMocked := false
		switch isUnread := dep.Skip || dep.Enabled != nil && !*dep.Enabled; {
		case len(dep.Mocks) == 0:
		case isUnread:
			isMocked = !slices.Contains(dep.MockCommands, "apply")
		case !isRead:
			isMocked = isWarned
		case len(reading.Outputs) == 0:
			isMocked = true
		case dep.mergedOutput(reading.Outputs) != "": // Terragrunt does not warn of that
			return "dependency." + name + ".outputs." + dep.mergedOutput(reading.Outputs)
		}
		if isMocked {
			return "dependency." + name
		}
	}
	return ""
}

// unitOf returns the directory of a dependency, relative to the workspace. Its path may name the unit's file.
func (d *directory) unitOf(dep dependency) string {
	name := fsutil.Relative(fsutil.RealPath(d.Workspace), fsutil.RealPath(fsutil.Absolute(d.path(d.Name), dep.Path)))
	if strings.HasSuffix(name, ".hcl") || strings.HasSuffix(name, ".hcl.json") {
		return path.Dir(name)
	}
	return name
}

// mergedOutput returns an output whose value Terragrunt takes, wholly or in part, from a mock although the dependency has outputs.
// Nothing tells whether the unit uses it.
func (dep dependency) mergedOutput(outputs tfcli.Outputs) string {
	merges := dep.Merges || dep.Strategy != "" && dep.Strategy != "no_merge"
	allowsPlan := len(dep.MockCommands) == 0 || slices.Contains(dep.MockCommands, "plan")
	if !merges || !allowsPlan {
		return ""
	}
	return xslices.Find(slices.Sorted(maps.Keys(dep.Mocks)), func(name string) bool {
		output, isReal := outputs[name]
		return !isReal || dep.Strategy == "deep_map_only" && lacksKeys(output.Value, dep.Mocks[name])
	})
}

// lacksKeys reports whether two values are maps, and the mock has a key that the real one lacks, at any depth.
func lacksKeys(value, mock json.RawMessage) bool {
	var members, mocks map[string]json.RawMessage
	if json.Unmarshal(value, &members) != nil || json.Unmarshal(mock, &mocks) != nil {
		return false
	}
	return xslices.Any(maps.Keys(mocks), func(key string) bool { return members[key] == nil || lacksKeys(members[key], mocks[key]) })
}

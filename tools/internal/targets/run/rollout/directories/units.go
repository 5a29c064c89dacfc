package directories

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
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

// usesMocks reports whether a plan with some variables has a mock output that the team has not allowed for an apply.
func (d *directory) usesMocks(unit rendered, variables map[string]json.RawMessage) bool {
	isWarned := d.log.Log().WarnsOfMocks()
	if !unit.isKnown {
		return isWarned
	}
	for _, dep := range unit.Dependency {
		reading, isRead := d.request.Known[d.unitOf(dep)]
		var uses bool
		switch isUnread := dep.Skip || dep.Enabled != nil && !*dep.Enabled; {
		case len(dep.Mocks) == 0:
		case isUnread:
			uses = !slices.Contains(dep.MockCommands, "apply")
		case !isRead:
			uses = isWarned
		case len(reading.Outputs) == 0:
			uses = true
		default: // Terragrunt may merge the mocks with the real outputs, and does not warn of that
			uses = dep.fillsGaps(reading.Outputs, variables)
		}
		if uses {
			return true
		}
	}
	return false
}

// unitOf returns the directory of a dependency, relative to the workspace. Its path may name the unit's file.
func (d *directory) unitOf(dep dependency) string {
	name := fsutil.Relative(fsutil.RealPath(d.Workspace), fsutil.RealPath(fsutil.Absolute(d.path(d.Name), dep.Path)))
	if strings.HasSuffix(name, ".hcl") || strings.HasSuffix(name, ".hcl.json") {
		return path.Dir(name)
	}
	return name
}

// fillsGaps reports whether any variable contains the mock of an output that the dependency lacks.
func (dep dependency) fillsGaps(outputs tfcli.Outputs, variables map[string]json.RawMessage) bool {
	for name, mock := range dep.Mocks {
		if _, isReal := outputs[name]; isReal || !dep.merges() {
			continue
		}
		for _, value := range variables {
			if text := bytes.Trim(mock, `"`); len(text) > 0 && bytes.Contains(value, text) {
				return true
			}
		}
	}
	return false
}

func (dep dependency) merges() bool {
	return dep.Merges || dep.Strategy != "" && dep.Strategy != "no_merge"
}

package tfcli

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"
)

// Counts are the numbers of resources in a plan. Unlike in terraform's own summary, a replacement counts only once.
type Counts struct {
	Add     int `json:"add"`
	Change  int `json:"change"`
	Replace int `json:"replace"`
	Destroy int `json:"destroy"`

	// A resource that is imported or moved also counts above if it changes.

	Import int `json:"import,omitempty"`
	Move   int `json:"move,omitempty"`
	Forget int `json:"forget,omitempty"`
	Invoke int `json:"invoke,omitempty"` // actions
}

// Change is what a plan does to a resource or an output. It has no values: providers and terraform_data copy secrets
// into attributes that are not marked as sensitive.
type Change struct {
	Action     string   `json:"action"`
	Address    string   `json:"address"`
	Attributes []string `json:"attributes,omitempty"` // that change, or that force the replacement
}

// actions lists the values of Change.Action, the most destructive first.
var actions = []string{"destroy", "replace", "forget", "change", "add", "invoke", "import", "move", "output"}

// IsOutput reports whether an output changes.
func (c Change) IsOutput() bool { return c.Action == "output" }

// IsDestructive reports whether an object is destroyed or leaves the state.
func (c Change) IsDestructive() bool {
	return slices.Index(actions, c.Action) <= slices.Index(actions, "forget")
}

// Count counts changes by their action.
func Count(changes []Change) *Counts {
	n := map[string]int{}
	for _, change := range changes {
		n[change.Action]++
	}
	return &Counts{
		Add: n["add"], Change: n["change"], Replace: n["replace"], Destroy: n["destroy"],
		Import: n["import"], Move: n["move"], Forget: n["forget"], Invoke: n["invoke"],
	}
}

// ReadChanges returns the changes in the JSON of a plan, the most destructive first.
func ReadChanges(text []byte) (changes []Change, err error) {
	var plan tfjson.Plan
	plan.UseJSONNumber(true)
	if err := plan.UnmarshalJSON(text); err != nil {
		return nil, fmt.Errorf("invalid plan JSON: %w", err)
	}
	for _, resource := range plan.ResourceChanges {
		changes = append(changes, changesOf(resource)...)
	}
	for _, invocation := range plan.ActionInvocations {
		changes = append(changes, Change{Action: "invoke", Address: invocation.Address})
	}
	for name, output := range plan.OutputChanges {
		if !output.Actions.NoOp() {
			changes = append(changes, Change{Action: "output", Address: name})
		}
	}
	return sortChanges(changes), nil
}

func sortChanges(changes []Change) []Change {
	slices.SortFunc(changes, func(a, b Change) int {
		return cmp.Or(slices.Index(actions, a.Action)-slices.Index(actions, b.Action), strings.Compare(a.Address, b.Address))
	})
	return changes
}

func changesOf(resource *tfjson.ResourceChange) (changes []Change) {
	if resource.Change == nil || resource.Mode != tfjson.ManagedResourceMode {
		return nil
	}
	if action := actionOf(resource.Change.Actions); action != "" {
		changes = append(changes, Change{action, resource.Address, changedAttributes(resource.Change)})
	}
	if resource.Change.Importing != nil {
		changes = append(changes, Change{Action: "import", Address: resource.Address})
	}
	if resource.PreviousAddress != "" {
		changes = append(changes, Change{Action: "move", Address: resource.Address})
	}
	return changes
}

func actionOf(a tfjson.Actions) string {
	switch {
	case a.NoOp():
		return ""
	case a.Delete():
		return "destroy"
	case len(a) > 1: // create, with delete or forget
		return "replace"
	case a.Forget():
		return "forget"
	case a.Create():
		return "add"
	}
	return "change"
}

// changedAttributes returns top-level names only. They are part of the schema, whereas the keys of a map may be secret.
func changedAttributes(change *tfjson.Change) []string {
	names := map[string]bool{}
	for _, path := range change.ReplacePaths {
		if steps, _ := path.([]any); len(steps) > 0 {
			names[fmt.Sprint(steps[0])] = true
		}
	}
	if change.Actions.Update() {
		before, _ := change.Before.(map[string]any)
		after, _ := change.After.(map[string]any)
		for name, old := range before {
			if now, known := after[name]; !known || !reflect.DeepEqual(old, now) {
				names[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

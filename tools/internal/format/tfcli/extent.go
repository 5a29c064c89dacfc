package tfcli

import (
	"encoding/json"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Extent marks the plans that concern a root as a whole. Code that has lost its state gives one, as does code that has got the
// state of another root.
type Extent struct {
	StartsEmpty bool `json:"starts_empty,omitempty"` // the state has neither resources nor outputs, also if the plan adds none
	LosesAll    bool `json:"loses_all,omitempty"`    // the state has resources, and each is destroyed, replaced or forgotten
}

// Prior is the size of the state from which a plan starts. It is zero if that is unknown.
type Prior struct {
	Empty   bool `json:",omitempty"`
	Objects int  `json:",omitempty"` // instances of managed resources, including deposed ones
}

// Prior returns the size of a state.
func (s State) Prior() Prior {
	prior := Prior{Empty: s.IsEmpty()}
	for _, resource := range s.Resources {
		var instances []struct{}
		if resource.Mode == "managed" && json.Unmarshal(resource.Instances, &instances) == nil {
			prior.Objects += len(instances)
		}
	}
	return prior
}

// Extent returns the extent of a plan that destroys, replaces or forgets a number of objects.
func (p Prior) Extent(losses int) Extent {
	return Extent{StartsEmpty: p.Empty, LosesAll: p.Objects > 0 && losses >= p.Objects}
}

// Losses counts the destructive changes.
func Losses(changes []Change) (n int) {
	return xslices.Count(changes, Change.IsDestructive)
}

// Field numbers and values of the messages Plan, ResourceInstanceChange and Change in planfile.proto.
const (
	resourceChangesField = 3
	addressField         = 13
	changeField          = 9
	actionField          = 1

	firstDestructiveAction = 5 // delete; the later ones replace or forget
)

// unmanagedAddress matches data sources, and the ephemeral resources that tofu lists with an action of their own.
var unmanagedAddress = lazyregexp.New(`^(module\.[^.\[]+(\[(\d+|"([^"\\]|\\.)*")\])?\.)*(data|ephemeral)\.`)

// readLosses is Losses for the message Plan. It spares a run of `show -json`, which would start every provider again.
func readLosses(message []byte) (n int) {
	for _, resource := range fields(message, resourceChangesField) {
		action := field(field(resource, changeField), actionField)
		isDestructive := len(action) == 1 && action[0] >= firstDestructiveAction
		if isDestructive && !unmanagedAddress.Match(field(resource, addressField)) {
			n++
		}
	}
	return n
}

package deployment

import (
	"fmt"

	"rules_tf_mirror/tools/internal/format/stateaddr"
)

// Snapshot has the roots of a workspace at one time. Addresses alone make a valid one.
type Snapshot struct {
	Addresses map[string]stateaddr.Address // by label; zero if it is unknown
	Modules   map[string]string            // their directories, by label
	Abandoned []string                     // as in Deployment, of all roots
}

// SnapshotOf returns what the code says.
func SnapshotOf(all []*Evaluated) Snapshot {
	s := Snapshot{Addresses: map[string]stateaddr.Address{}, Modules: map[string]string{}}
	for _, e := range all {
		s.Addresses[e.Label] = e.State.Outline()
		s.Modules[e.Label] = e.Module
		s.Abandoned = append(s.Abandoned, e.Abandoned...)
	}
	return s
}

// Former is a root as it was before.
type Former struct {
	Label string            `json:"label"`
	State stateaddr.Address `json:"state"`
}

// Declaration returns the attribute by which a root starts without this state.
func (f Former) Declaration() string { return fmt.Sprintf("abandoned_states = [%q]", f.Location()) }

// Location returns the state as abandoned_states names it.
func (f Former) Location() string {
	if f.State.IsKnown() {
		return f.State.Location
	}
	return f.State.String()
}

// Orphan is a state that had a root and now has none.
type Orphan struct {
	Former
	Successor string `json:"successor,omitempty"` // the root that continues it, with another address
	Uncertain bool   `json:"uncertain,omitempty"` // as in Relocation
}

// String returns a warning.
func (o Orphan) String() string {
	text := fmt.Sprintf("no root has the state %s any more, which %s had", o.State, o.Label)
	if o.Successor == "" || o.Uncertain {
		return text + ". If it has resources, they remain"
	}
	return fmt.Sprintf("%s. %s has another address now", text, o.Successor)
}

// Relocation says that a root, possibly under another label, had another address.
type Relocation struct {
	Former
	Holder    string `json:"holder,omitempty"`     // a root that has the former address now
	TakenFrom string `json:"taken_from,omitempty"` // another root that had the present address
	Rival     string `json:"rival,omitempty"`      // another new root that may just as well continue the former one
	Uncertain bool   `json:"uncertain,omitempty"`  // nothing relates the two roots, except that one came when the other went
}

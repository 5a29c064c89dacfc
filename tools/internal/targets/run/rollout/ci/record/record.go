// Package record keeps what CI has applied, and the states that it could not save, in refs of the repository. Clones do not fetch
// these refs.
package record

import (
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

const schema = 1

// LastApply describes the last apply. The zero value says that there was none.
type LastApply struct {
	Schema   int             `json:"schema"`
	Commit   string          `json:"commit,omitempty"`
	Complete bool            `json:"complete"`           // every root in Scope is as Commit describes it
	Scope    string          `json:"scope,omitempty"`    // the patterns and tags; empty for all roots
	Approval string          `json:"approval,omitempty"` // who gave it, and how
	Roots    map[string]Root `json:"roots"`              // those that may have resources, by label
}

// Root says where a root has its state. An address is zero if it is unknown.
type Root struct {
	Module  string            `json:"module,omitempty"`
	State   stateaddr.Address `json:"state,omitzero"`   // according to the code
	Located stateaddr.Address `json:"located,omitzero"` // with the job's environment; zero until CI has applied the root
}

// Snapshot returns the roots as the code described them.
func (r LastApply) Snapshot() deployment.Snapshot {
	s := deployment.Snapshot{Addresses: map[string]stateaddr.Address{}, Modules: map[string]string{}}
	for label, root := range r.Roots {
		s.Addresses[label] = root.State
		s.Modules[label] = root.Module
	}
	return s
}

// Located returns Root.Located by label.
func (r LastApply) Located() map[string]stateaddr.Address {
	addresses := map[string]stateaddr.Address{}
	for label, root := range r.Roots {
		addresses[label] = root.Located
	}
	return addresses
}

// Planning is a successful run of `roots plan`.
type Planning struct {
	Commit, Scope string
	Before, Now   deployment.Snapshot
	Summary       summary.Summary
}

// Started returns the record for the time in which the plans are applied. It forgets no root. A root without a plan keeps its former
// address, because nothing has checked yet that its state has come along.
func (r LastApply) Started(p Planning) LastApply {
	roots := map[string]Root{}
	for _, label := range p.Summary.Deleted {
		roots[label] = Root{}
	}
	maps.Copy(roots, r.Roots)
	for label := range p.Before.Addresses {
		roots[label] = rootOf(p.Before, label, r.Roots[label].Located)
	}
	for _, result := range p.Summary.Roots {
		if result.Status == summary.Planned || result.Status == summary.Unchanged {
			roots[result.Label] = rootOf(p.Now, result.Label, result.State)
		}
	}
	return LastApply{Schema: schema, Commit: p.Commit, Scope: p.Scope, Roots: roots}
}

// Completed returns the record for the time after all plans are applied. It drops the deleted roots.
func (r LastApply) Completed(p Planning) LastApply {
	roots := map[string]Root{}
	for label := range p.Now.Addresses {
		if former := r.Roots[label]; former.Located.Backend != "" {
			roots[label] = former // unless it is selected, it stays where it was last applied
		} else {
			roots[label] = rootOf(p.Now, label, stateaddr.Address{})
		}
	}
	for _, result := range p.Summary.Roots {
		roots[result.Label] = rootOf(p.Now, result.Label, result.State)
	}
	isPartial := slices.ContainsFunc(p.Summary.Roots, func(result summary.Result) bool { return result.Partial })
	return LastApply{Schema: schema, Commit: p.Commit, Complete: !isPartial, Scope: p.Scope, Roots: roots}
}

func rootOf(s deployment.Snapshot, label string, located stateaddr.Address) Root {
	return Root{Module: s.Modules[label], State: s.Addresses[label], Located: located}
}

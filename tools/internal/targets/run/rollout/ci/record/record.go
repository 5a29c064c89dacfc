// Package record keeps what CI has applied, and the states that it could not save, in refs of the repository. Clones do not fetch
// these refs.
package record

import (
	"cmp"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/support/xslices"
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

	// Pending lists the only roots in Scope that may differ from what Commit describes. It is set only without Complete, so that a version
	// which does not know it plans every root. If both are unset, any root may differ.
	Pending []string `json:"pending,omitempty"`
	// Outside has, by directory, the version of each state that Scope is known to read but does not contain.
	Outside map[string]string `json:"outside,omitempty"`
}

// IsBase reports whether a plan may leave out the roots that are not pending, and have not changed since Commit.
func (r LastApply) IsBase() bool { return r.Complete || len(r.Pending) > 0 }

// Root says where a root has its state. An address is zero if it is unknown.
type Root struct {
	Module  string            `json:"module,omitempty"`
	State   stateaddr.Address `json:"state,omitzero"`   // according to the code
	Located stateaddr.Address `json:"located,omitzero"` // with the job's environment; zero until CI has applied the root
	Hotfix  bool              `json:"hotfix,omitempty"` // it is pending, and as summary.Remainder.Hotfixes says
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

// Hotfixes returns the labels of the roots with Root.Hotfix.
func (r LastApply) Hotfixes() []string {
	return xslices.Filter(r.Pending, func(label string) bool { return r.Roots[label].Hotfix })
}

// Planning is a run that has tried to plan all selected roots.
type Planning struct {
	Commit, Scope string
	Before, Now   deployment.Snapshot
	Summary       summary.Summary
	Outside       map[string]string
	Uncommitted   []string // the roots that were planned with edits which Commit lacks
}

// Started returns the record for the time in which the plans are applied. All selected roots are pending, and no root is forgotten. A root
// without a plan keeps its former address, because nothing has checked yet that its state has come along.
func (r LastApply) Started(p Planning) LastApply {
	roots := map[string]Root{}
	for _, label := range p.Summary.Deleted {
		roots[label] = Root{}
	}
	maps.Copy(roots, r.Roots)
	for label := range p.Before.Addresses {
		roots[label] = rootOf(p.Before, label, r.Roots[label].Located)
	}
	var pending []string
	for _, result := range p.Summary.Roots {
		pending = append(pending, result.Label)
		if result.Status == summary.Planned || result.Status == summary.Unchanged {
			roots[result.Label] = rootOf(p.Now, result.Label, result.State)
		}
	}
	slices.Sort(pending)
	return LastApply{Schema: schema, Commit: p.Commit, Scope: p.Scope, Roots: roots, Pending: pending, Outside: p.Outside}
}

// Completed returns the record for the time after all plans are applied. It drops the deleted roots. A root that was targeted, or
// planned with uncommitted edits, stays pending.
func (r LastApply) Completed(p Planning) LastApply {
	roots := map[string]Root{}
	for label := range p.Now.Addresses {
		if former := r.Roots[label]; former.Located.Backend != "" {
			roots[label] = former // unless it is selected, it stays where it was last applied
		} else {
			roots[label] = rootOf(p.Now, label, stateaddr.Address{})
		}
	}
	var left summary.Remainder
	for _, result := range p.Summary.Roots {
		roots[result.Label] = rootOf(p.Now, result.Label, cmp.Or(result.State, r.Roots[result.Label].Located))
		if result.Partial || slices.Contains(p.Uncommitted, result.Label) {
			left.Postponed = append(left.Postponed, result.Label)
		}
	}
	completed := LastApply{Schema: schema, Commit: p.Commit, Complete: true, Scope: p.Scope, Roots: roots, Outside: p.Outside}
	return completed.Leaving(r.Started(p), left)
}

// Leaving takes the result of Completed, and returns the record for an apply that has left some roots pending. Those keep the addresses
// that they have in started. While a root is unfinished, the deleted roots stay too, because it may have to continue one of their states.
func (r LastApply) Leaving(started LastApply, left summary.Remainder) LastApply {
	pending := slices.Concat(left.Unfinished, left.Postponed)
	roots := map[string]Root{}
	if len(left.Unfinished) > 0 {
		maps.Copy(roots, started.Roots)
	}
	maps.Copy(roots, r.Roots)
	for _, label := range pending {
		root, isRecorded := started.Roots[label]
		if root.Hotfix = slices.Contains(left.Hotfixes, label); isRecorded || root.Hotfix {
			roots[label] = root
		} else {
			delete(roots, label)
		}
	}
	r.Roots = roots
	r.Pending = slices.Compact(slices.Sorted(slices.Values(append(pending, r.Pending...))))
	r.Complete = r.Complete && len(r.Pending) == 0
	return r
}

func rootOf(s deployment.Snapshot, label string, located stateaddr.Address) Root {
	return Root{Module: s.Modules[label], State: s.Addresses[label], Located: located}
}

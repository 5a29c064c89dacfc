// Package summary reports a run over many roots: as JSON, as a table and as Markdown. It has no values of resources,
// variables or outputs.
package summary

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/rollout/graph"
	"rules_tf_mirror/tools/internal/run/usercheck"
)

// Status says how far a root has come.
type Status string

// The statuses.
const (
	Unchanged   Status = "unchanged"
	Planned     Status = "planned" // it has changes that are not applied
	Waiting     Status = "waiting" // for an output that does not exist yet
	Applied     Status = "applied"
	Failed      Status = "failed"
	Skipped     Status = "skipped"
	Interrupted Status = "interrupted"
)

// Result is a selected root module, and what has become of it.
type Result struct {
	graph.Node
	Reason  string            `json:"reason,omitempty"` // for which --changed selects it
	Status  Status            `json:"status,omitempty"`
	State   stateaddr.Address `json:"state,omitzero"`
	Partial bool              `json:"partial,omitempty"` // the plan has -target or a similar flag
	Note    string            `json:"note,omitempty"`
	Checks  usercheck.Results `json:"checks,omitempty"`
	Counts  *tfcli.Counts     `json:"counts,omitempty"` // nil if they are unknown
	Changes []tfcli.Change    `json:"changes,omitempty"`

	BeforeApply []string `json:"before_apply,omitempty"` // the labels that run before its plan is applied

	tfcli.Extent
	Former        *deployment.Relocation `json:"former,omitempty"`         // set if its state had another address
	FormerUnknown bool                   `json:"former_unknown,omitempty"` // the base of --changed cannot be read
}

// Summary is the result of a run.
type Summary struct {
	Schema  int           `json:"schema"`
	Roots   []Result      `json:"roots"`
	Deleted []string      `json:"deleted"`
	Total   *tfcli.Counts `json:"total"`

	Orphaned []deployment.Orphan `json:"orphaned,omitempty"`
}

// JSONFile is the name of a saved Summary.
const JSONFile = "summary.json"

// New adds up results. deleted has the labels of roots that no longer exist.
func New(results []Result, deleted []string) Summary {
	var changes []tfcli.Change
	for _, result := range results {
		changes = append(changes, result.Changes...)
	}
	return Summary{Schema: 1, Roots: append([]Result{}, results...), Deleted: append([]string{}, deleted...), Total: tfcli.Count(changes)}
}

// Has reports whether any root has one of the statuses.
func (s Summary) Has(statuses ...Status) bool {
	return slices.ContainsFunc(s.Roots, func(r Result) bool { return slices.Contains(statuses, r.Status) })
}

// Package summary reports a run over many roots: as JSON, as a table, as Markdown and as a graph. Apart from Result.Diff, it has no
// values of resources, variables or outputs.
package summary

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/terminal"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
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
	Excluded    Status = "excluded" // by the exclude block of a Terragrunt unit
)

// mayChange is what the user reads for an Unchanged root that is Provisional. JSON keeps both fields.
const mayChange Status = "may change"

// IsFailure reports whether a step of the root has gone wrong.
func (s Status) IsFailure() bool { return s == Failed || s == Interrupted }

// Style returns the color of the status.
func (s Status) Style() terminal.Style {
	return map[Status]terminal.Style{
		Planned: terminal.Yellow, Waiting: terminal.Cyan, mayChange: terminal.Cyan, Applied: terminal.Green,
		Failed: terminal.BoldRed, Interrupted: terminal.BoldRed,
	}[s]
}

// Result is a selected root module, and what has become of it.
type Result struct {
	graph.Node
	Reason  string            `json:"reason,omitempty"` // for which --changed selects it
	Status  Status            `json:"status,omitempty"`
	State   stateaddr.Address `json:"state,omitzero"`
	Backend string            `json:"backend,omitempty"` // of a plain directory, by its code. State is known only after its plan
	Partial bool              `json:"partial,omitempty"` // the plan has -target or a similar flag
	Note    string            `json:"note,omitempty"`
	Checks  usercheck.Results `json:"checks,omitempty"`
	Counts  *tfcli.Counts     `json:"counts,omitempty"` // nil if they are unknown
	Changes []tfcli.Change    `json:"changes,omitempty"`

	Provisional bool   `json:"provisional,omitempty"` // it will be planned again after an upstream root is applied
	Diff        string `json:"diff,omitempty"`        // the plan as terraform renders it; only with --diff
	Encrypts    bool   `json:"encrypts,omitempty"`    // its empty plan is applied, which encrypts the state with the present key

	BeforeApply []string `json:"before_apply,omitempty"` // the labels that run before its plan is applied

	tfcli.Extent
	Former        *deployment.Relocation `json:"former,omitempty"`         // set if its state had another address
	FormerUnknown bool                   `json:"former_unknown,omitempty"` // the base of --changed cannot be read
}

// Shown returns the status as the user reads it.
func (r Result) Shown() Status {
	if r.Status == Unchanged && r.Provisional {
		return mayChange
	}
	return r.Status
}

// Summary is the result of a run.
type Summary struct {
	Schema  int           `json:"schema"`
	Roots   []Result      `json:"roots"`
	Deleted []string      `json:"deleted"`
	Total   *tfcli.Counts `json:"total"`

	Orphaned []deployment.Orphan `json:"orphaned,omitempty"`
	KeepKey  int                 `json:"keep_key,omitempty"` // the number of roots with state encryption outside the run
}

// Remainder has the labels of the roots that are pending after an apply.
type Remainder struct {
	Unfinished []string // not applied, or applied before an output that they may read has changed. They fail the apply
	Postponed  []string // targeted or excluded, as the team has asked
	Hotfixes   []string // those of Unfinished that are in production, and that a failure elsewhere must not hold in the next run either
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

// Labels returns the roots that have a status.
func (s Summary) Labels(status Status) (labels []string) {
	for _, root := range s.Roots {
		if root.Status == status {
			labels = append(labels, root.Label)
		}
	}
	return labels
}

// Has reports whether any root has one of the statuses.
func (s Summary) Has(statuses ...Status) bool {
	return slices.ContainsFunc(s.Roots, func(r Result) bool { return slices.Contains(statuses, r.Status) })
}

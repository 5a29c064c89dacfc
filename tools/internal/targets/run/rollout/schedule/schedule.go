// Package schedule plans and applies many root modules through their launchers, in dependency order.
package schedule

import (
	"context"
	"errors"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/terminal"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

// Root is a selected root module and its result.
type Root struct {
	summary.Result
	Left  []inventory.Left // the states that it may continue
	Stage Stage

	plan     step.Response
	log      string                // of planning
	located  savedplan.Description // what Locate has found
	reviewed usercheck.Results     // of the plan that --from has restored
	approved bool                  // this very plan
	settled  bool                  // applied, or unchanged with the final upstream states
	retry    retry                 // of a plan that has failed
	isHeld   bool                  // it is in production, and a root before that stage has failed

	isStreamed bool   // the log of its last step is on the screen
	reminder   string // the end of the log of a failure that has scrolled out of view
}

// retry says whether Apply plans a failed root again.
type retry int

const (
	never         retry = iota
	afterUpstream       // is applied; the root may read something that it creates
	always              // an earlier run has made the plan
)

// Rollout is a run over many roots.
type Rollout struct {
	Roots        []*Root  // each after those that it depends on
	Deleted      []string // labels of roots that no longer exist
	Upstream     graph.Upstream
	Unordered    map[string][]string // by label, the roots whose state one may read although it need not follow them
	Launchers    map[string]string   // of Targets, by label
	Environs     map[string][]string // of the launchers, by label. One that is missing inherits ours
	Advice       Advice
	ArchiveDir   string   // a temporary directory, which Apply and Save need
	Shared       string   // a temporary directory for all steps
	Verb         string   // see step.Request
	Destroys     bool     // plan with -destroy, and apply in reverse order
	Overrides    []string // names of plan checks
	AllowRebuilt bool     // apply plans although Bazel has built other bytes since
	Jobs         int
	KeepJSON     bool         // for Save
	Revision     string       // for Save
	Quiet        bool         // log only failures
	Diff         bool         // give each result the text of its plan
	Flags        []tfcli.Flag // for terraform
	Log          *terminal.Screen
	OnUnsaved    func(Unsaved) // may be nil. It is called as soon as the root fails, also concurrently
	Lease        string        // see step.Request

	// ReadsOwnInputs says that a launcher can plan without step.Request.Known.
	ReadsOwnInputs bool
	// Review may be nil. It may add a note to each new plan, also concurrently. A reason that it returns fails the root.
	Review func(*summary.Result) (refusal string)

	KeepKey      int // as in summary.Summary
	Orphans      []deployment.Orphan
	SharedStates []deployment.Shared // according to the code of all roots, selected or not
	CopiedStates []deployment.Copied // likewise
	Base         string              // the commit at which roots had their Former addresses

	unselected map[string]stateaddr.Address // of the Targets that are not selected, by label
	applied    sync.Map                     // has the labels of the roots that this run has applied

	hasApproval bool // for any plan
	byLabel     map[string]*Root
	index       sync.Once // fills byLabel
}

// Advice is what messages tell the user to do. It differs between root targets and plain directories.
type Advice struct {
	Command func(label, verb string) string // runs a command of Terraform for one root
	Shared  string                          // for roots that share a state
	Order   string                          // for a root that uses terraform_remote_state and has no upstream root; may be empty
}

// ForTargets is the Advice for root targets.
var ForTargets = Advice{
	Command: func(label, verb string) string { return "bazel run " + label + " -- " + verb },
	Shared:  stateaddr.SharedAdvice,
	Order:   "add the roots that it reads to its after attribute",
}

func (r *Rollout) keepsPlans() bool { return r.ArchiveDir != "" }

// Targets returns the labels of the selected roots, of those whose outputs are read and of those that may share their states, sorted.
func (r *Rollout) Targets() (labels []string) {
	for _, root := range r.Roots {
		read := r.Upstream[root.Label]
		if r.keepsPlans() {
			read = r.Upstream.Transitive(root.Label)
		}
		labels = append(append(labels, root.Label), read...)
		for _, shared := range r.SharedStates {
			if slices.Contains(shared.Labels, root.Label) {
				labels = append(labels, shared.Labels...)
			}
		}
	}
	slices.Sort(labels)
	return slices.Compact(labels)
}

// Unselected returns those of Targets whose state is only read.
func (r *Rollout) Unselected() []string {
	return slices.DeleteFunc(r.Targets(), func(label string) bool { return r.selected(label) != nil })
}

// ErrIncomplete says that Apply has left some roots. The summary has the details.
var ErrIncomplete = errors.New("not all roots were applied")

// Summary returns the result so far.
func (r *Rollout) Summary() summary.Summary {
	var results []summary.Result
	for _, root := range r.Roots {
		result := root.Result
		result.Provisional = root.Provisional && root.isPending()
		results = append(results, result)
	}
	s := summary.New(results, r.Deleted)
	s.Orphaned = r.Orphans
	s.KeepKey = r.KeepKey
	return s
}

// selected returns the root with a label, or nil if it is not selected.
func (r *Rollout) selected(label string) *Root {
	r.index.Do(func() {
		r.byLabel = map[string]*Root{}
		for _, root := range r.Roots {
			r.byLabel[root.Label] = root
		}
	})
	return r.byLabel[label]
}

// predecessors returns the roots that must be settled before one is applied.
func (r *Rollout) predecessors(root *Root) (roots []*Root) {
	for _, other := range r.Roots {
		first, second := other, root
		if r.Destroys {
			first, second = root, other
		}
		if slices.Contains(second.After, first.Label) {
			roots = append(roots, other)
		}
	}
	return roots
}

// isPending reports whether the root has a plan that is yet to be applied or confirmed.
func (root *Root) isPending() bool {
	return !root.settled && (root.Status == summary.Planned || root.Status == summary.Unchanged)
}

func (root *Root) set(status summary.Status, note string) {
	root.Status = status
	root.Note = note
}

// runStep streams applies. Plans are easier to read in one piece.
func (r *Rollout) runStep(ctx context.Context, root *Root, request step.Request) (step.Response, string, error) {
	if root.isStreamed = request.Action.Applies() && !r.Quiet; !root.isStreamed {
		return step.Call(ctx, r.Launchers[root.Label], r.Environs[root.Label], request)
	}
	live := stream(r.Log, root.Label)
	defer live.Close()
	return step.Stream(ctx, r.Launchers[root.Label], r.Environs[root.Label], request, live)
}

const excludedNote = "its exclude block applies, so it stays pending"

// call runs a step. Unless it succeeds, it sets the root's status.
func (r *Rollout) call(ctx context.Context, root *Root, request step.Request) (response step.Response, log string, ok bool) {
	const interruptedEarly = "interrupted before it started"
	if ctx.Err() != nil {
		root.set(summary.Skipped, interruptedEarly)
		return response, "", false
	} else if r.Launchers[root.Label] == "" {
		root.set(summary.Failed, "the build failed")
		return response, "", false
	}
	request.Verb = r.Verb
	request.Destroy = r.Destroys
	request.Overrides = r.overridesOf(root)
	request.AllowRebuilt = r.AllowRebuilt
	request.Shared = r.Shared
	request.Flags = r.Flags
	response, log, err := r.runStep(ctx, root, request)
	if response.Checks != nil {
		root.Checks = response.Checks
	}
	switch {
	case response.Unsaved != "":
		root.set(summary.Failed, "the backend has not stored the state, which is in "+response.Unsaved)
		r.reportUnsaved(Unsaved{Label: root.Label, File: response.Unsaved})
	case response.Printed, err != nil && tfcli.Log(log).PrintsState():
		root.set(summary.Failed, "the state was not saved: push the JSON in the log")
		r.reportUnsaved(Unsaved{Label: root.Label, Printed: printedState(log)})
	case response.NotStarted && ctx.Err() != nil:
		root.set(summary.Skipped, interruptedEarly)
		log = ""
	case response.Refusal != "":
		root.set(summary.Failed, response.Refusal+progress(request.Action, ""))
	case response.NotStarted:
		root.set(summary.Failed, "nothing was applied")
	case err != nil && tfcli.Log(log).RefusesStalePlan():
		root.set(summary.Failed, "the state has changed since planning; nothing was applied")
	case err != nil && ctx.Err() != nil:
		root.set(summary.Interrupted, string(request.Action)+" was interrupted"+progress(request.Action, log))
	case err != nil:
		root.set(summary.Failed, failureNote(request.Action, err, log))
	case response.Waiting != "":
		root.set(summary.Waiting, response.Waiting)
	case response.Excluded:
		root.set(summary.Excluded, excludedNote)
	default:
		ok = true
	}
	return response, log, ok
}

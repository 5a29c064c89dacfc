// Package rollout plans and applies many root modules through their launchers, and summarizes the results.
package rollout

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/rootgraph"
	"rules_tf_mirror/tools/internal/step"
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

// Root is a selected root module and its result.
type Root struct {
	rootgraph.Node
	Reason  string   `json:"reason,omitempty"` // for which --changed selects it
	Status  Status   `json:"status,omitempty"`
	Note    string   `json:"note,omitempty"`
	Counts  *Counts  `json:"counts,omitempty"` // nil if they are unknown
	Changes []Change `json:"changes,omitempty"`

	plan     step.Response
	log      string // of planning
	approved bool   // this very plan
	outdated bool   // by the time its turn comes, in a way that its launcher cannot detect
	settled  bool   // applied, or unchanged with the final upstream outputs
}

// Rollout is a run over many roots.
type Rollout struct {
	Roots     []*Root           // each after those that it depends on
	Deleted   []string          // labels of roots that no longer exist
	Launchers map[string]string // by label
	Jobs      int
	KeepJSON  bool // for Save
	Quiet     bool // log only failures
	Log       io.Writer

	mutex   sync.Mutex // guards Log and running
	running map[string]bool
}

// ErrIncomplete says that Apply has left some roots. The summary has the details.
var ErrIncomplete = errors.New("not all roots were applied")

// Has reports whether any root has one of the statuses.
func (r *Rollout) Has(statuses ...Status) bool {
	return slices.ContainsFunc(r.Roots, func(root *Root) bool { return slices.Contains(statuses, root.Status) })
}

func (r *Rollout) upstream(root *Root) []*Root {
	return slices.DeleteFunc(slices.Clone(r.Roots), func(other *Root) bool { return !slices.Contains(root.After, other.Label) })
}

// Plan plans all roots. Planning changes no output, so it needs no order.
func (r *Rollout) Plan(ctx context.Context) {
	p := r.startProgress(len(r.Roots))
	defer p.stop()
	var group errgroup.Group
	group.SetLimit(r.Jobs)
	for _, root := range r.Roots {
		group.Go(func() error {
			p.finish(root, r.plan(ctx, root))
			return nil
		})
	}
	_ = group.Wait() // failures are in the roots
	r.markProvisional()
}

// markProvisional finds the plans that pending output changes may invalidate. A launcher compares only the outputs that
// its root declares, whereas terraform_remote_state can read those of any earlier root.
func (r *Rollout) markProvisional() {
	changing := map[*Root][]string{} // the earlier roots, direct or not, with pending output changes
	for _, root := range r.Roots {
		var labels []string
		for _, other := range r.upstream(root) {
			labels = append(labels, changing[other]...)
			if !other.settled && slices.ContainsFunc(other.Changes, Change.isOutput) {
				labels = append(labels, other.Label)
			}
		}
		slices.Sort(labels)
		changing[root] = slices.Compact(labels)
		reads := len(labels) > 0 && root.mayReadRemoteState()
		for _, label := range changing[root] {
			root.outdated = root.outdated || reads && !slices.Contains(root.Watched, label)
			if root.Note == "" && (reads || slices.Contains(root.After, label)) {
				root.Note = "provisional: outputs of " + label + " will change"
			}
		}
	}
}

// mayReadRemoteState is true for an unchanged root without JSON: planning it again needs no confirmation if it stays unchanged.
func (root *Root) mayReadRemoteState() bool {
	return bytes.Contains(root.plan.JSON, []byte(`"terraform_remote_state"`)) || root.Status == Unchanged && len(root.plan.JSON) == 0
}

// plan replaces a root's plan, and returns what the user should see of it.
func (r *Rollout) plan(ctx context.Context, root *Root) (log string) {
	root.Note, root.Counts, root.Changes, root.approved, root.outdated = "", nil, nil, false, false
	var ok bool
	if root.plan, root.log, ok = r.call(ctx, root, step.Request{Action: step.Plan, JSON: r.KeepJSON}); !ok {
		return root.log
	}
	if err := root.summarize(); err != nil {
		root.Status, root.Note = Failed, err.Error()
	}
	if root.Status == Unchanged && !strings.Contains(root.log, "Warning: ") {
		return ""
	}
	return root.log
}

// call runs a step. Unless it succeeds, it sets the root's status.
func (r *Rollout) call(ctx context.Context, root *Root, request step.Request) (response step.Response, log string, ok bool) {
	launcher := r.Launchers[root.Label]
	if ctx.Err() != nil {
		root.Status, root.Note = Skipped, "interrupted before it started"
		return response, "", false
	} else if launcher == "" {
		root.Status, root.Note = Failed, "the build failed"
		return response, "", false
	}
	defer r.track(root.Label)()
	response, log, err := step.Call(ctx, launcher, nil, request)
	switch {
	case err != nil:
		root.Status, root.Note = Failed, fmt.Sprintf("%s: %v", request.Action, err)
		if ctx.Err() != nil {
			root.Status = Interrupted
		}
		if request.Action == step.Apply || request.Action == step.PlanAndApply {
			root.Note += "; it may be partly applied"
		}
	case response.Waiting != "":
		root.Status, root.Note = Waiting, response.Waiting
	default:
		ok = true
	}
	return response, log, ok
}

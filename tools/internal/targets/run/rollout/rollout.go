package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/rollout/changed"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/schedule"
	"rules_tf_mirror/tools/internal/targets/run/rollout/scope"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// Results of Run that have their own exit code.
var (
	ErrInterrupted = errors.New("interrupted")
	ErrPending     = errors.New("changes are pending") // only with DetailedExitCode
)

var errBlocked = errors.New("some plans have failed a check. Correct the cause and plan again, " +
	"or pass --override-check=NAME to this command")

// FailedError ends a run in which some roots have failed. It has reported and saved the results of all.
type FailedError struct{ Err error }

func (e FailedError) Error() string { return e.Err.Error() }

// Unsaved is a state that a root's backend did not store.
type Unsaved = schedule.Unsaved

// Command is one run.
type Command struct {
	scope.Criteria
	Console
	Verb      string   // list, graph, output, plan, apply or destroy
	Tags      []string // as for --build_tag_filters
	Overrides []string // names of plan checks
	Bazel     *graph.Bazel
	Out, From string // directories of plans
	Jobs      int
	Recorded  *Recorded    // nil outside `roots ci plan`
	Flags     []tfcli.Flag // for terraform
	Format    string       // of graph: mermaid or dot

	OnUnsaved func(Unsaved)           // nil outside `roots ci apply`
	OnApplied func(summary.Remainder) // likewise. It is called once all roots have stopped
	Lease     string                  // see step.Request

	Invocation *graph.Invocation // the `bazel run` of this command

	JSON, Quiet, DetailedExitCode, AutoApprove, AllowRebuilt, Diff, ShowSensitive bool
}

// Run executes the command.
func (c Command) Run(ctx context.Context) (err error) {
	if c.Out != "" {
		if err := schedule.Reserve(c.Out, c.Verb == "plan"); err != nil {
			return err
		}
	}
	var saved *schedule.Saved
	if c.From != "" {
		if saved, err = schedule.Open(c.From); err != nil {
			return err
		}
		c.Planned = &scope.Planned{Dir: c.From, Labels: saved.Labels(), Deleted: saved.Deleted}
	}
	if c.Recorded != nil {
		c.Pending, c.Reverted = c.Recorded.Pending, c.Recorded.Reverted
	}
	c.busy("Finding the roots")
	defer c.idle()
	if c.Verb != "list" && c.Verb != "graph" {
		c.Invocation.Options = c.Bazel.Options(ctx, c.Invocation.ID)
	}
	selected, err := scope.Select(ctx, c.Bazel, c.Criteria)
	if err != nil {
		return err
	}
	if err := selected.KeepTags(c.Tags); err != nil {
		return err
	}
	if c.DetailedExitCode { // a check for drift that selects nothing would always pass
		if err := selected.CheckWanted(ctx, c.Bazel, c.Tags); err != nil {
			return err
		}
	}
	states, err := c.readStates(ctx, selected)
	if err != nil {
		return err
	}
	for _, warning := range slices.Concat(selected.Warnings, states.warnings) {
		c.Say("warning: %s", warning)
	}
	switch c.Verb {
	case "list":
		return c.list(selected, states)
	case "graph":
		return c.graph(selected)
	}
	c.busy("Building the roots")
	if err := c.checkConfiguration(ctx, selected); err != nil {
		return err
	}
	if c.Verb == "output" {
		return c.output(ctx, selected)
	}
	if err := selected.CheckRunnable(); err != nil {
		return err
	}
	r := c.newRollout(ctx, selected, states)
	if c.Recorded != nil {
		if r.Unordered, err = selected.Unordered(c.Criteria, c.Tags); err != nil {
			return err
		}
	}
	remove, err := r.MakeDirs(c.Verb != "plan" || c.Out != "")
	if err != nil {
		return err
	}
	defer remove()
	var outside surroundings
	if r.Destroys {
		if outside, err = c.survey(ctx, selected); err != nil {
			return err
		}
	}
	if r.Launchers, err = c.Bazel.BuildRoots(ctx, selected.Labels, slices.Concat(r.Unselected(), outside.dependents)); err != nil {
		return err
	}
	ctx = c.HoldSignals(ctx)
	if err := outside.checkUnused(ctx, r); err != nil {
		return err
	}
	return c.execute(ctx, r, states, saved, outside.unresolved)
}

// NewRollout returns one with the settings of the command, and without roots.
func (c Command) NewRollout(advice schedule.Advice) *schedule.Rollout {
	prompts := c.Verb != "plan" && !c.AutoApprove // and so must show the plans
	return &schedule.Rollout{
		Advice: advice, Jobs: c.Jobs, KeepJSON: c.Out != "", Log: c.Stderr, Quiet: c.Quiet && !prompts, Overrides: c.Overrides,
		Flags: c.Flags, Diff: c.Diff, OnUnsaved: c.OnUnsaved, Lease: c.Lease, AllowRebuilt: c.AllowRebuilt,
	}
}

func (c Command) newRollout(ctx context.Context, s *scope.Selection, states codeStates) *schedule.Rollout {
	r := c.NewRollout(schedule.ForTargets)
	r.Deleted = s.Deleted
	r.Upstream = s.Graph.Upstream(s.Labels)
	r.Orphans = states.orphans
	r.SharedStates = states.shared
	r.CopiedStates = states.copied
	r.Base = states.base
	r.KeepKey = states.keepKey
	for _, result := range slices.Concat(s.Layers...) {
		if relocation, ok := states.relocations[result.Label]; ok {
			result.Former = &relocation
		}
		result.FormerUnknown = states.unread[result.Label]
		r.Roots = append(r.Roots, &schedule.Root{Result: result, Left: states.left.LeftTo(result.Label)})
	}
	if c.Verb != "plan" && c.From == "" {
		r.Verb = c.Verb
	}
	if r.Destroys = c.Verb == "destroy"; r.Destroys {
		slices.Reverse(r.Roots)
	}
	if c.Out != "" || c.From != "" {
		r.Revision = changed.Revision(ctx, c.Bazel.Workspace)
	}
	return r
}

// execute plans and applies. cautions are shown with the prompt.
func (c Command) execute(ctx context.Context, r *schedule.Rollout, states codeStates, saved *schedule.Saved, cautions []string) error {
	c.busy("Locating the states")
	r.Locate(ctx)
	c.idle()
	states.markRelocated(r.Roots)
	if err := r.CheckDistinct(); err != nil {
		return errors.Join(err, c.report(r))
	}
	if saved == nil {
		r.Plan(ctx)
	} else if err := c.restore(r, saved); err != nil {
		return err
	}
	return c.Finish(ctx, r, cautions)
}

// Finish takes a rollout that has its plans. It applies them unless the command only plans, and reports the result.
func (c Command) Finish(ctx context.Context, r *schedule.Rollout, cautions []string) error {
	var incomplete error
	if c.Verb != "plan" {
		incomplete = r.Apply(ctx, c.approval(ctx, r, cautions))
	}
	if c.OnApplied != nil {
		remainder := r.Remainder(ctx)
		c.OnApplied(remainder)
		if len(remainder.Unfinished) > 0 && !errors.Is(incomplete, schedule.ErrSharedState) {
			incomplete = fmt.Errorf("%w. These are pending: %s", schedule.ErrIncomplete, fewOf(remainder.Unfinished))
		}
	}
	for _, override := range r.UnusedOverrides() {
		c.Say("warning: --override-check=%s names no check of these plans", override)
	}
	if err := c.report(r); err != nil {
		return err
	}
	switch result := r.Summary(); {
	case ctx.Err() != nil:
		return ErrInterrupted
	case errors.Is(incomplete, schedule.ErrSharedState):
	case r.IsBlocked():
		return FailedError{errBlocked}
	case result.Has(summary.Failed):
		return FailedError{fmt.Errorf("some roots failed: %s", fewOf(result.Labels(summary.Failed)))}
	case c.DetailedExitCode && result.Has(summary.Planned, summary.Waiting):
		return ErrPending
	}
	return incomplete
}

func (c Command) restore(r *schedule.Rollout, saved *schedule.Saved) error {
	if err := r.Restore(saved); err != nil {
		return err
	}
	if areKnown := saved.Revision != "" && r.Revision != ""; areKnown && saved.Revision != r.Revision {
		c.Say("warning: the plans were made at %s, and this checkout is at %s. Plans include the configuration, "+
			"but scripts and other files are read from this checkout", saved.Revision, r.Revision)
	}
	return nil
}

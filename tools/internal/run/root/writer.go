package root

import (
	"context"
	"time"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/session"
	"rules_tf_mirror/tools/internal/run/savedplan"
)

// afterthoughtLimit bounds reading the state after a command, which may have failed because the backend is unreachable.
const afterthoughtLimit = 20 * time.Second

// stateVersion returns the present version of the state, for comparison with a saved plan.
func stateVersion(ctx context.Context, s *session.Session, saved *savedplan.Saved) (string, error) {
	state, err := s.Backend.State(ctx)
	if err == nil && tfcli.ReadPlan(saved.File).IsFrom(state) { // the plan's copy of it may have been pruned
		return saved.StateVersion, nil
	}
	return state.Version(), err
}

// runWriter runs a command that may write the state. If it does, the saved plan is stale, and apply can tell that from someone
// else's change. A write that cannot be attributed counts as someone else's, which is the stricter case.
func runWriter(ctx context.Context, s *session.Session, line tfcli.CommandLine) (session.Result, error) {
	slot := slotOf(s.Target)
	saved := slot.Read()
	if saved == nil || !saved.DependsOnState() {
		return s.Run(ctx, line)
	}
	before, err := stateVersion(ctx, s, saved)
	known := saved.KnownVersion()
	if isOvertaken := known != "" && known != before; err != nil || isOvertaken {
		return s.Run(ctx, line)
	}
	result, err := s.Run(ctx, line)
	if err != nil || !mayHaveOutdatedPlan(line, result) {
		return result, err
	}
	ctx, cancel := context.WithTimeout(ctx, afterthoughtLimit)
	defer cancel()
	after, err := stateVersion(ctx, s, saved)
	if err != nil || after == before {
		return result, nil
	}
	return result, slot.NoteWrite(saved, after)
}

// mayHaveOutdatedPlan reports whether a saved plan is left after a command, and a new version of the state would be that command's.
func mayHaveOutdatedPlan(line tfcli.CommandLine, result session.Result) bool {
	if result.Code == 0 {
		return line.Command != "apply"
	}
	// After waiting for someone else's lock, apply fails because they have changed the state.
	return result.Unsaved == "" && !line.Has("lock-timeout")
}

// runUnplanned runs an apply or a destroy that plans by itself. Its plan is not available, so the state has to show the extent.
func runUnplanned(ctx context.Context, s *session.Session, line tfcli.CommandLine) (session.Result, error) {
	prior := priorOf(ctx, s, line)
	extent := prior.Extent(evidentLosses(prior, line))
	markExtent(s.Target, extent)
	result, err := runWriter(ctx, s, line)
	mayHaveLostAll := prior.Objects > 0 && !extent.LosesAll
	if err != nil || result.Code != 0 || !mayHaveLostAll {
		return result, err
	}
	ctx, cancel := context.WithTimeout(ctx, afterthoughtLimit)
	defer cancel()
	if state, err := s.Backend.State(ctx); err == nil && !state.HasResources() {
		markExtent(s.Target, tfcli.Extent{LosesAll: true})
	}
	return result, nil
}

// priorOf returns the size of the state on which a command works, or zero if it is unknown.
func priorOf(ctx context.Context, s *session.Session, line tfcli.CommandLine) tfcli.Prior {
	if line.Has("state", "state-out") {
		return tfcli.Prior{}
	}
	state, err := s.Backend.State(ctx)
	if err != nil { // terraform reports it, unless only the token of a hosted backend lacks the permission
		return tfcli.Prior{}
	}
	return state.Prior()
}

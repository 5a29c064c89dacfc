package root

import (
	"context"
	"slices"
	"time"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// afterthoughtLimit bounds reading the state after a command, which may have failed because the backend is unreachable.
const afterthoughtLimit = 20 * time.Second

// stateVersion returns the present version of the state, for comparison with a saved plan.
func stateVersion(ctx context.Context, s *session.Session, saved *savedplan.Saved) (string, error) {
	state, err := s.Backend.State(ctx)
	return versionOf(state, saved), err
}

func versionOf(state tfcli.State, saved *savedplan.Saved) string {
	if tfcli.ReadPlan(saved.File).IsFrom(state) { // the plan's copy of it may have been pruned
		return saved.StateVersion
	}
	return state.Version()
}

// runWriter runs a command that may write the state. If it does, the saved plan is stale, and apply can tell that from someone
// else's change. A write that cannot be attributed counts as someone else's, which is the stricter case.
func runWriter(ctx context.Context, s *session.Session, line tfcli.CommandLine) (session.Result, error) {
	slot := slotOf(s.Target)
	saved := slot.Read()
	if saved == nil || !saved.DependsOnState() {
		return s.Run(ctx, line)
	}
	before, err := s.Backend.State(ctx)
	known := saved.KnownVersion()
	if isOvertaken := known != "" && known != versionOf(before, saved); err != nil || isOvertaken {
		return s.Run(ctx, line)
	}
	result, err := s.Run(ctx, line)
	if err != nil || !mayHaveOutdatedPlan(line, result) {
		return result, err
	}
	ctx, cancel := context.WithTimeout(ctx, afterthoughtLimit)
	defer cancel()
	after, err := s.Backend.State(ctx)
	if err != nil || versionOf(after, saved) == versionOf(before, saved) || !explains(line, result, before, after) {
		return result, nil
	}
	return result, slot.NoteWrite(saved, versionOf(after, saved))
}

// singleWriters are the commands that store the state once, and only if they succeed.
var singleWriters = []string{"import", "state mv", "state replace-provider", "state rm", "taint", "untaint"}

// explains reports whether a command accounts for all that has happened to a state. Another run may write it just before the command
// gets the lock, or just after it. Each write raises the serial.
func explains(line tfcli.CommandLine, result session.Result, before, after tfcli.State) bool {
	if !slices.Contains(singleWriters, line.Command) {
		return true
	}
	isNext := after.Lineage == before.Lineage && after.Serial == before.Serial+1
	return result.Code == 0 && (isNext || before.IsEmpty())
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
	if !line.Has("state") {
		if err := s.Guard.CheckInventory(ctx, prior.Empty && !line.Destroys()); err != nil {
			return session.Result{}, err
		}
	}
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

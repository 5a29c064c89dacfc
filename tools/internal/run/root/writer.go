package root

import (
	"context"
	"slices"
	"time"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/guard"
	"rules_tf_mirror/tools/internal/run/root/session"
	"rules_tf_mirror/tools/internal/run/savedplan"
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

// runPlanned applies a plan file.
func runPlanned(ctx context.Context, s *session.Session, line tfcli.CommandLine) (session.Result, error) {
	isFirst := startsOwnState(ctx, s, tfcli.ReadPlan(line.File()))
	result, err := runWriter(ctx, s, line)
	if isFirst && err == nil {
		return result, claimState(ctx, s, result)
	}
	return result, err
}

// runEditor runs a command such as import, which writes the state without a plan.
func runEditor(ctx context.Context, s *session.Session, line tfcli.CommandLine) (session.Result, error) {
	mayFill := line.Command == "import" || line.Command == "state push"
	isFirst := mayFill && !guard.IsSole(s.Backend) && priorOf(ctx, s, line).Empty
	result, err := runWriter(ctx, s, line)
	if isFirst && err == nil {
		return result, claimState(ctx, s, result)
	}
	return result, err
}

// claimState follows a command that has started from an empty state. The state is the target's own once the command has put something
// into it, even if it has then failed.
func claimState(ctx context.Context, s *session.Session, result session.Result) error {
	ctx, cancel := context.WithTimeout(ctx, afterthoughtLimit)
	defer cancel()
	if result.Code == 0 {
		return guard.NoteSole(s.Backend)
	}
	mayBeOthers := result.Unsaved != "" || s.Line.Has("lock-timeout") // another run may have written while this one waited
	if mayBeOthers || priorOf(ctx, s, s.Line).Objects == 0 {
		return nil
	}
	if twin, err := guard.FindTwin(ctx, s.Backend); err != nil || twin == nil || twin.IsCertain {
		return err
	}
	return guard.NoteSole(s.Backend)
}

// startsOwnState reports whether a plan is the first that is applied to the target's state.
func startsOwnState(ctx context.Context, s *session.Session, plan tfcli.PlanFile) bool {
	if !plan.Readable {
		return !guard.IsSole(s.Backend) && priorOf(ctx, s, s.Line).Empty
	}
	isOwn := !s.Line.Has("state", "state-out") && !s.Backend.AddressOfPlan(plan).Differs(s.Backend.Address())
	return isOwn && plan.Prior.Empty && !guard.IsSole(s.Backend) && priorOf(ctx, s, s.Line).Empty // or the plan is stale
}

// runUnplanned runs an apply or a destroy that plans by itself. Its plan is not available, so the state has to show the extent.
func runUnplanned(ctx context.Context, s *session.Session, line tfcli.CommandLine) (session.Result, error) {
	prior := priorOf(ctx, s, line)
	isFirst := prior.Empty && !line.Destroys()
	if isFirst {
		if err := guard.CheckFormer(ctx, s.Backend, s.Config.Records); err != nil {
			return session.Result{}, err
		}
	}
	extent := prior.Extent(evidentLosses(prior, line))
	markExtent(s.Target, extent)
	result, err := runWriter(ctx, s, line)
	if isFirst && err == nil {
		return result, claimState(ctx, s, result)
	}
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

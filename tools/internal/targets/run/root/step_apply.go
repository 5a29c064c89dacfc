package root

import (
	"cmp"
	"context"

	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/written"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// applyStep applies a plan if it is current. now is what runStep has observed.
func applyStep(ctx context.Context, s *session.Session, request step.Request, now savedplan.Description) (step.Response, error) {
	notStarted := step.Response{NotStarted: request.Action.Applies()}
	if request.Destroy {
		now.Artifacts = artifactsOfDestroy(s, request.Record.Artifacts)
	}
	if request.Action.Applies() && request.Record.Outcome != savedplan.Empty { // an empty plan deploys nothing, whatever has been built
		if err := checkArtifacts(s.Target, request.Record.Artifacts, now.Artifacts); err != nil {
			return failedStep(s, session.Result{}, err)
		}
	}
	now.Artifacts = request.Record.Artifacts
	if request.Action != step.PlanAndApply {
		change, err := checkStep(ctx, s, request, now)
		if err != nil {
			return notStarted, err
		}
		if change != savedplan.None || request.Action == step.Check {
			return step.Response{Stale: change, Record: now}, nil
		}
	}
	if err := checkEphemeral(s, request.Record); err != nil {
		return failedStep(s, session.Result{}, err)
	}
	if err := cmp.Or(written.RestoreArchives(s.Dir.Path(), request.Archives), ctx.Err()); err != nil {
		return notStarted, err
	}
	line := s.Line
	if request.Action == step.Apply && (request.Verb != "" || len(flagsOf(s.Target, line).Except(request.Record.Flags)) == 0) {
		line = line.Without("var", "var-file") // older tools refuse them beside a plan file. The runner passes the ephemeral values
	}
	result, err := runAdmitted(ctx, s, line, history{record: request.Record, isSpeculated: request.Action == step.PlanAndApply})
	if err != nil || result.Code != 0 {
		return failedStep(s, result, err)
	}
	return step.Response{Checks: result.Checks}, slotOf(s.Target).Clear()
}

func checkStep(ctx context.Context, s *session.Session, request step.Request, now savedplan.Description) (savedplan.Change, error) {
	planned := request.Record
	if planned.IsOld() {
		planned.State = s.Backend.AddressOfPlan(s.Plan.PlanFile)
	}
	now.Watched = request.Watched
	now.Kept = written.SumsNow(s.Dir.Path(), planned.Kept)
	if planned.StateVersion != "" {
		state, err := s.Backend.State(ctx)
		if err != nil {
			return savedplan.None, err
		}
		now.StateVersion = state.Version()
	}
	return savedplan.Check(planned, now), nil
}

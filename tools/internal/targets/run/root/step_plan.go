package root

import (
	"context"
	"os"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/upstream"
	"rules_tf_mirror/tools/internal/targets/run/root/written"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// planStep plans, and completes the record that runStep has begun. missing is about an input that only a destroy plan
// can do without, if the state is empty.
func planStep(
	ctx context.Context, s *session.Session, request step.Request, record savedplan.Description, missing error,
) (step.Response, error) {
	record.Outcome = savedplan.Empty
	record.Flags = flagsOf(s.Target, s.Line.Without("destroy"))
	if request.Destroy {
		if state, err := s.Backend.State(ctx); err != nil || state.IsEmpty() {
			record.Prior = state.Prior()
			return step.Response{Record: record}, err
		}
	}
	if missing != nil {
		return step.Response{}, missing
	}
	if err := upstream.KeepVariables(s, request.Variables); err != nil {
		return step.Response{}, err
	}
	var err error
	if record.Variables, err = discardLastPlan(s, record.Flags); err != nil {
		return step.Response{}, err
	}
	made, err := makePlan(ctx, s, s.Line.Without("out"), record) // TF_CLI_ARGS_plan would name one file for all roots
	if err != nil || made.Outcome == savedplan.Failed {
		return failedStep(s, made.Result, err)
	}
	response, err := respond(ctx, s, request, made)
	if err != nil {
		return response, err
	}
	// This plan supersedes the target's own.
	superseding := savedplan.Description{Outcome: savedplan.Elsewhere, Flags: record.Flags, Variables: record.Variables}
	return response, keep(ctx, s, newPlan{Description: superseding})
}

// respond packs a plan, so that another process or machine can show and apply it.
func respond(ctx context.Context, s *session.Session, request step.Request, made newPlan) (response step.Response, err error) {
	response = step.Response{Changes: made.hasChanges(), Record: made.Description, Checks: made.Result.Checks}
	if made.Outcome == savedplan.Changes { // terraform compares it
		response.Record.StateVersion = ""
	}
	if made.File == "" {
		return response, nil
	}
	if state := tfcli.ReadState(s.Backend.LocalState()); state.Outputs != nil {
		if response.Reading, err = readingOf(s, state); err != nil {
			return response, err
		}
	}
	needsJSON := response.Changes || request.JSON || len(s.Target.PlanChecks) > 0 || made.Encrypts && request.WillApply()
	if !needsJSON {
		return response, nil
	}
	if response.Plan, err = os.ReadFile(made.File); err != nil {
		return response, err
	}
	if response.JSON, err = made.show(ctx, s); err != nil {
		return response, err
	}
	if !response.Changes || !request.WillApply() || len(s.Config.Written) == 0 {
		return response, nil
	}
	archives, kept, err := written.InPlan(response.JSON)
	if err != nil {
		return response, err
	}
	response.Record.Kept = written.Sums(s.Dir.Path(), kept)
	response.Archives, err = written.SaveArchives(s.Dir.Path(), archives, request.ArchiveDir)
	return response, err
}

package root

import (
	"context"
	"os"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/rollout/step"
	"rules_tf_mirror/tools/internal/run/root/plancheck"
	"rules_tf_mirror/tools/internal/run/root/session"
	"rules_tf_mirror/tools/internal/run/root/upstream"
	"rules_tf_mirror/tools/internal/run/root/written"
	"rules_tf_mirror/tools/internal/run/savedplan"
)

// planStep plans, and completes the record that runStep has begun. missing is about an input that only a destroy plan
// can do without, if the state is empty.
func planStep(
	ctx context.Context, s *session.Session, request step.Request, record savedplan.Record, missing error,
) (step.Response, error) {
	if err := plancheck.CheckBackend(s); err != nil {
		return step.Response{}, err
	}
	record.Outcome = savedplan.Empty
	record.Flags = savedplan.FlagsOf(s.Line.Without("destroy"), s.Target.Checkout)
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
	plan := planToFile
	if s.Backend.Current().IsHosted() {
		plan = planSpeculatively
	}
	response, err := plan(ctx, s, request, record)
	if err != nil {
		return response, err
	}
	if file := tfcli.ReadPlan(scratchPlan(s.Target)); file.Readable {
		response.Record.Prior = file.Prior
	} else if state, err := s.Backend.State(ctx); err == nil { // the token of a hosted backend may lack the permission
		response.Record.Prior = state.Prior()
	}
	variables, err := shellVariables(s)
	if err != nil {
		return response, err
	}
	// This plan supersedes the target's own.
	return response, keep(ctx, s, savedplan.Record{Outcome: savedplan.Elsewhere, Flags: record.Flags, Variables: variables})
}

// runPlan runs plan with -detailed-exitcode.
func runPlan(ctx context.Context, s *session.Session, line tfcli.CommandLine, record savedplan.Record) (step.Response, error) {
	result, err := s.Run(ctx, line)
	changes := result.Code == tfcli.ExitChanges
	if err != nil || result.Code != 0 && !changes {
		return failedStep(s, result, err)
	}
	if changes {
		record.Outcome = savedplan.Changes
	}
	return step.Response{Changes: changes, Record: record}, nil
}

func planSpeculatively(ctx context.Context, s *session.Session, request step.Request, record savedplan.Record) (step.Response, error) {
	if request.WillApply() {
		if version, err := stateVersion(ctx, s); err == nil { // the token may lack the permission
			record.StateVersion = version
		}
	}
	response, err := runPlan(ctx, s, s.Line, record)
	if response.Changes {
		response.Record.Outcome = savedplan.Speculative
	}
	return response, err
}

func planToFile(ctx context.Context, s *session.Session, request step.Request, record savedplan.Record) (step.Response, error) {
	file := scratchPlan(s.Target)
	response, err := runPlan(ctx, s, s.Line.With(tfcli.Option("out", file)), record)
	if err != nil {
		return response, err
	}
	if state := tfcli.ReadState(s.Backend.LocalState()); state.Outputs != nil {
		if response.Reading, err = readingOf(s, state); err != nil {
			return response, err
		}
	}
	if !response.Changes && request.WillApply() {
		if response.Record.StateVersion, err = plannedVersion(ctx, s, file); err != nil {
			return response, err
		}
	}
	needsJSON := response.Changes || request.JSON || len(s.Target.PlanChecks) > 0
	if !needsJSON { // show would start every provider again
		return response, nil
	}
	if response.Plan, err = os.ReadFile(file); err != nil {
		return response, err
	}
	if response.JSON, err = s.Planner.ShowPlan(ctx, file); err != nil {
		return response, err
	}
	if err := noteBuild(s.Target, file, record); err != nil {
		return response, err
	}
	if response.Checks, err = plancheck.RunOnJSON(ctx, s, response.JSON); err != nil {
		return response, err
	}
	if !response.Changes || !request.WillApply() || len(s.Config.Written) == 0 {
		return response, nil
	}
	archives, kept, err := written.InPlan(response.JSON)
	if err != nil {
		return response, err
	}
	response.Record.Kept = written.Sums(s.Dir, kept)
	response.Archives, err = written.SaveArchives(s.Dir, archives, request.ArchiveDir)
	return response, err
}

package root

import (
	"context"
	"maps"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/digest"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/run/root/plancheck"
	"rules_tf_mirror/tools/internal/run/root/session"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/run/savedplan"
)

func slotOf(t *target.Root) savedplan.Slot {
	return savedplan.NewSlot(t.Store.Plans(), backend.Workspace(t))
}

// observe returns what every plan depends on, wherever it is applied.
func observe(s *session.Session) savedplan.Record {
	t := s.Target
	return savedplan.Record{
		State: s.Backend.Address(), Env: digest.Of(t.Env), Built: t.BuiltIdentity(), Accounts: savedplan.AccountsOf(t.Environ),
		Upstream: savedplan.Upstream{Outputs: s.UpstreamDigest},
	}
}

// shellVariables returns the TF_VAR_* variables of the caller that the module declares.
func shellVariables(s *session.Session) (names []string, err error) {
	if len(s.Target.Shell.Only("TF_VAR_")) == 0 {
		return nil, nil
	}
	declared, err := s.Variables()
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		if len(s.Target.Shell.Only("TF_VAR_"+name+"=")) > 0 {
			names = append(names, "TF_VAR_"+name)
		}
	}
	return names, err
}

// scratchPlan returns the plan file of this run. No other run can replace it.
func scratchPlan(t *target.Root) string { return filepath.Join(t.Scratch, "tfplan") }

// observeLocal returns the inputs that are known before planning. arguments are the files that flags name.
func observeLocal(s *session.Session, arguments []string) savedplan.Local {
	return savedplan.Local{
		Configuration: configurationDigest(s, arguments),
		Environment:   digest.Of(s.Runner.Environ.Only("TF_VAR_", "TF_CLI_ARGS")),
		Tool:          digest.Of(s.Target.ToolIdentity(), s.Providers.Overridden),
		Arguments:     arguments,
	}
}

// plannedVersion returns the version of the state from which a plan file was made.
func plannedVersion(ctx context.Context, s *session.Session, file string) (string, error) {
	if plan := tfcli.ReadPlan(file); plan.Readable {
		return plan.StateVersion, nil
	}
	return stateVersion(ctx, s)
}

func stateVersion(ctx context.Context, s *session.Session) (string, error) {
	state, err := s.Backend.State(ctx)
	return state.Version(), err
}

// plan saves the plan for apply, unless the user saves it elsewhere. A hosted backend makes a speculative plan: it
// would queue a saved one, and refuses it for a workspace that is connected to version control.
func plan(ctx context.Context, s *session.Session) (session.Result, error) {
	if err := plancheck.CheckBackend(s); err != nil {
		return session.Result{}, err
	}
	record, err := beginRecord(s)
	if err != nil {
		return session.Result{}, err
	}
	line := s.Line
	switch {
	case line.Has("out", "state"):
		record.Outcome = savedplan.Elsewhere
		line = plancheck.WithPlanFile(s.Target, line)
	case s.Backend.Current().IsHosted():
		record.Outcome = savedplan.Speculative
	default:
		record.Outcome = savedplan.Changes
		line = line.With(tfcli.Switch("detailed-exitcode"), tfcli.Option("out", scratchPlan(s.Target)))
	}
	result, err := s.Run(ctx, line)
	if err != nil || result.Code != 0 && result.Code != tfcli.ExitChanges {
		return result, err
	}
	if record.Outcome == savedplan.Changes && result.Code == 0 {
		record.Outcome = savedplan.Empty
	}
	if !s.Line.Enabled("detailed-exitcode") {
		result.Code = 0
	}
	if err := noteBuild(s.Target, plancheck.PlanFile(line), record); err != nil {
		return result, err
	}
	checks, err := plancheck.Run(ctx, s, plancheck.PlanFile(line))
	if err != nil {
		return result, err
	}
	if err := keep(ctx, s, record); err != nil { // also a blocked plan, for an apply that overrides the check
		return result, err
	}
	if record.Outcome == savedplan.Changes && checks.String() == "" { // otherwise apply needs an override
		s.Target.Say("\nTo apply this plan: bazel run %s -- apply", s.Target.Label)
	}
	return result, plancheck.Blocked(checks)
}

// beginRecord records what is known before planning.
func beginRecord(s *session.Session) (record savedplan.Record, err error) {
	record = observe(s)
	record.Flags = savedplan.FlagsOf(s.Line, s.Target.Checkout)
	var arguments []string
	for _, f := range s.Line.Only("var-file", "target-file", "exclude-file") {
		arguments = append(arguments, f.Value)
	}
	record.Local = observeLocal(s, arguments)
	record.Paths = s.Dir.CheckoutPaths(s.Config.Paths)
	if record.Variables, err = shellVariables(s); err != nil {
		return record, err
	}
	return record, slotOf(s.Target).Begin(record.Flags) // again, since the init of a hosted backend selects the workspace
}

// keep completes the record of a successful plan, and saves it if a later apply needs it.
func keep(ctx context.Context, s *session.Session, record savedplan.Record) (err error) {
	slot := slotOf(s.Target)
	if !record.IsWorthKeeping() {
		return slot.Clear()
	}
	saved := savedplan.Saved{Record: record}
	switch file := scratchPlan(s.Target); record.Outcome {
	case savedplan.Elsewhere: // apply takes only the flags and variables from it
		return slot.Save(saved)
	case savedplan.Changes:
		saved.File = file
		saved.Destroys = s.Line.Enabled("destroy")
		saved.Plan = digest.File(file)
	case savedplan.Speculative:
		saved.Replay = s.Line.Only(tfcli.PlanningFlags...)
	case savedplan.Empty:
		if saved.StateVersion, err = plannedVersion(ctx, s, file); err != nil {
			return err
		}
	}
	if saved.Files, err = filesDigest(s, record.Paths); err != nil {
		return err
	}
	return slot.Save(saved)
}

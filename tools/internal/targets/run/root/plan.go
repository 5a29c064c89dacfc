package root

import (
	"context"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/plancheck"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/written"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

func slotOf(t *target.Root) savedplan.Slot {
	return savedplan.NewSlot(t.Store.Plans(), backend.Workspace(t))
}

// observe returns what every plan depends on, wherever it is applied.
func observe(s *session.Session) savedplan.Description {
	t := s.Target
	return savedplan.Description{
		State: s.Backend.Address(), Env: digest.Of(t.Env), Built: t.BuiltIdentity(), Accounts: savedplan.AccountsOf(t.Environ),
		Artifacts: s.Artifacts, Outputs: s.UpstreamDigest, Ephemeral: t.Ephemeral,
	}
}

// flagsOf returns the flags that the record of a new plan has.
func flagsOf(t *target.Root, line tfcli.CommandLine) savedplan.Flags {
	return savedplan.FlagsOf(t.Ephemeral.Strip(line), t.Checkout)
}

// scratchPlan returns the plan file of this run. No other run can replace it.
func scratchPlan(t *target.Root) string { return filepath.Join(t.Scratch, "tfplan") }

// observeLocal returns the inputs that are known before planning. The plan's record says which count.
func observeLocal(s *session.Session, planned savedplan.Description) (savedplan.Local, error) {
	environ, err := environmentInputs(s, planned)
	local := savedplan.Local{
		Included:     includedDigests(s.Target),
		Environment:  digest.Of(environ),
		OnlyDeclared: planned.OnlyDeclared,
		NoPluginDirs: planned.NoPluginDirs,
		Tool:         digest.Of(s.Target.ToolIdentity(), s.Providers.Overridden),
		HasOverrides: len(s.Providers.Overridden) > 0,
		Arguments:    planned.Arguments,
	}
	local.Configuration = configurationDigest(s, local, planned.Ephemeral)
	return local, err
}

// plan saves the plan for apply, unless the user saves it elsewhere.
func plan(ctx context.Context, s *session.Session) (session.Result, error) {
	record, err := beginRecord(s)
	if err != nil {
		return session.Result{}, err
	}
	made, err := makePlan(ctx, s, s.Line, record)
	if err != nil || made.Outcome == savedplan.Failed {
		return made.Result, err
	}
	switch {
	case s.Line.Has("out", "state"):
		made.Outcome = savedplan.Elsewhere
	case made.File == "": // also an empty one is made again, since the service has inputs of its own
		made.Outcome = savedplan.Speculative
	}
	if err := keep(ctx, s, made); err != nil { // also a blocked plan, for an apply that overrides the check
		return made.Result, err
	}
	if !s.Line.Enabled("detailed-exitcode") {
		made.Result.Code = 0
	}
	announceBeforeApply(s.Target, made.Description)
	if made.Outcome == savedplan.Changes && made.Result.Checks.String() == "" { // otherwise apply needs an override
		s.Target.Say("\nTo apply this plan: bazel run %s -- apply", s.Target.Label)
	}
	return made.Result, plancheck.Blocked(made.Result.Checks)
}

// discardLastPlan comes before every new plan, so that the last one cannot pass for its result, however it ends.
func discardLastPlan(s *session.Session, flags savedplan.Flags) (variables []string, err error) {
	if variables, err = recordedVariables(s); err != nil {
		return nil, err
	}
	return variables, slotOf(s.Target).Begin(flags, variables...)
}

// beginRecord records what is known before planning.
func beginRecord(s *session.Session) (record savedplan.Description, err error) {
	record = observe(s)
	record.Flags = flagsOf(s.Target, s.Line)
	record.OnlyDeclared = true
	record.NoPluginDirs = true
	for _, f := range record.Ephemeral.Strip(s.Line).Only("var-file", "target-file", "exclude-file") {
		record.Arguments = append(record.Arguments, f.Value)
	}
	if record.Local, err = observeLocal(s, record); err != nil {
		return record, err
	}
	record.Paths = s.Dir.CheckoutPaths(s.Config.Paths)
	record.Variables, err = discardLastPlan(s, record.Flags) // again, since the init of a hosted backend selects the workspace
	return record, err
}

// keep saves a successful plan if a later apply needs it.
func keep(ctx context.Context, s *session.Session, made newPlan) (err error) {
	slot := slotOf(s.Target)
	showsChanges := made.Outcome == savedplan.Speculative && made.hasChanges() // apply has to know if they are outdated
	if !made.IsWorthKeeping() && !showsChanges {
		return slot.Clear()
	}
	saved := savedplan.Saved{Description: made.Description}
	switch {
	case made.Outcome == savedplan.Elsewhere: // apply takes only the flags and variables from it
		saved.StateVersion = ""
		return slot.Save(saved)
	case made.Outcome == savedplan.Changes, made.OnlyEncrypts():
		saved.File = made.File
		saved.Destroys = s.Line.Enabled("destroy")
		saved.Plan = digest.File(made.File)
		if saved.Kept, err = writtenSums(ctx, s, made); err != nil {
			return err
		}
	case made.Outcome == savedplan.Speculative:
		saved.Replay = made.Ephemeral.Strip(s.Line).Only(tfcli.PlanningFlags...)
	}
	if saved.Files, err = filesDigest(ctx, s, made.Description); err != nil {
		return err
	}
	return slot.Save(saved)
}

// writtenSums covers the archives and the managed files that a plan relies on, unless filesDigest does. Another root may write the same.
func writtenSums(ctx context.Context, s *session.Session, made newPlan) (map[string]string, error) {
	if !slices.ContainsFunc(s.Config.Written, func(w config.Written) bool { return !isInFilesDigest(s, made.Description, w) }) {
		return nil, nil
	}
	text, err := made.show(ctx, s)
	if err != nil {
		return nil, err
	}
	archives, kept, err := written.InPlan(text)
	return written.Sums(s.Dir.Path(), append(archives, kept...)), err
}

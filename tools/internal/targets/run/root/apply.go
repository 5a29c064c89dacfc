package root

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/compat"
	"rules_tf_mirror/tools/internal/targets/run/root/install"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/unsaved"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
	"rules_tf_mirror/tools/internal/targets/run/root/written"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

var (
	errNewerState = errors.New("the state has changed since planning")
	errLostFlags  = errors.New("the last plan cannot be applied")
	errOutdated   = errors.New("the last plan is out of date")
)

// lastPlan returns the plan that an apply without a plan file is about. It is nil if there is none.
func lastPlan(t *target.Root, line tfcli.CommandLine) *savedplan.Saved {
	if line.Command != "apply" || line.File() != "" {
		return nil
	}
	return slotOf(t).Read()
}

// planToApply returns what the command's plan demands of the working directory.
func planToApply(t *target.Root, line tfcli.CommandLine) (p session.Plan) {
	saved := lastPlan(t, line)
	if saved != nil && saved.File != "" && !saved.Ephemeral.Strip(line.Typed()).Has(tfcli.PlanningFlags...) {
		p = session.Plan{PlanFile: tfcli.ReadPlan(saved.File), Tentative: true, Staged: saved.Tree != "" && saved.Tree == treeHash(t)}
		p.Unmarked = p.Staged
	} else {
		p.PlanFile = tfcli.ReadPlan(line.File())
		p.Staged = line.Command == "apply" && workdir.IsStagedPlan(p.PlanFile)
	}
	if p.Readable {
		p.Unmarked = !strings.Contains(p.Lock, install.StagedMark)
	}
	return p
}

// apply removes the last plan once anything is applied. If it makes a plan of its own, that is the last plan from then on, and
// counts as failed until it is applied.
func apply(ctx context.Context, s *session.Session) (result session.Result, err error) {
	t := s.Target
	release := slotOf(t).Claim()
	line := s.Line
	decision := savedplan.PlanAnew
	var past history
	if saved := lastPlan(t, line); saved != nil {
		if decision, line, err = followPlan(ctx, s, saved); err != nil || decision == savedplan.ApplyNothing {
			return result, err
		}
		if decision == savedplan.ApplySaved {
			past.record = saved.Description
		}
	} else if line.File() != "" {
		past.record = notedRecord(t, line.File())
		markExtent(t, s.Plan.Prior.Extent(s.Plan.Losses))
	}
	if line.Plans() {
		if _, err := discardLastPlan(s, flagsOf(t, line)); err != nil {
			return result, err
		}
		release = slotOf(t).Claim()
	}
	result, err = runAdmitted(ctx, s, line, past)
	if result.Code == 0 && err == nil {
		return result, release()
	}
	if decision == savedplan.ApplySaved {
		t.Say("The plan was not applied, or only in part. To make another one: bazel run %s -- plan", t.Label)
	}
	return result, err
}

// followPlan decides what becomes of the last plan, and returns the command line for that.
func followPlan(ctx context.Context, s *session.Session, saved *savedplan.Saved) (savedplan.Decision, tfcli.CommandLine, error) {
	t := s.Target
	line := s.Line
	situation, err := assess(ctx, s, saved)
	if err != nil {
		return savedplan.Stop, line, err
	}
	made := saved.Made.Format(time.DateTime)
	decision := savedplan.Decide(situation)
	switch decision {
	case savedplan.PlanAnew:
		if saved.File != "" && !saved.OnlyEncrypts() {
			t.Say("%s. Planning again.", whyNot(situation, made))
		}
	case savedplan.Stop:
		err = lostFlags(t, situation, made)
	case savedplan.StopForReview:
		err = fmt.Errorf("%w at %s, and a new plan could undo that change. Nothing was applied.\nReview a new plan: bazel run %s -- plan",
			errNewerState, made, t.Label)
	case savedplan.StopRebuilt:
		err = &rebuiltError{situation.Rebuilt}
	case savedplan.StopOutdated:
		err = fmt.Errorf("%w. %s, and --%s covers only what Bazel builds. Nothing was applied.\nPlan again: bazel run %s -- plan",
			errOutdated, whyNot(situation, made), allowRebuiltFlag, t.Label)
	case savedplan.StopMissing:
		err = &missingError{saved.Missing(situation.Variables)}
	case savedplan.ApplyNothing:
		t.Say("Nothing to apply: the plan made at %s with %s has no changes.", made, strings.Join(situation.Lost(), ", "))
	case savedplan.PlanAsBefore:
		t.Say("Applying with the flags of the plan made at %s.", made)
		warnOfRebuilt(t, situation.Rebuilt)
		_, renewing := saved.Ephemeral.Split(line)
		line = line.Without(tfcli.PlanningFlags...).With(saved.Replay...).With(renewing...)
		err = confirm(ctx, s, saved, line)
	case savedplan.ApplySaved:
		if _, err := unsaved.Check(t); err != nil { // no prompt would follow the warning
			return savedplan.Stop, line, err
		}
		t.Say("Applying the plan saved at %s.", made)
		warnOfRebuilt(t, situation.Rebuilt)
		if kept := saved.Included.Changed(includedDigests(t)); len(kept) > 0 {
			t.Say("The plan keeps the values that it has from the earlier build of %s.", someOf(kept))
		}
		markExtent(t, saved.Extent())
		line = line.Without(tfcli.PlanningFlags...)
		line.Words = []string{saved.File}
		err = confirm(ctx, s, saved, line)
	}
	return decision, line, err
}

// assess compares the last plan with the present. It makes its file a private copy first.
func assess(ctx context.Context, s *session.Session, saved *savedplan.Saved) (situation savedplan.Situation, err error) {
	checkout := s.Target.Checkout
	typed, renewing := saved.Ephemeral.Split(s.Line.Typed())
	situation = savedplan.Situation{
		Planned: saved.Description, Flags: savedplan.FlagsOf(saved.Ephemeral.Strip(s.Line), checkout),
		Typed: savedplan.FlagsOf(typed, checkout), Renewing: savedplan.FlagsOf(tfcli.CommandLine{Flags: renewing}, checkout),
		AutoApprove: s.Line.Enabled("auto-approve"), AllowsRebuilt: s.Target.AllowsRebuilt, IsAttended: isAttended(s.Target, s.Line),
	}
	if situation.Variables, err = presentVariables(s); err != nil {
		return situation, err
	}
	if err := saved.CopyTo(scratchPlan(s.Target)); err != nil {
		return situation, err
	}
	now := observe(s)
	if now.Local, err = observeLocal(s, saved.Description); err != nil {
		return situation, err
	}
	mayBeFetchedAgain := now.Tool != saved.Tool && !now.HasOverrides && !saved.HasOverrides // as after an upgrade or `bazel clean`
	if mayBeFetchedAgain && s.Runner.IsRelease(ctx, tfcli.ReadPlan(saved.File).Release) {
		now.Tool = saved.Tool
	}
	now.Plan = digest.File(saved.File)
	now.Kept = written.SumsNow(s.Dir.Path(), saved.Kept)
	if saved.Included == nil && now.Included != nil { // an earlier release has counted them as configuration
		now.Configuration = configurationDigest(s, saved.Local, saved.Ephemeral)
	}
	if saved.Destroys {
		now.Artifacts = artifactsOfDestroy(s, saved.Artifacts)
		now.Included = saved.Included
	}
	situation.Rebuilt = saved.RebuiltIn(now)
	if s.Target.AllowsRebuilt {
		now.Artifacts = saved.Artifacts
		now.Included = saved.Included
	}
	if s.Plan.Staged {
		now.Tree = saved.Tree
	}
	if now.Files, err = filesDigest(ctx, s, saved.Description); err != nil {
		return situation, err
	}
	if saved.KnownVersion() != "" {
		if now.StateVersion, err = stateVersion(ctx, s, saved); err != nil {
			return situation, err
		}
	}
	if saved.IsOld() {
		variables, err := s.Variables()
		if err != nil {
			return situation, err
		}
		file := tfcli.ReadPlan(saved.File)
		situation.Planned.State = s.Backend.AddressOfPlan(file)
		situation.Planned.Flags = compat.Flags(saved.Description, file, variables)
		situation.Planned.Outputs = now.Outputs
	}
	situation.Change = savedplan.Check(situation.Planned, now)
	return situation, nil
}

func lostFlags(t *target.Root, situation savedplan.Situation, made string) error {
	lost := strings.Join(situation.Lost(), ", ")
	if isCurrent := situation.Change == savedplan.None && situation.Planned.Plan != ""; isCurrent && len(situation.Renewing) > 0 {
		return fmt.Errorf("%w with these flags: the plan made at %s had other values too, in %s.\n"+
			"To apply it, give the ephemeral variables in TF_VAR_*, and pass no planning flags: bazel run %s -- apply",
			errLostFlags, made, lost, t.Label)
	}
	return fmt.Errorf("%w. %s, and a new plan would lack %s.\nPass them to apply, or plan again with what you want: bazel run %s -- plan",
		errLostFlags, whyNot(situation, made), lost, t.Label)
}

func whyNot(situation savedplan.Situation, made string) string {
	switch outcome := situation.Planned.Outcome; {
	case outcome == savedplan.Failed:
		return "The plan started at " + made + " has failed, or belongs to an apply that was declined or has failed"
	case outcome == savedplan.Elsewhere:
		return "The plan made at " + made + " was one of //:roots, or had -out or -state"
	case situation.Change == savedplan.None:
		return "An apply with planning flags does not use the plan made at " + made
	case situation.Change == savedplan.OtherArtifact:
		return fmt.Sprintf("The plan saved at %s cannot be applied without --%s, because Bazel has since built other bytes for %s",
			made, allowRebuiltFlag, someOf(situation.Rebuilt))
	}
	return fmt.Sprintf("%s has changed since the plan was saved at %s", situation.Change, made)
}

package root

import (
	"context"
	"errors"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/plancheck"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// newPlan is the result of makePlan.
type newPlan struct {
	savedplan.Description
	Result session.Result // with the exit code of -detailed-exitcode
	File   string         // empty if the backend saves no plans

	json []byte
}

// makePlan is the one sequence for planning: for a single root, for //tf:roots, and for an apply whose plan must be checked first.
// It completes a record of what was known beforehand. A plan that its checks block has still succeeded.
//
// A hosted backend makes a speculative plan: it would queue a saved one, and refuses it for a workspace that is connected to
// version control.
func makePlan(ctx context.Context, s *session.Session, line tfcli.CommandLine, record savedplan.Description) (p newPlan, err error) {
	p.Description = record
	p.Outcome = savedplan.Failed
	if err := plancheck.CheckBackend(s); err != nil {
		return p, err
	}
	switch {
	case s.Backend.Current().IsHosted():
		if state, err := s.Backend.State(ctx); err == nil { // the token may lack the permission
			p.startFrom(state, line)
		}
	case line.Value("out") != "":
		p.File = line.Value("out")
	default:
		p.File = scratchPlan(s.Target)
		line = line.With(tfcli.Option("out", p.File))
	}
	mark := s.BeginPlan()
	if p.Result, err = s.Run(ctx, line.With(tfcli.Switch("detailed-exitcode"))); err != nil {
		return p, err
	}
	if p.Outcome = p.outcome(); p.Outcome == savedplan.Failed {
		return p, nil
	}
	p.Encrypts = s.Config.EncryptsState && !line.Destroys()
	if err := p.measure(ctx, s, line); err != nil {
		return p, err
	}
	if p.hasChanges() {
		if err := p.checkPlanned(ctx, s, line); err != nil {
			return p, errors.Join(err, p.withdraw())
		}
		markExtent(s.Target, p.Extent())
		if p.BeforeApply = beforeApplyOf(s.Target, line); p.BeforeApply != nil {
			p.StartsFrom = p.StateVersion
		}
		warnOfStoredPaths(s, p.File)
	}
	if !s.Target.IsStep && p.File != scratchPlan(s.Target) { // the record of any other plan covers its modules
		if err := mark(p.File); err != nil {
			s.Target.Say("Warning: %v", err)
		}
	}
	if err := noteArtifacts(s, p.File, p.Description); err != nil { // before noteBuild, since it changes the file too
		return p, err
	}
	if err := noteBuild(s.Target, p.File, p.Description); err != nil {
		return p, err
	}
	if len(s.Target.PlanChecks) == 0 {
		return p, nil
	}
	text, err := p.show(ctx, s)
	if err != nil {
		return p, err
	}
	p.Result.Checks, err = plancheck.RunOnJSON(ctx, s, text)
	return p, err
}

func (p *newPlan) hasChanges() bool { return p.Result.Code == tfcli.ExitChanges }

func (p *newPlan) outcome() savedplan.Outcome {
	switch {
	case p.Result.Code == 0:
		return savedplan.Empty
	case !p.hasChanges():
		return savedplan.Failed
	case p.File == "":
		return savedplan.Speculative
	}
	return savedplan.Changes
}

// startFrom records the state of a plan whose file does not tell.
func (p *newPlan) startFrom(state tfcli.State, line tfcli.CommandLine) {
	p.StateVersion = state.Version()
	p.Prior = state.Prior()
	p.Losses = evidentLosses(p.Prior, line)
}

// measure records from which state a plan file starts, and how much of it is lost.
func (p *newPlan) measure(ctx context.Context, s *session.Session, line tfcli.CommandLine) error {
	if file := tfcli.ReadPlan(p.File); file.Readable {
		p.StateVersion = file.StateVersion
		p.Prior = file.Prior
		p.Losses = file.Losses
		return nil
	}
	isEncrypted := fsutil.IsRegular(fsutil.RealPath(p.File)) && tfcli.IsStateOrPlan(p.File)
	if !isEncrypted || line.Has("state") {
		return nil
	}
	state, err := s.Backend.State(ctx)
	if err != nil {
		return err
	}
	p.startFrom(state, line)
	if !p.hasChanges() || p.Prior.Objects == 0 {
		return nil
	}
	text, err := p.show(ctx, s)
	if err != nil {
		return err
	}
	changes, err := tfcli.ReadChanges(text)
	p.Losses = tfcli.Losses(changes)
	return err
}

// show returns the JSON of the plan. It is made only on demand, since that starts every provider again.
func (p *newPlan) show(ctx context.Context, s *session.Session) (_ []byte, err error) {
	if p.json == nil {
		p.json, err = s.Planner.ShowPlan(ctx, p.File)
	}
	return p.json, err
}

// evidentLosses returns the number of objects that a command loses, as far as that is known without its plan.
func evidentLosses(prior tfcli.Prior, line tfcli.CommandLine) int {
	if line.Destroys() && !line.Has(tfcli.TargetingFlags...) {
		return prior.Objects
	}
	return 0
}

// markExtent points out a plan that concerns the root as a whole.
func markExtent(t *target.Root, extent tfcli.Extent) {
	if extent.StartsEmpty {
		t.Say("Note: %s starts from an empty state. If it is already deployed, check its backend and workspace.", t.Label)
	}
	if extent.LosesAll {
		t.Say("Note: %s loses all resources in its state.", t.Label)
	}
}

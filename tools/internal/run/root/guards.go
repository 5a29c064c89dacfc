package root

import (
	"context"
	"os"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/guard"
	"rules_tf_mirror/tools/internal/run/root/session"
	"rules_tf_mirror/tools/internal/run/savedplan"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// checkPlanned stops a plan with changes if it creates the resources of a moved root again, or changes those of another root.
func (p *newPlan) checkPlanned(ctx context.Context, s *session.Session, line tfcli.CommandLine) error {
	switch {
	case line.Has("state"):
		return nil
	case p.Prior.Empty:
		return guard.CheckFormer(ctx, s.Backend, s.Config.Records)
	case p.Prior.Objects == 0, p.Losses == 0 && guard.HasOnlyPossibleTwin(s.Backend):
		return nil
	}
	twin, err := guard.FindTwin(ctx, s.Backend)
	if twin == nil || err != nil {
		return err
	}
	impact := guard.Impact{Loses: p.Losses > 0}
	if p.Extent().LosesAll && !twin.IsCertain && !line.Destroys() {
		text, err := p.show(ctx, s)
		if err != nil {
			return err
		}
		changes, err := tfcli.ReadChanges(text)
		if err != nil {
			return err
		}
		counts := tfcli.Count(changes)
		impact.RemovesAll = counts.Destroy >= p.Prior.Objects
		impact.Creates = counts.Add > 0
	}
	return guard.CheckTwin(ctx, s.Backend, *twin, impact)
}

// withdraw fails a plan and removes its file, which a script that ignores the exit code would apply.
func (p *newPlan) withdraw() error {
	p.Outcome = savedplan.Failed
	if !fsutil.IsRegular(p.File) {
		return nil
	}
	return os.Remove(p.File)
}

// mayHarmTwin reports whether a command that would plan by itself has to show its plan to checkPlanned first.
func mayHarmTwin(ctx context.Context, s *session.Session, line tfcli.CommandLine) (bool, error) {
	if !line.Plans() || guard.IsSole(s.Backend) || priorOf(ctx, s, line).Objects == 0 {
		return false, nil
	}
	tellsImpact := !s.Backend.Current().IsHosted() // a speculative plan does not
	if guard.HasOnlyPossibleTwin(s.Backend) {
		return tellsImpact, nil
	}
	twin, err := guard.FindTwin(ctx, s.Backend)
	if twin == nil || err != nil {
		return false, err
	}
	return twin.IsCertain || tellsImpact, nil
}

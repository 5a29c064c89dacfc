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
	case p.Prior.Objects == 0:
		return nil
	}
	twin, err := guard.FindTwin(ctx, s.Backend)
	if twin == nil {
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
		impact.RemovesAll = tfcli.Count(changes).Destroy >= p.Prior.Objects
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
	twin, err := guard.FindTwin(ctx, s.Backend)
	if twin == nil {
		return false, err
	}
	return twin.IsCertain || !s.Backend.Current().IsHosted(), nil // a speculative plan does not tell its impact
}

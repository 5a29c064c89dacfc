package root

import (
	"context"
	"os"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/guard"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// checkPlanned stops a plan with changes if it creates the resources of a moved root again, or changes those of another root.
func (p *newPlan) checkPlanned(ctx context.Context, s *session.Session, line tfcli.CommandLine) error {
	if line.Has("state") {
		return nil
	}
	plan := guard.Plan{Prior: p.Prior, Losses: p.Losses, Destroys: line.Destroys()}
	if p.File != "" {
		plan.Changes = func() ([]tfcli.Change, error) {
			text, err := p.show(ctx, s)
			if err != nil {
				return nil, err
			}
			return tfcli.ReadChanges(text)
		}
	}
	return s.Guard.Check(ctx, plan)
}

// withdraw fails a plan and removes its file, which a script that ignores the exit code would apply.
func (p *newPlan) withdraw() error {
	p.Outcome = savedplan.Failed
	file := fsutil.RealPath(p.File)
	if !fsutil.IsRegular(file) {
		return nil
	}
	return os.Remove(file)
}

// needsGuard reports whether a command that would plan by itself has to show its plan to checkPlanned first.
func needsGuard(ctx context.Context, s *session.Session, line tfcli.CommandLine) bool {
	return line.Plans() && !line.Has("state") && s.Guard.NeedsPlan(func() tfcli.Prior { return priorOf(ctx, s, line) })
}

package locktarget

import (
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// surpriseOfReturn explains the commit of a directory that calls a branch again. It returns one without a Reason for any other change.
//
// A directory that returns from another ref gets the tip because it may have applied the ref, and the
// branch may have received it since. Only the user knows whether that was a trial to undo.
func surpriseOfReturn(plan *pin.Plan, consumer *pin.Consumer, c resolution.Change) Surprise {
	s := Surprise{Source: c.Source, Version: c.New}
	source, _ := module.ParseSource(c.Source, plan.Now.Tool) // it has been locked
	if len(c.Calls) == 0 || !source.LooksLikeBranch() || plan.Upgrade.IsRequested() {
		return s
	}
	if had := plan.Now.RemovedCommit(consumer, c.Source); had != "" && had != c.New {
		s.Reason, s.Other = OtherCommitIsInHead, had
	} else if had == c.New && !plan.Verifying.IsTip(c.Source, c.New) {
		s.Reason = WasLockedBefore
	}
	return s
}

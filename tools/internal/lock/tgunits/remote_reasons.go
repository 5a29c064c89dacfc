package tgunits

import (
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// The reason why a value is unknown quotes its expression, as in run_cmd("vault read x") or dependency.db. Reasons reach the
// JSON output and job summaries, so those of a remote template keep only their kind. The file and line tell the rest.

// hideWords shortens the reasons of a stack's remote templates. They still name a missing file of the checkout.
func (s *remoteStack) hideWords(checkout string) {
	isOfCheckout := func(name string) bool {
		isInTemplate := func(u terragrunt.StackUnit) bool {
			return u.Remote != nil && fsutil.IsWithin(u.Dir, filepath.Join(checkout, name))
		}
		return filepath.IsLocal(name) && !slices.ContainsFunc(s.Units, isInTemplate)
	}
	for dir, u := range s.units {
		reasons := []*terragrunt.Reason{&u.Source.Unknown, &u.Version.Unknown, &u.Unread}
		for i := range u.Generated {
			g := &u.Generated[i]
			reasons = append(reasons, &g.Path.Unknown, &g.IfExists.Unknown, &g.Contents.Unknown)
		}
		for _, reason := range reasons {
			*reason = reason.Redacted(isOfCheckout)
		}
		s.units[dir] = u
	}
	for i, block := range s.Unread {
		hasBlock := func(u terragrunt.StackUnit) bool { return u.Remote != nil && u.Remote.Dir == filepath.Dir(block.File) }
		if slices.ContainsFunc(s.Units, hasBlock) {
			s.Unread[i].Unknown = block.Unknown.Redacted(isOfCheckout)
		}
	}
}

package pinedit

import (
	"errors"
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// result returns the active edits, and a refusal for each wish that they leave.
func (e *editor) result() *Result {
	edits := e.inState(active)
	r := &Result{Proposal: e.proposal(edits), Edits: xslices.Map(edits, func(edit *edit) Edit { return edit.Edit }), Files: e.files(edits)}
	hasEditedCall := map[*pin.Consumer]bool{}
	left := slices.Clone(e.leftovers)
	for _, edit := range e.edits {
		for _, c := range xslices.Filter(edit.changes, func(c change) bool { return c.text != "" }) {
			if edit.state == active {
				hasEditedCall[c.consumer] = hasEditedCall[c.consumer] || c.Kind == pin.Module
				continue
			}
			_, isNamed := e.named(c.requirement)
			left = append(left, leftover{c, Refusal{Reason: edit.cause.reason, Err: edit.cause.err, IsProblem: isNamed && edit.cause.isConflict}})
		}
	}
	for _, l := range left {
		// The edit of a module or a template may replace what it contains.
		if _, err := e.literals.of(l.requirement); !errors.Is(err, errRemote) || !hasEditedCall[l.consumer] {
			r.Refusals = append(r.Refusals, e.complete(l.Refusal, l.change))
		}
	}
	return r
}

// complete adds to the cause of a refusal what it is about.
func (e *editor) complete(r Refusal, c change) Refusal {
	isPromotion := len(e.Plan.Upgrade.Like) > 0
	r.Source, r.Version, r.Dir = c.Source, c.version, c.consumer.LockDir()
	r.IsProvisional = isPromotion && c.isRemote && c.Kind == pin.Provider
	r.Place = fmt.Sprintf("%s:%d", c.file, c.line)
	if found, _ := e.literals.of(c.requirement); found.file != "" {
		r.Place = fmt.Sprintf("%s:%d", fsutil.Relative(e.Plan.Dir, found.file), found.line)
	}
	if c.git.IsGit() { // a promotion lists the ref that stays
		if r.Source, r.Version = c.git.String(), ""; !isPromotion && c.version != "" && c.Constraint != "" {
			r.Source = withRef(r.Source, inQuery.Replace(c.version))
		}
	}
	if named, _ := e.named(c.requirement); named != "" && c.git.IsGit() && !c.isRemote { // the upgrade enforces a named version itself
		r.IsProblem = true
	}
	return r
}

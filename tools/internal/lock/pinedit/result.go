package pinedit

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// result returns the active edits, and a refusal for each wish that they leave.
func (e *editor) result() *Result {
	edits := e.inState(active)
	r := &Result{Proposal: e.proposal(edits), Edits: xslices.Map(edits, func(edit *edit) Edit { return edit.Edit }), Files: e.files(edits)}
	hasEditedCall := map[*pin.Consumer]bool{}
	left := e.withRoots(e.leftovers)
	for _, edit := range e.edits {
		for _, c := range xslices.Filter(edit.changes, func(c change) bool { return c.text != "" }) {
			if edit.state == active {
				hasEditedCall[c.consumer] = hasEditedCall[c.consumer] || c.Kind == pin.Module
				continue
			}
			_, isNamed := e.named(c.requirement)
			why := Refusal{Reason: edit.cause.reason, Err: edit.cause.err, IsProblem: isNamed && edit.cause.isConflict}
			left = append(left, leftover{change: c, Refusal: why})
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

// withRoots returns the leftovers with the --root flags that their advice needs. A named release also replaces a newer one, so the advice
// for one directory must not reach the others.
func (e *editor) withRoots(left []leftover) []leftover {
	byAdvice := map[string][]leftover{}
	for _, l := range left {
		byAdvice[l.Reason] = append(byAdvice[l.Reason], l)
	}
	flagsFor := once.Memoize(func(advice string) []string { return e.rootFlags(byAdvice[advice]) })
	return xslices.Map(left, func(l leftover) leftover {
		if l.flag != "" {
			l.Reason = strings.Join(slices.Concat([]string{l.Reason}, flagsFor(l.Reason)), " ")
		}
		return l
	})
}

// rootFlags returns the flags that limit a piece of advice to the directories that get it: none if no other directory uses what it names,
// or else the request's own flags if those suffice.
func (e *editor) rootFlags(advised []leftover) []string {
	isAdvised := xslices.Set(xslices.Map(advised, func(l leftover) string { return l.consumer.LockDir() }))
	name := advised[0].nameInAdvice()
	others := xslices.Filter(e.Plan.Consumers, func(c *pin.Consumer) bool {
		isNamed := func(r requirement) bool { return slices.Contains(r.names(), name) }
		return !isAdvised[c.LockDir()] && !c.FollowsCallers() && slices.ContainsFunc(e.requirements(c), isNamed)
	})
	var flags []string
	switch {
	case len(others) == 0:
	case !slices.ContainsFunc(others, e.Plan.Upgrade.Selects):
		flags = xslices.Map(e.Plan.Upgrade.Roots, func(pattern string) string { return "--root=" + pattern })
	default:
		leaders := xslices.Prefer(advised, func(l leftover) bool { return !l.consumer.FollowsCallers() })
		flags = xslices.Distinct(xslices.Map(leaders, func(l leftover) string { return l.consumer.RootFlag() }))
	}
	return xslices.Map(flags, shell.Word)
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

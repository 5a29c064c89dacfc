package pinedit

import (
	"context"
	"maps"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// All edits are tried together, because a module's new release and that of a provider may need each other. Each failed trial drops at least
// one edit, until the rest pass. An edit that was only a suspect then gets another trial, with the other suspects of its source.

// state says what has become of an edit.
type state int

const (
	active    state = iota
	suspected       // dropped, but perhaps through no fault of its own
	refused
)

// cause is why an edit is dropped.
type cause struct {
	reason     string
	err        error // in place of a reason
	isConflict bool  // as in pin.Obstacle
	rival      *edit // the edit that it has given way to, if any
}

func (edit *edit) drop(to state, why cause) {
	edit.state, edit.cause = to, why
	debuglog.Print("dropped an edit", "file", edit.File, "line", edit.Line, "new", edit.New, "may_return", to == suspected,
		"reason", why.reason, "error", why.err)
}

func (e *editor) inState(s state) []*edit {
	return xslices.Filter(e.edits, func(edit *edit) bool { return edit.state == s })
}

// proposal returns the one for some edits.
func (e *editor) proposal(edits []*edit) Proposal {
	sources := map[string]string{}
	for _, branch := range e.branches {
		sources[branch] = ""
	}
	maps.Copy(sources, e.Sources)
	for _, edit := range e.edits { // the upgrade would refuse a version that the unedited constraint excludes, and hide the failure
		if source := edit.changes[0].Source; edit.state != active && edit.cause.err != nil && sources[source] != "" {
			delete(sources, source)
		}
	}
	return Proposal{Staged: stage(e.files(edits)), Sources: sources}
}

// settle leaves only edits active that have passed a trial together. It fails if there is no plan even without them.
func (e *editor) settle(ctx context.Context) error {
	e.unedited = sync.OnceValue(func() Trial { return e.Try(e.proposal(nil)) })
	if err := e.dropFailing(ctx); err != nil {
		return err
	}
	// A module may need the new provider. And a provider may need the new module, if the old one has an upper bound.
	for _, kind := range []pin.Kind{pin.Provider, pin.Module, pin.Provider} {
		bySource := map[string][]*edit{}
		for _, edit := range xslices.Filter(e.inState(suspected), func(edit *edit) bool { return edit.changes[0].Kind == kind }) {
			bySource[edit.Source] = append(bySource[edit.Source], edit)
		}
		for _, source := range slices.Sorted(maps.Keys(bySource)) {
			if err := e.retry(ctx, bySource[source]); err != nil {
				return err
			}
		}
	}
	return context.Cause(ctx)
}

// dropFailing drops edits until the active ones pass.
func (e *editor) dropFailing(ctx context.Context) error {
	for len(e.inState(active)) > 0 {
		b, err := e.tryActive(ctx)
		if err != nil || len(b.causes) == 0 {
			return err
		}
		isComplete := len(e.inState(suspected)) == 0 // otherwise an edit may have failed only for lack of a suspect
		for edit, why := range b.causes {
			if b.isCertain && (isComplete || why.err != nil) {
				edit.drop(refused, why)
			} else {
				edit.drop(suspected, why)
			}
		}
		e.dropUseless()
	}
	return nil
}

// retry adds some suspects to the edits that have passed, and keeps those with which they still pass.
func (e *editor) retry(ctx context.Context, suspects []*edit) error {
	for _, edit := range suspects {
		if rival := edit.cause.rival; rival == nil || rival.state != active {
			edit.state = active
		}
	}
	for {
		e.dropUseless()
		if suspects = xslices.Filter(suspects, func(edit *edit) bool { return edit.state == active }); len(suspects) == 0 {
			return nil
		}
		b, err := e.tryActive(ctx)
		if err != nil || len(b.causes) == 0 {
			return err
		}
		for _, edit := range xslices.Prefer(suspects, func(edit *edit) bool { return b.causes[edit] != cause{} }) {
			if why, isBlamed := b.causes[edit]; isBlamed {
				edit.cause = why
			}
			edit.drop(suspected, edit.cause)
		}
	}
}

// tryActive makes a trial of the active edits, and returns those that it speaks against.
func (e *editor) tryActive(ctx context.Context) (blame, error) {
	edits := e.inState(active)
	debuglog.Print("trying edits in memory", "edits", len(edits))
	t := e.Try(e.proposal(edits))
	switch {
	case ctx.Err() != nil:
		return blame{}, context.Cause(ctx)
	case t.Err != nil && e.unedited().Err != nil:
		return blame{}, t.Err
	}
	return e.blame(t), nil
}

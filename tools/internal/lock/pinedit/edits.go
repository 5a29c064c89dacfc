package pinedit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// edit is an Edit with its origin and its fate.
type edit struct {
	Edit
	span
	replacements []replacement // of the span, and then of its label
	changes      []change      // one for each requirement that has the literal
	state        state
	cause        cause // unless it is active
}

// change is a requirement with its wish.
type change struct {
	requirement
	wish
	replacements []replacement // that fulfil the wish
}

// leftover is what a wish cannot have.
type leftover struct {
	change
	Refusal        // has only its cause
	flag    string // as in passedOver
}

// editor holds the edits of one request.
type editor struct {
	wisher
	literals  literals
	units     func() []unit
	branches  []string // see namedBranches
	edits     []*edit
	leftovers []leftover   // for which there is no edit
	unedited  func() Trial // shows what fails even without edits
}

func newEditor(ctx context.Context, request Request) *editor {
	literals := newLiterals(request.Plan.Dir, request.Units)
	return &editor{wisher: newWisher(ctx, request), literals: literals, units: sync.OnceValue(request.evaluateUnits)}
}

// find makes the edits that the selected directories wish for.
func (e *editor) find(ctx context.Context) {
	readers := map[span][]change{}
	for _, c := range xslices.Filter(e.Plan.Consumers, (*pin.Consumer).IsReported) {
		isSelected := e.Plan.SelectsAllOf(c)
		for _, r := range e.requirements(c) {
			wanted := change{requirement: r}
			if isSelected {
				wanted.wish = e.wishFor(ctx, r)
			}
			found, err := e.literals.of(r)
			if wanted.text != "" && err == nil {
				wanted.replacements, wanted.obstacle = e.replacementsFor(found, wanted)
			}
			if err != nil {
				wanted.wish = wanted.withoutLiteral(err)
			} else if wanted.obstacle != "" {
				wanted.text = ""
			}
			e.noteLeft(wanted)
			if err == nil {
				readers[found.span] = append(readers[found.span], wanted)
			}
		}
	}
	bySpan := func(a, b span) int { return cmp.Or(cmp.Compare(a.file, b.file), a.start-b.start) }
	for _, s := range slices.SortedFunc(maps.Keys(readers), bySpan) {
		e.add(readers[s])
	}
	e.dropUseless()
}

// withoutLiteral returns what remains of a wish for a requirement that cannot be edited. Naming a release would not help, so the reason
// replaces that advice.
func (w wish) withoutLiteral(why error) wish {
	isRemote := errors.Is(why, errRemote)
	if w.text != "" || isRemote && w.obstacle != "" {
		w.text, w.obstacle = "", why.Error()
	}
	if isRemote {
		w.passed = nil
	}
	w.passed = xslices.Map(w.passed, func(p passedOver) passedOver { return passedOver{version: p.version, reason: why.Error()} })
	return w
}

// replacementsFor returns the bytes that fulfil a wish, or why there are none. A commit says nothing about its release, so people trust the
// label of a line that has or gets one.
func (e *editor) replacementsFor(found literal, c change) (all []replacement, obstacle string) {
	written, ok := found.with(c.text)
	if !ok {
		return nil, errComputed.Error()
	}
	all = []replacement{{found.span, written}}
	own := e.literals.labelOf(found)
	if own.text == "" || !c.git.IsGit() || module.IsNewerRef(c.text, c.Constraint) || module.IsNewerRef(c.Constraint, c.text) {
		return all, ""
	}
	theirs, tag := label{}, ""
	if c.model.consumer != nil {
		model, _ := e.literals.of(c.model) // without a literal, it has no label
		theirs = e.literals.labelOf(model)
	}
	if _, isTag := module.ParseTag(c.version); isTag && !module.IsCommit(c.version) {
		tag = c.version
	}
	text, err := own.rewritten(theirs, tag)
	if err != nil {
		return nil, err.Error()
	}
	return append(all, replacement{own.span, text}), ""
}

// noteLeft notes what a wish cannot have.
func (e *editor) noteLeft(c change) {
	note := func(c change, r Refusal, flag string) {
		e.leftovers = append(e.leftovers, leftover{c, r, flag})
		debuglog.Print("left a ref or constraint", "directory", c.consumer.LockDir(), "source", module.Shown(c.Source), "wanted", c.version,
			"reason", r.Reason, "error", r.Err)
	}
	if c.obstacle != "" || c.failure != nil {
		note(c, Refusal{Reason: c.obstacle, Err: c.failure}, "")
	}
	for _, p := range c.passed {
		c.version = p.version
		note(c, Refusal{Reason: p.reason, IsBeyond: true}, p.flag)
	}
}

// add makes the edit of one literal, if any of its readers wants one.
func (e *editor) add(changes []change) {
	first := xslices.Find(changes, func(c change) bool { return c.text != "" })
	if first.text == "" {
		return
	}
	found, _ := e.literals.of(first.requirement)
	next := &edit{
		File: fsutil.Relative(e.Plan.Dir, found.file), Line: found.line, Source: module.Shown(first.Source), Old: first.Constraint,
		New: first.text, span: found.span, replacements: first.replacements, changes: changes,
	}
	var outside, disagreeing []string
	for _, c := range changes {
		dir := c.consumer.LockDir()
		next.Dirs = xslices.AppendNew(next.Dirs, dir)
		switch {
		case c.consumer.FollowsCallers() && c.text == "": // its callers decide
		case !e.Plan.SelectsAllOf(c.consumer):
			outside = xslices.AppendNew(outside, pin.LockDirOf(c.consumer.Name()))
		case !e.agrees(c, first):
			disagreeing = xslices.AppendNew(disagreeing, dir)
		}
	}
	for _, u := range e.reachedUnits(next) {
		if u.isSelected {
			disagreeing = xslices.AppendNew(disagreeing, u.dir)
		} else {
			outside = xslices.AppendNew(outside, u.dir)
		}
	}
	debuglog.Print("found an edit", "file", next.File, "line", next.Line, "source", next.Source, "old", next.Old, "new", next.New,
		"directories", printable.Few(next.Dirs))
	switch unread := e.possibleReaders(next); {
	case len(outside) > 0:
		next.drop(refused, cause{reason: "the edit would also change " + printable.Few(outside) + ", which --root does not select"})
	case len(disagreeing) > 0:
		next.drop(refused, cause{reason: "the edit would also change " + printable.Few(disagreeing) + ", which needs another value"})
	case len(unread) > 0:
		next.drop(refused, cause{reason: "the edit may also change " + printable.Few(unread) + ", which cannot be read"})
	}
	e.edits = append(e.edits, next)
}

// agrees reports whether a reader of a literal can do with the bytes that another one wants. A range may suit several versions.
func (e *editor) agrees(reader, wanting change) bool {
	if reader.text != "" {
		return reader.replacements[0] == wanting.replacements[0]
	}
	edited := pin.Requirement{Kind: reader.Kind, Constraint: wanting.text}
	return !reader.git.IsGit() && reader.Source == wanting.Source && edited.Allows(reader.use(e.Plan).Old)
}

// possibleReaders returns the directories that cannot be read, and would not be locked, if an edit is in a file that is there to be shared.
func (e *editor) possibleReaders(edit *edit) []string {
	p, dir := e.Plan, path.Dir(edit.File)
	isOwnFile := slices.ContainsFunc(edit.changes, func(c change) bool { return c.consumer.LockDir() == dir && !c.consumer.FollowsCallers() })
	if isOwnFile || len(p.Upgrade.Roots) > 0 && p.Upgrade.Selects(&pin.Consumer{Dir: dir}) {
		return nil
	}
	unread := slices.Sorted(maps.Keys(p.Absent))
	for _, c := range p.Consumers {
		if c.Config != nil && !c.IsValid() && !p.SelectsAllOf(c) && !hasOnlyConflicts(e.requirements(c), c) {
			unread = xslices.AppendNew(unread, c.LockDir())
		}
	}
	return unread
}

// dropUseless drops the edit of a provider's constraint if another constraint of the same directory stays, and excludes the version.
// The constraints in remote modules are left to the trial, since an upgrade may replace those modules.
func (e *editor) dropUseless() {
	for hasDropped := true; hasDropped; {
		hasDropped = false
		isEdited := map[span]bool{}
		for _, edit := range e.inState(active) {
			isEdited[edit.span] = true
		}
		for _, edit := range e.inState(active) {
			for _, c := range xslices.Filter(edit.changes, func(c change) bool { return c.Kind == pin.Provider && c.text != "" }) {
				for _, other := range e.requirements(c.consumer) {
					if other.Source != c.Source || other.isRemote || other.Allows(c.version) {
						continue
					}
					if found, _ := e.literals.of(other); !isEdited[found.span] {
						reason := fmt.Sprintf("the constraint %q at %s:%d stays, and excludes it", other.Constraint, other.file, other.line)
						edit.drop(suspected, cause{reason: reason})
						hasDropped = true
					}
				}
			}
		}
	}
}

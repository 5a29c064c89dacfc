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

	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Request is an upgrade, with the configuration before any edit.
type Request struct {
	Plan   *pin.Plan             // has the patterns of --root and --like, but upgrades nothing
	Units  *terragrunt.Evaluator // that has read the plan's units; nil if there are none
	Source *source.Set

	Deployed map[string]bool // the directories of the units, also of those without a consumer
	IsAdvice bool            // nothing will be written, so a promotion asks no Git server whether it may copy a ref

	All     bool              // as in pin.Upgrade
	Sources map[string]string // likewise
	Tags    map[string]string // the wanted tag for a Git repository, or for one package of it; empty: the newest
}

// Edit replaces a ref or a constraint.
type Edit struct {
	File   string   `json:"file"` // relative to the workspace
	Line   int      `json:"line"`
	Source string   `json:"source"`
	Old    string   `json:"old"`
	New    string   `json:"new"`
	Dirs   []string `json:"directories"` // that read it

	span
	isWritten bool     // its file has it
	written   string   // the new bytes of the span
	changes   []change // one for each requirement that has the literal
	state     state
	cause     cause // if the state is refused
}

// Refusal says why a directory keeps a ref or a constraint.
type Refusal struct {
	Source, Version string // as "Not taken" has them
	Dir, Place      string
	Reason          string
	Err             error // in place of a Reason, if something has failed
	IsBeyond        bool  // an upgrade leaves this release out on purpose
	IsProblem       bool  // it fails the run, because --upgrade names what is refused

	change      change
	isInherited bool // the requirement is inside a remote module or template
}

// change is a requirement with its wish.
type change struct {
	requirement
	wish
}

// Editor holds the edits of one run.
type Editor struct {
	wisher
	literals literals
	units    func() []unit
	edits    []*Edit
	refusals []Refusal         // for which there is no edit
	onDisk   map[string][]byte // the text that each edited file is expected to have

	waiting   [][]*Edit // by source; see trial.go
	tried     []*Edit   // the last of those that has returned
	hasWaited bool
}

// Find returns the edits of a request. It writes nothing.
func Find(ctx context.Context, request Request) *Editor {
	p := request.Plan
	e := &Editor{wisher: newWisher(ctx, request), literals: newLiterals(p.Dir, request.Units), onDisk: map[string][]byte{}}
	e.units = sync.OnceValue(request.evaluateUnits)
	readers := map[span][]change{}
	for _, c := range slices.DeleteFunc(slices.Clone(p.Consumers), func(c *pin.Consumer) bool { return !c.IsReported() }) {
		isSelected := p.SelectsAllOf(c)
		for _, r := range e.requirements(c) {
			wanted := change{requirement: r}
			if isSelected {
				wanted.wish = e.wishFor(ctx, r)
			}
			found, err := e.literals.of(r)
			if err != nil {
				wanted.beyond = ""
			}
			if _, ok := found.with(wanted.text); wanted.text != "" && (err != nil || !ok) {
				wanted.text, wanted.obstacle = "", cmp.Or(err, errComputed).Error()
			}
			e.noteLeft(wanted)
			if err == nil {
				readers[found.span] = append(readers[found.span], wanted)
			}
		}
	}
	for _, changes := range readers {
		e.add(changes)
	}
	slices.SortFunc(e.edits, func(a, b *Edit) int { return cmp.Or(cmp.Compare(a.File, b.File), a.start-b.start) })
	e.refuseUseless()
	return e
}

// noteLeft notes what a wish cannot have.
func (e *Editor) noteLeft(c change) {
	if c.obstacle != "" || c.failure != nil {
		e.refusals = append(e.refusals, e.refusalOf(c, Refusal{Reason: c.obstacle, Err: c.failure}))
	}
	if c.beyond != "" {
		c.version = c.beyond
		flag := "--upgrade=" + pin.Short(c.Source, e.Plan.Now.Tool) + ":" + c.beyond // a valid source holds no secret
		reason := "this release may be incompatible. To take it, name it: " + shell.Word(flag)
		e.refusals = append(e.refusals, e.refusalOf(c, Refusal{Reason: reason, IsBeyond: true}))
	}
}

// refusalOf completes a refusal, which has its cause.
func (e *Editor) refusalOf(c change, r Refusal) Refusal {
	r.change, r.Source, r.Version, r.Dir = c, c.Source, c.version, c.consumer.LockDir()
	r.Place = fmt.Sprintf("%s:%d", c.file, c.line)
	found, err := e.literals.of(c.requirement)
	if r.isInherited = errors.Is(err, errRemote); err == nil {
		r.Place = fmt.Sprintf("%s:%d", fsutil.Relative(e.Plan.Dir, found.file), found.line)
	}
	if c.git.IsGit() { // a promotion lists the ref that stays
		if r.Source, r.Version = c.git.String(), ""; len(e.Plan.Upgrade.Like) == 0 && c.version != "" && c.Constraint != "" {
			r.Source = withRef(r.Source, inQuery.Replace(c.version))
		}
	}
	if named, _ := e.named(c.requirement); named != "" && c.git.IsGit() && !c.isRemote { // the upgrade enforces a named version itself
		r.IsProblem = true
	}
	return r
}

// add makes the edit of one literal, if any of its readers wants one.
func (e *Editor) add(changes []change) {
	first := xslices.Find(changes, func(c change) bool { return c.text != "" })
	if first.text == "" {
		return
	}
	found, _ := e.literals.of(first.requirement)
	edit := &Edit{
		File: fsutil.Relative(e.Plan.Dir, found.file), Line: found.line, Source: module.Shown(first.Source), Old: first.Constraint,
		New: first.text, span: found.span, changes: changes,
	}
	edit.written, _ = found.with(first.text)
	var outside, disagreeing []string
	for _, c := range changes {
		dir := c.consumer.LockDir()
		edit.Dirs = xslices.AppendNew(edit.Dirs, dir)
		switch {
		case c.consumer.FollowsCallers() && c.text == "": // its callers decide
		case !e.Plan.SelectsAllOf(c.consumer):
			outside = xslices.AppendNew(outside, pin.LockDirOf(c.consumer.Name()))
		case !e.agrees(c, first, edit.written):
			disagreeing = xslices.AppendNew(disagreeing, dir)
		}
	}
	for _, u := range e.reachedUnits(edit) {
		if u.isSelected {
			disagreeing = xslices.AppendNew(disagreeing, u.dir)
		} else {
			outside = xslices.AppendNew(outside, u.dir)
		}
	}
	switch unread := e.possibleReaders(edit); {
	case len(outside) > 0:
		edit.refuse(cause{reason: "the edit would also change " + printable.Few(outside) + ", which --root does not select"})
	case len(disagreeing) > 0:
		edit.refuse(cause{reason: "the edit would also change " + printable.Few(disagreeing) + ", which needs another value"})
	case len(unread) > 0:
		edit.refuse(cause{reason: "the edit may also change " + printable.Few(unread) + ", which cannot be read"})
	}
	e.edits = append(e.edits, edit)
}

// agrees reports whether a reader of a literal can do with the bytes that another one wants. A range may suit several versions.
func (e *Editor) agrees(reader, wanting change, written string) bool {
	if reader.text != "" {
		found, _ := e.literals.of(reader.requirement)
		own, _ := found.with(reader.text)
		return own == written
	}
	edited := pin.Requirement{Kind: reader.Kind, Constraint: wanting.text}
	return !reader.git.IsGit() && reader.Source == wanting.Source && edited.Allows(reader.use(e.Plan).Old)
}

// possibleReaders returns the directories that cannot be read, and would not be locked, if an edit is in a file that is there to be shared.
func (e *Editor) possibleReaders(edit *Edit) []string {
	p, dir := e.Plan, path.Dir(edit.File)
	isOwnFile := slices.ContainsFunc(edit.changes, func(c change) bool { return c.consumer.LockDir() == dir && !c.consumer.FollowsCallers() })
	if isOwnFile || len(p.Upgrade.Roots) > 0 && p.Upgrade.Selects(&pin.Consumer{Dir: dir}) {
		return nil
	}
	unread := slices.Sorted(maps.Keys(p.Absent))
	for _, c := range p.Consumers {
		if c.Config != nil && !c.IsValid() && !p.SelectsAllOf(c) {
			unread = xslices.AppendNew(unread, c.LockDir())
		}
	}
	return unread
}

// refuseUseless refuses the edit of a provider's constraint if another constraint of the same directory stays, and excludes the version.
// The constraints in remote modules are left to the trial, since an upgrade may replace those modules.
func (e *Editor) refuseUseless() {
	for hasRefused := true; hasRefused; {
		hasRefused = false
		isEdited := map[span]bool{}
		for _, edit := range e.active() {
			isEdited[edit.span] = true
		}
		for _, edit := range e.active() {
			for _, c := range xslices.Filter(edit.changes, func(c change) bool { return c.Kind == pin.Provider && c.text != "" }) {
				for _, other := range e.requirements(c.consumer) {
					if other.Source != c.Source || other.isRemote || other.Allows(c.version) {
						continue
					}
					if found, _ := e.literals.of(other); !isEdited[found.span] {
						reason := fmt.Sprintf("the constraint %q at %s:%d stays, and excludes it", other.Constraint, other.file, other.line)
						edit.refuse(cause{reason: reason})
						hasRefused = true
					}
				}
			}
		}
	}
}

// Edits returns those that are not refused, in the order of their files.
func (e *Editor) Edits() []Edit {
	return xslices.Map(e.active(), func(edit *Edit) Edit { return *edit })
}

// Refusals returns what the selected directories do not get.
func (e *Editor) Refusals() []Refusal {
	all := slices.Clone(e.refusals)
	for _, edit := range xslices.Filter(e.edits, func(edit *Edit) bool { return edit.state == refused }) {
		for _, c := range xslices.Filter(edit.changes, func(c change) bool { return c.text != "" }) {
			r := e.refusalOf(c, Refusal{Reason: edit.cause.reason, Err: edit.cause.err})
			_, isNamed := e.named(c.requirement)
			r.IsProblem = r.IsProblem || isNamed && edit.cause.isConflict
			all = append(all, r)
		}
	}
	// The edit of a module or a template may replace what it contains.
	return slices.DeleteFunc(all, func(r Refusal) bool {
		isOfCaller := func(c change) bool { return c.consumer == r.change.consumer && c.Kind == pin.Module && c.text != "" }
		return r.isInherited && slices.ContainsFunc(e.active(), func(edit *Edit) bool { return slices.ContainsFunc(edit.changes, isOfCaller) })
	})
}

// ForgetReplaced drops the refusals of providers' constraints in remote modules, unless a promotion has left that provider. Otherwise it
// has replaced the module.
func (e *Editor) ForgetReplaced(left []pin.Hold) {
	e.refusals = slices.DeleteFunc(e.refusals, func(r Refusal) bool {
		isLeft := slices.ContainsFunc(left, func(h pin.Hold) bool { return h.Source == r.Source && h.Dir == r.Dir })
		return r.change.isRemote && r.change.Kind == pin.Provider && len(e.Plan.Upgrade.Like) > 0 && !isLeft
	})
}

// Cures reports whether an edit removes the reason why a promotion leaves a source in a directory.
func (e *Editor) Cures(source, dir string) bool {
	return slices.ContainsFunc(e.active(), func(edit *Edit) bool {
		return slices.ContainsFunc(edit.changes, func(c change) bool {
			return c.text != "" && c.consumer.LockDir() == dir && e.refusalOf(c, Refusal{}).Source == source
		})
	})
}

// Branches returns the packages that follow a branch of a repository in Tags, since its name stands for those too. It fails if no selected
// directory calls a repository in Tags, or none at a tag of the named series.
func (e *Editor) Branches() (branches []string, err error) {
	for _, name := range slices.Sorted(maps.Keys(e.Tags)) {
		isCalled, tag := false, e.Tags[name]
		wantedSeries, _ := module.TagVersion(tag)
		for _, c := range xslices.Filter(e.Plan.Consumers, e.Plan.Upgrade.Selects) {
			for _, r := range xslices.Filter(e.requirements(c), func(r requirement) bool { return name == r.Source || name == r.git.Package }) {
				series, _ := module.TagVersion(r.git.Ref())
				isCalled = isCalled || tag == "" || r.git.IsReleaseTag() && series == wantedSeries && !r.isRemote
				if tag == "" && r.git.LooksLikeBranch() && !c.FollowsCallers() {
					branches = xslices.AppendNew(branches, r.git.Package)
				}
			}
		}
		if !isCalled && tag == "" {
			return nil, fmt.Errorf("--upgrade: no selected root module or unit calls %s", module.Shown(name))
		} else if !isCalled {
			return nil, fmt.Errorf("--upgrade: no selected root module or unit calls %s at a release tag like %s. "+
				"--edit replaces no branch or commit, and keeps a tag's prefix", module.Shown(name), tag)
		}
	}
	return branches, nil
}

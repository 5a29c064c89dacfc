package pinedit

import (
	"cmp"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// All edits are tried together, because a module's new release and that of a provider may need each other. If a directory then fails, and
// the cause is not clear, its edits wait, and return one source at a time. That ends, since edits wait only once.

// state says whether an edit is in its file.
type state int

const (
	active state = iota
	refused
)

// cause is why an edit is refused.
type cause struct {
	reason     string
	err        error // in place of a reason
	isConflict bool  // as in pin.Obstacle
}

func (edit *Edit) refuse(why cause) { edit.state, edit.cause = refused, why }

func (e *Editor) active() []*Edit {
	return xslices.Filter(e.edits, func(edit *Edit) bool { return edit.state == active })
}

// IsSettled reports whether no edit waits for its trial.
func (e *Editor) IsSettled() bool { return len(e.waiting) == 0 }

// wantedCall returns the call of a module after its edit.
func (c change) wantedCall() fact.Module {
	if c.git.IsGit() {
		return fact.Module{Source: withRef(c.call.Source, c.text), Gathered: true, IsExact: true}
	}
	return fact.Module{Source: c.call.Source, Version: c.version, Gathered: true, IsExact: true}
}

// wantedSource returns the provider or the package that a requirement has after its edit.
func (e *Editor) wantedSource(c change) string {
	if !c.git.IsGit() || c.text == "" {
		return c.Source
	}
	s, _ := module.ParseSource(c.wantedCall().Source, e.Plan.Now.Tool) // verifying reports an invalid one
	return s.Package
}

// Wanted returns the packages that the edits ask for.
func (e *Editor) Wanted() (providers []fact.Entry, modules []fact.Module) {
	isListed := map[string]bool{}
	for _, edit := range e.active() {
		for _, c := range xslices.Filter(edit.changes, func(c change) bool { return c.text != "" }) {
			key := c.Source + " " + c.call.Source + " " + c.version
			switch {
			case isListed[key]:
			case c.Kind == pin.Provider:
				providers = append(providers, fact.NewEntry(c.Source, c.version))
			default:
				modules = append(modules, c.wantedCall())
			}
			isListed[key] = true
		}
	}
	return providers, modules
}

// RefuseFailed refuses the edits whose packages have failed.
func (e *Editor) RefuseFailed(failures []pin.Failure) {
	for _, edit := range e.active() {
		for _, c := range edit.changes {
			called, _ := module.ParseSource(c.call.Source, e.Plan.Now.Tool) // zero for a provider
			for _, f := range failures {
				isSameVersion := c.git.IsGit() || c.version == cmp.Or(f.Version, f.Constraint)
				if c.text != "" && f.Source == e.wantedSource(c) && f.Subdir == called.Subdir && isSameVersion {
					edit.refuse(cause{err: f.Err})
				}
			}
		}
	}
	e.refuseUseless()
}

// Trial is the verified plan of the edited configuration.
type Trial struct {
	Plan       *pin.Plan
	Objections func(*pin.Consumer) []pin.Objection
	Err        error // if there is no plan
}

// Review judges the active edits by a trial, and reports whether the files must change for another one.
func (e *Editor) Review(t Trial) (hasChanged bool) {
	culprits, suspects := e.blame(t)
	defer e.refuseUseless()
	for edit, why := range culprits {
		edit.refuse(why)
	}
	if len(culprits) > 0 {
		return true
	}
	if len(suspects) == 0 {
		return e.tryNext()
	}
	if tried := xslices.Filter(e.tried, func(edit *Edit) bool { _, ok := suspects[edit]; return ok }); len(tried) > 0 {
		maps.DeleteFunc(suspects, func(edit *Edit, _ cause) bool { return !slices.Contains(tried, edit) })
	}
	providers, modules := map[string][]*Edit{}, map[string][]*Edit{}
	for edit, why := range suspects {
		if edit.refuse(why); edit.changes[0].Kind == pin.Provider {
			providers[edit.Source] = append(providers[edit.Source], edit)
		} else {
			modules[edit.Source] = append(modules[edit.Source], edit)
		}
	}
	if !e.hasWaited && len(providers)+len(modules) > 1 {
		e.hasWaited = true
		// A module may need the new provider. And a provider may need the new module, if the old one has an upper bound.
		for _, groups := range []map[string][]*Edit{providers, modules, providers} {
			for _, source := range slices.Sorted(maps.Keys(groups)) {
				e.waiting = append(e.waiting, groups[source])
			}
		}
		e.tryNext()
	}
	return true
}

// tryNext activates the edits of the next source that waits, and reports whether there is one.
func (e *Editor) tryNext() bool {
	for len(e.waiting) > 0 {
		e.tried, e.waiting = xslices.Filter(e.waiting[0], func(edit *Edit) bool { return edit.state != active }), e.waiting[1:]
		for _, edit := range e.tried {
			edit.state = active
		}
		if len(e.tried) > 0 {
			return true
		}
	}
	return false
}

// blame returns the edits that a trial shows to be wrong, and those that may be.
func (e *Editor) blame(t Trial) (culprits, suspects map[*Edit]cause) {
	culprits, suspects = map[*Edit]cause{}, map[*Edit]cause{}
	suspectAll := func(reason string) {
		for _, edit := range e.active() {
			suspects[edit] = cmp.Or(suspects[edit], cause{reason: reason, isConflict: true})
		}
	}
	if t.Err != nil {
		suspectAll(t.Err.Error())
		return nil, suspects
	}
	before, editsOf := map[string]*pin.Consumer{}, map[string][]*Edit{}
	for _, c := range e.Plan.Consumers {
		before[c.Name()] = c
	}
	for _, edit := range e.active() {
		for _, dir := range edit.Dirs {
			editsOf[dir] = append(editsOf[dir], edit)
		}
	}
	for _, c := range xslices.Filter(t.Plan.Consumers, func(c *pin.Consumer) bool { return c.Config != nil && c.IsReported() }) {
		edits, old := editsOf[c.LockDir()], before[c.Name()]
		if len(edits) == 0 {
			if old != nil && e.isCollateral(old, t.Plan, c) {
				suspectAll("the edit would also change " + c.LockDir())
			}
			continue
		}
		objections := t.Objections(c)
		for _, edit := range edits {
			if why, isCertain := e.causeIn(objections, edit); isCertain {
				culprits[edit] = why
			} else if why = cmp.Or(why, e.missIn(t.Plan, c, edit)); why != (cause{}) {
				suspects[edit] = why
			}
		}
	}
	return culprits, suspects
}

// causeIn returns the objection to an edit's own source, or else one that any edit of the directory may have caused.
func (e *Editor) causeIn(objections []pin.Objection, edit *Edit) (why cause, isCertain bool) {
	var failure error // of a module's provider, which decides the exit code
	for _, o := range xslices.Filter(objections, func(o pin.Objection) bool { return !o.IsOfCall }) {
		failure = cmp.Or(failure, o.Err)
		why = cmp.Or(why, cause{reason: o.Reason, err: o.Err, isConflict: true})
	}
	for _, o := range objections {
		if slices.ContainsFunc(edit.changes, func(c change) bool { return e.wantedSource(c) == o.Source }) {
			if o.IsOfCall {
				o.Err = cmp.Or(o.Err, failure)
			}
			return cause{reason: o.Reason, err: o.Err, isConflict: true}, true
		}
	}
	return why, false
}

// missIn objects to the edit of a range that has not given a consumer the wanted version.
func (e *Editor) missIn(p *pin.Plan, consumer *pin.Consumer, edit *Edit) cause {
	for _, c := range edit.changes {
		version := p.Versions[consumer].Find(c.Source, c.call.Site).Version
		if c.consumer.Name() == consumer.Name() && c.text != "" && !c.git.IsGit() && version != "" && version != c.version {
			return cause{reason: "even with the edit, a module's constraint or another obstacle keeps the directory at " + version}
		}
	}
	return cause{}
}

// isCollateral reports whether the edits have reached a consumer that is not known to read them, as through a generated file.
func (e *Editor) isCollateral(before *pin.Consumer, p *pin.Plan, after *pin.Consumer) bool {
	if before.IsValid() && !after.IsValid() {
		return true
	}
	isRemote := func(r requirement) bool { return r.isRemote }
	had, has := slices.DeleteFunc(slices.Clone(e.requirements(before)), isRemote), slices.DeleteFunc(requirementsOf(p, after), isRemote)
	mayChange := len(after.TemplateCalls()) > 0 && p.SelectsAllOf(after) // with the commit of its template's branch
	return !mayChange && !slices.EqualFunc(had, has, func(a, b requirement) bool { return a.Requirement == b.Requirement })
}

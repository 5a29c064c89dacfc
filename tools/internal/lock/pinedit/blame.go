package pinedit

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// blame has the edits that a trial speaks against. It has none if the trial has passed.
type blame struct {
	causes    map[*edit]cause
	isCertain bool // each of them is wrong, whereas suspects may only stand beside a wrong one
}

// inquiry collects the culprits and the suspects of one trial.
type inquiry struct {
	*editor
	trial              Trial
	culprits, suspects map[*edit]cause
}

// blame returns the edits that a trial shows to be wrong. If there are none, it returns those that may be.
func (e *editor) blame(t Trial) blame {
	q := inquiry{e, t, map[*edit]cause{}, map[*edit]cause{}}
	edits := e.inState(active)
	if t.Err != nil {
		q.suspect(edits, cause{reason: t.Err.Error(), isConflict: true})
	} else if q.blameFailures(edits); len(q.culprits) == 0 {
		q.blameConsumers(edits)
	}
	if len(q.culprits) > 0 {
		return blame{q.culprits, true}
	}
	return blame{q.suspects, false}
}

// suspect blames some edits, of which at least one is wrong.
func (q inquiry) suspect(edits []*edit, why cause) {
	blamed := q.suspects
	if len(edits) == 1 {
		blamed = q.culprits
	}
	for _, edit := range edits {
		blamed[edit] = cmp.Or(blamed[edit], why)
	}
}

// wantedSource returns the provider or the package that a requirement has after its edit.
func (e *editor) wantedSource(c change) string {
	if !c.git.IsGit() || c.text == "" {
		return c.Source
	}
	s, _ := module.ParseSource(withRef(c.call.Source, c.text), e.Plan.Now.Tool) // verifying reports an invalid one
	return s.Package
}

// blameFailures blames the edits whose own packages have failed.
func (q inquiry) blameFailures(edits []*edit) {
	for _, f := range q.trial.Failures {
		isWanted := func(c change) bool {
			isSameVersion := c.git.IsGit() || c.version == f.Version || f.Version == "" && c.text == f.Constraint
			return c.text != "" && isSameVersion && f.Subdir == c.subdir && f.Source == q.wantedSource(c)
		}
		for _, edit := range xslices.Filter(edits, func(edit *edit) bool { return slices.ContainsFunc(edit.changes, isWanted) }) {
			q.culprits[edit] = cmp.Or(q.culprits[edit], cause{err: f.Err})
		}
	}
}

// blameConsumers looks at each directory, root module and unit of the trial.
func (q inquiry) blameConsumers(edits []*edit) {
	editsOf := map[string][]*edit{}
	for _, edit := range edits {
		for _, dir := range edit.Dirs {
			editsOf[dir] = append(editsOf[dir], edit)
		}
	}
	before := map[string]*pin.Consumer{}
	for _, c := range q.Plan.Consumers {
		before[c.Name()] = c
	}
	for _, c := range xslices.Filter(q.trial.Plan.Consumers, func(c *pin.Consumer) bool { return c.Config != nil && c.IsReported() }) {
		old := before[c.Name()]
		if own := editsOf[c.LockDir()]; len(own) > 0 {
			q.blameInDirectory(old, c, own)
		} else if q.differs(q.Plan, old, c) && q.differs(q.unedited().Plan, q.withoutEdits(c), c) { // the upgrade alone may break it
			q.suspect(edits, cause{reason: "the edit would also change " + c.LockDir(), isConflict: true})
		}
	}
}

// withoutEdits returns a consumer as the upgrade alone would leave it, or nil.
func (q inquiry) withoutEdits(c *pin.Consumer) *pin.Consumer {
	if q.unedited().Err != nil {
		return nil
	}
	return xslices.Find(q.unedited().Plan.Consumers, func(other *pin.Consumer) bool { return other.Name() == c.Name() })
}

// differs reports whether the trial has broken a consumer of another plan, or changed what its own files require, as an edit may through a
// generated file. before may be nil.
func (q inquiry) differs(p *pin.Plan, before, after *pin.Consumer) bool {
	switch {
	case before == nil:
		return false
	case before.IsValid() && !after.IsValid():
		return true
	case len(after.TemplateCalls()) > 0 && q.trial.Plan.SelectsAllOf(after): // it may change with the commit of its template's branch
		return false
	}
	isRemote := func(r requirement) bool { return r.isRemote }
	had, has := slices.DeleteFunc(requirementsOf(p, before), isRemote), slices.DeleteFunc(requirementsOf(q.trial.Plan, after), isRemote)
	return !slices.EqualFunc(had, has, func(a, b requirement) bool { return a.Requirement == b.Requirement })
}

// blameInDirectory blames those edits of a consumer's directory that the objections to the consumer name. before may be nil.
func (q inquiry) blameInDirectory(before, c *pin.Consumer, edits []*edit) {
	objections := slices.DeleteFunc(q.trial.Objections(c), func(o pin.Objection) bool {
		return o.IsDowngrade && q.areNamed(q.bringers(q.wantsOf(before, c, edits), o.Source))
	})
	if len(objections) == 0 {
		for _, edit := range edits {
			if why := q.missIn(c, edit); why != (cause{}) {
				q.suspects[edit] = why
			}
		}
		return
	}
	if q.blameOwnSources(objections, edits) {
		return
	}
	why := cause{reason: objections[0].Reason, err: objections[0].Err, isConflict: true}
	wants := q.wantsOf(before, c, edits)
	if q.blameConflicts(c, wants, why) {
		return
	}
	if bringers := q.bringers(wants, objections[0].Source); len(bringers) > 0 {
		q.suspect(bringers, why)
	} else if plain := q.withoutEdits(c); plain == nil || len(q.unedited().Objections(plain)) == 0 {
		q.suspect(edits, why)
	} else { // the directory cannot be locked with any of them
		for _, edit := range edits {
			q.culprits[edit] = why
		}
	}
}

// bringers returns the edits that bring a constraint on a provider, preferably one that excludes the provider's locked version.
func (q inquiry) bringers(wants []want, source string) (edits []*edit) {
	wants = xslices.Filter(wants, func(w want) bool { return w.edit != nil && w.Source == source })
	for _, w := range xslices.Prefer(wants, func(w want) bool { return !w.Allows(w.use(q.trial.Plan).Old) }) {
		edits = xslices.AppendNew(edits, w.edit)
	}
	return edits
}

// areNamed reports whether there are edits, and --upgrade names the source of each.
func (q inquiry) areNamed(edits []*edit) bool {
	return len(edits) > 0 && !slices.ContainsFunc(edits, func(edit *edit) bool {
		_, isNamed := q.named(edit.changes[0].requirement)
		return !isNamed
	})
}

// blameOwnSources blames the edits of the sources that some objections are about, and reports whether there are any.
func (q inquiry) blameOwnSources(objections []pin.Objection, edits []*edit) (isFound bool) {
	failure := xslices.Find(objections, func(o pin.Objection) bool { return !o.IsOfCall && o.Err != nil }).Err
	for _, o := range objections {
		if o.IsOfCall {
			o.Err = cmp.Or(o.Err, failure) // of the module's provider, which decides the exit code
		}
		for _, edit := range edits {
			if slices.ContainsFunc(edit.changes, func(c change) bool { return q.wantedSource(c) == o.Source }) {
				q.culprits[edit], isFound = cmp.Or(q.culprits[edit], cause{reason: o.Reason, err: o.Err, isConflict: true}), true
			}
		}
	}
	return isFound
}

// want is a constraint on a provider in a trial.
type want struct {
	requirement
	edit *edit // that has brought or changed it: its own, or that of the module call which leads to it. Otherwise nil
}

// wantsOf returns the constraints on the providers of a consumer.
func (q inquiry) wantsOf(before, c *pin.Consumer, edits []*edit) (all []want) {
	for _, r := range xslices.Filter(requirementsOf(q.trial.Plan, c), func(r requirement) bool { return r.Kind == pin.Provider }) {
		w := want{requirement: r}
		isSame := func(old requirement) bool { return old.Requirement == r.Requirement && old.isAt(r) }
		leadsToIt := func(ch change) bool {
			if ch.Kind == pin.Provider {
				return ch.Source == r.Source && ch.isAt(r)
			}
			return ch.file == r.file && strings.HasPrefix(r.address+".", ch.address+".")
		}
		if before == nil || !slices.ContainsFunc(q.requirements(before), isSame) {
			w.edit = xslices.Find(edits, func(edit *edit) bool { return slices.ContainsFunc(edit.changes, leadsToIt) })
		}
		all = append(all, w)
	}
	return all
}

// isAt reports whether two requirements are on one line. An edit keeps the number of every line.
func (r requirement) isAt(other requirement) bool {
	return r.file == other.file && r.line == other.line
}

// excludeEachOther reports whether no version satisfies all of some constraints on one provider.
func excludeEachOther(constraints ...string) bool {
	parsed, err := provider.ParseConstraint(strings.Join(constraints, ", "))
	return err == nil && !parsed.Satisfiable()
}

// blameConflicts blames an edit for each two constraints that exclude each other, and reports whether there is any. If both come from
// edits, one gives way to the other.
func (q inquiry) blameConflicts(c *pin.Consumer, wants []want, why cause) (isFound bool) {
	if c.IsValid() {
		return false
	}
	for i, a := range wants {
		for _, b := range wants[:i] {
			if a.Source != b.Source || cmp.Or(a.edit, b.edit) == nil || !excludeEachOther(a.Constraint, b.Constraint) {
				continue
			}
			isFound = true
			if a.edit == nil || b.edit == nil || a.edit == b.edit {
				q.culprits[cmp.Or(a.edit, b.edit)] = why
				continue
			}
			loser, winner := a, b
			if q.priority(a) > q.priority(b) {
				loser, winner = b, a
			}
			yields := why
			yields.rival = winner.edit
			q.suspects[loser.edit] = yields
		}
	}
	return isFound
}

// priority orders the edits behind conflicting constraints. That of a provider comes first, since other modules may need it. Then comes a
// module that leaves the provider's version as it is.
func (q inquiry) priority(w want) int {
	own := w.edit.changes[0]
	switch old := q.Plan.Versions[own.consumer].Find(w.Source, "").Old; {
	case own.Kind == pin.Provider:
		return 2
	case w.Allows(old):
		return 1
	}
	return 0
}

// missIn objects to the edit of a range that has not given a consumer the wanted version.
func (q inquiry) missIn(consumer *pin.Consumer, edit *edit) cause {
	for _, c := range edit.changes {
		version := q.trial.Plan.Versions[consumer].Find(c.Source, c.call.Site).Version
		if c.consumer.Name() == consumer.Name() && c.text != "" && !c.git.IsGit() && version != "" && version != c.version {
			return cause{reason: "even with the edit, a module's constraint or another obstacle keeps the directory at " + version}
		}
	}
	return cause{}
}

// hasOnlyConflicts reports whether all errors of a consumer are conflicts between constraints, so that its files have been read in full.
func hasOnlyConflicts(requirements []requirement, c *pin.Consumer) bool {
	byProvider := map[string][]string{}
	for _, r := range xslices.Filter(requirements, func(r requirement) bool { return r.Kind == pin.Provider }) {
		byProvider[r.Source] = append(byProvider[r.Source], r.Constraint)
	}
	maps.DeleteFunc(byProvider, func(_ string, constraints []string) bool { return !excludeEachOther(constraints...) })
	return len(c.Config.Errors) <= len(byProvider)
}

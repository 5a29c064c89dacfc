package rootset

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// matchRoots compares the roots with the inventory, and gives each the values of the entry that it continues.
func (s *Set) matchRoots() error {
	var roots []inventory.Root
	for _, r := range s.All {
		if !r.isLeftOver() {
			r.asFound = s.States.asFound(r)
			roots = append(roots, r.asFound)
		}
	}
	old, hasRecord := s.inventory.entries(roots), s.inventory.text != nil
	if !hasRecord && s.head.rules() != nil {
		old, hasRecord = *s.head.rules(), true
	}
	unread, err := s.unreadRoots(old)
	if err != nil {
		return err
	}
	s.old = old
	if s.comparison, err = inventory.Compare(s.old, append(roots, unread...), s.options.Moves); err != nil {
		return err
	}
	for _, r := range s.All {
		if !r.isLeftOver() {
			r.match = s.comparison.Matches[r.Label()]
			r.isNew = hasRecord && r.match.Kind == inventory.New
			e := r.match.Entry
			hasMoved := e != nil && (e.Label != r.Label() || e.Module != r.asFound.Module)
			r.isUnrecorded = r.isNew || hasMoved
			r.restored = s.restoredLists(r)
		}
	}
	if s.options.OnlyPins {
		return nil
	}
	for _, r := range s.All {
		r.continueEntry(s.tree, s.findings)
	}
	s.All = withdraw(s.All, func(r *Root) bool { return r.match.Kind == inventory.Contested })
	s.All = separateStates(s.All, s.States, s.findings)
	s.All = withdraw(s.All, s.takesReservedAddress)
	s.findShared()
	return nil
}

// asFound returns a root with the values that its rule has.
func (e Evaluator) asFound(r *Root) inventory.Root {
	if r.isUnread(e.tree) {
		values := inventory.EntryOf(e.Evaluate(r)).Values
		return inventory.Root{Label: r.Label(), Values: values, HasRule: r.Rule != nil, IsUnread: true}
	}
	if r.Rule == nil {
		return inventory.Root{Entry: inventory.EntryOf(e.Evaluate(r))}
	}
	attribute := func(name string) build.Expr {
		if isFiles := name == varFiles || name == backendFiles; isFiles && !writtenFiles(r, name).isUsable(e.tree) {
			return r.Attribute(e.tree, name) // a parent directory has moved too, with its files
		}
		return r.Rule.Attr(name)
	}
	mark, _ := environment.MarkOf(r.Rule)
	evaluated := *e.Evaluate(r)
	if slices.ContainsFunc(environmentAttributes, func(name string) bool { return attribute(name) != r.Attribute(e.tree, name) }) {
		evaluated = *e.Deployments.Evaluate(r.describeWith(e.tree, attribute, mark))
	}
	evaluated.Generated = mark.Values(r.Rule.Attr)
	return inventory.Root{Entry: inventory.EntryOf(&evaluated), HasRule: true, WouldChange: r.wouldChange(), HasKept: len(r.keptEarlier()) > 0}
}

// isUnread reports whether the configuration of a root is invalid or out of sight.
func (r *Root) isUnread(t *buildtree.Tree) bool {
	if r.Module != nil {
		return !r.Module.IsValid()
	}
	dir, _ := r.pkg.SplitLabel(r.Rule.AttrString("module"))
	return dir != "" && (t.Dir(dir) == nil || t.Dir(dir).BrokenFile != "")
}

// unreadRoots returns the roots of entries that sync does not see, and that may still exist.
func (s *Set) unreadRoots(old inventory.Inventory) (roots []inventory.Root, err error) {
	isSeen := xslices.Set(xslices.Map(s.All, (*Root).Label))
	for _, e := range old.Roots {
		if isSeen[e.Label] || slices.Contains(s.emptied, e.Label) {
			continue
		}
		isHidden, err := s.notCheckedOut()
		if err != nil {
			return nil, err
		}
		if pkg := bazellabel.Package(e.Label); isHidden(pkg) || mayDeclare(s.tree, pkg, bazellabel.Name(e.Label)) {
			roots = append(roots, inventory.Root{Label: e.Label, IsUnread: true})
		}
	}
	return roots, nil
}

// mayDeclare reports whether a package is excluded or invalid, or has a macro of some name.
func mayDeclare(t *buildtree.Tree, pkg, name string) bool {
	d := t.Dir(pkg)
	if d == nil {
		return hasBuildFile(t, pkg)
	}
	directives := d.Settings().Environments
	isInvalid := d.BrokenFile != "" || d.Read != nil && (!d.IsValid() || directives != nil && directives.Invalid)
	return isInvalid || d.HasTarget(name) && name != d.ModuleName && !t.HasFile(path.Join(pkg, name))
}

// takesReservedAddress reports a generated root that would get the state of another: db has moved to pg, which is yet to migrate from the
// key of db, and there is a new db.
func (s *Set) takesReservedAddress(r *Root) bool {
	if r.Environment == nil || s.States.keepsState(r) || r.match.Kind == inventory.Named {
		return false
	}
	entry := inventory.EntryOf(s.States.Evaluate(r))
	if r.Rule != nil && r.asFound.HasAddress(entry.State) { // sync does not generate it
		return false
	}
	reserved := s.comparison.Reserved(r.Label(), entry.State)
	if reserved == nil {
		return false
	}
	isGivenUp := func(other *Root) bool {
		return slices.Contains(s.States.Evaluate(other).Abandoned, reserved.Former().Location())
	}
	if slices.ContainsFunc(s.All, isGivenUp) {
		return false
	}
	message := fmt.Sprintf("%s would get the state %s, which %s had. Give it another address with %s in its BUILD file.\n"+
		"If you have deleted that state, add to a root: %s", r.Label(), entry.State, reserved.Label, environment.ShortKeyword,
		reserved.Former().Declaration())
	if !slices.ContainsFunc(s.All, func(other *Root) bool { return other.match.Entry == reserved }) {
		message += "\nIf this is that root again, run: " + s.old.MoveCommand(*reserved, r.Label())
	}
	s.findings.Errors = append(s.findings.Errors, message)
	return true
}

// findShared notes the states that several roots have. A root that joins one gets no entry, and so must not count as new for ever.
func (s *Set) findShared() {
	var evaluated []*deployment.Evaluated
	byLabel := map[string]*Root{}
	for _, r := range s.All {
		if !r.isLeftOver() {
			evaluated = append(evaluated, s.States.Evaluate(r))
			byLabel[r.Label()] = r
		}
	}
	s.shared = s.States.Deployments.FindShared(evaluated, nil)
	for _, shared := range s.shared {
		for _, label := range shared.Labels {
			byLabel[label].isNew = byLabel[label].isNew && shared.IsDefault
		}
	}
}

// record returns the inventory of the rules as they are written, and reports on its states.
func (s *Set) record() (inventory.Inventory, []deployment.Orphan) {
	outcome := inventory.Outcome{Entries: map[string]inventory.Entry{}, Shared: s.shared}
	outcome.HasUnparsed = slices.ContainsFunc(s.tree.All, func(d *buildtree.Directory) bool { return d.BrokenFile != "" })
	var all []*deployment.Evaluated
	for _, r := range s.All {
		evaluated := *s.States.Evaluate(r)
		all = append(all, s.States.Evaluate(r))
		outcome.Abandoned = append(outcome.Abandoned, evaluated.Abandoned...)
		if r.call != nil {
			written := r.describeWith(s.tree, r.call.Attr, environment.MarkOfCall(r.call))
			evaluated.Generated, evaluated.Providers, evaluated.RemoteModules = written.Generated, written.Providers, written.RemoteModules
		}
		if r.isLeftOver() && r.Rule != nil {
			outcome.LeftOver = append(outcome.LeftOver, s.States.asFound(r).Entry)
		}
		if hasRule := r.Rule != nil || r.call != nil; hasRule && !r.isWithdrawn && !r.isLeftOver() {
			e := inventory.EntryOf(&evaluated)
			outcome.Entries[r.Label()] = s.withUnrecorded(e, evaluated.Providers, evaluated.RemoteModules, r.Consumer.Config)
		}
	}
	outcome.Gone = s.goneEntries(outcome.Entries)
	for _, shared := range s.States.Deployments.FindShared(all, nil) {
		s.findings.Warn("%s", shared)
	}
	for _, copied := range deployment.FindCopied(s.tree.Top, s.States.Deployments.StateFiles(all)) {
		s.findings.Warn("%s", copied)
	}
	result := s.comparison.Record(outcome)
	for _, contest := range result.Contests() {
		s.findings.Errors = append(s.findings.Errors, result.Question(contest))
	}
	reporter := leftReporter{
		tree: s.tree, dirs: s.dirs, roots: s.All, removed: s.removed, findings: s.findings,
		inventory: s.inventory, head: s.head, old: s.old, comparison: s.comparison,
	}
	reporter.reportVanished(result, all, outcome.Abandoned)
	reporter.reportNewRoots(result)
	return result.Inventory, reporter.reportLeft(result)
}

// UpdateInventory returns the change of the file, if it needs one, and the states that have lost their root since the last commit.
// Call it after the rules are edited.
func (s *Set) UpdateInventory(isCheck bool) ([]buildtree.Change, []deployment.Orphan) {
	now, orphans := s.record()
	change, isNeeded := s.inventory.change(now)
	isNeeded = isNeeded || s.inventory.hasFormerLayout()
	if isCheck {
		isNeeded = s.inventory.isStale(now)
	}
	if !isNeeded {
		return nil, orphans
	}
	return []buildtree.Change{change}, orphans
}

// Continued returns the present label of each root that continues the entry of another label, by that label.
func (s *Set) Continued() map[string]string { return continued(s.comparison) }

func continued(c *inventory.Comparison) map[string]string {
	labels := map[string]string{}
	for _, label := range slices.Sorted(maps.Keys(c.Matches)) {
		if e := c.Matches[label].Entry; e != nil && e.Label != label {
			labels[e.Label] = label
		}
	}
	return labels
}

// Restored returns the labels of the roots that get a lost rule back.
func (s *Set) Restored() (labels []string) {
	for _, r := range s.All {
		if r.Rule == nil && r.match.Entry != nil {
			labels = append(labels, r.Label())
		}
	}
	return labels
}

// MovesSince returns the present place of the roots, and of their modules, that the text of an inventory has under another label or
// directory. Without a valid text, it returns those of this run.
func (s *Set) MovesSince(text []byte) pin.Moves {
	c := s.comparison
	if earlier := inventory.OfText(text); earlier != nil {
		c = s.comparison.Against(*earlier)
	}
	moves := continued(c)
	for _, r := range s.All {
		if e := c.Matches[r.Label()].Entry; e != nil && e.Module != "" && r.Module != nil && e.Module != r.Module.Path {
			moves[e.Module] = r.Module.Path
		}
	}
	for _, r := range s.All { // a module stays where it is if one of its roots does
		if e := c.Matches[r.Label()].Entry; e != nil && r.Module != nil && e.Module == r.Module.Path {
			delete(moves, e.Module)
		}
	}
	return moves
}

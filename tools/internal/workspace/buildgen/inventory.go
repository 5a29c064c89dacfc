package buildgen

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/model/environment"
	"rules_tf_mirror/tools/internal/model/inventory"
)

// isLeftOver reports whether a root's rule only waits to be deleted: its environment is gone, or environments have replaced it. The
// inventory treats it as gone, or it would hide a rename.
func (r *root) isLeftOver() bool { return r.isFormer || r.standsBesideEnvironments() }

// matchRoots compares the roots with the inventory, and gives each the values of the entry that it continues.
func (w *Workspace) matchRoots() error {
	var roots []inventory.Root
	for _, r := range w.roots {
		if !r.isLeftOver() {
			r.asFound = w.states.asFound(r)
			roots = append(roots, r.asFound)
		}
	}
	old, hasRecord := w.inventory.entries(roots), w.inventory.text != nil
	if !hasRecord && w.head.rules() != nil {
		old, hasRecord = *w.head.rules(), true
	}
	unread, err := w.unreadRoots(old)
	if err != nil {
		return err
	}
	w.old = old
	if w.comparison, err = inventory.Compare(old, append(roots, unread...), w.Moves); err != nil {
		return err
	}
	for _, r := range w.roots {
		if !r.isLeftOver() {
			r.match = w.comparison.Matches[r.label()]
			r.isNew = hasRecord && r.match.Kind == inventory.New
		}
	}
	if w.OnlyPins {
		return nil
	}
	for _, r := range w.roots {
		r.continueEntry(w.tree, &w.Findings)
	}
	w.roots = withdraw(w.roots, func(r *root) bool { return r.match.Kind == inventory.Contested })
	w.roots = separateStates(w.roots, w.states, &w.Findings)
	w.roots = withdraw(w.roots, w.takesReservedAddress)
	w.findShared()
	return nil
}

// asFound returns a root with the values that its rule has.
func (e evaluator) asFound(r *root) inventory.Root {
	if r.isUnread(e.tree) {
		values := inventory.EntryOf(e.evaluate(r)).Values
		return inventory.Root{Entry: inventory.Entry{Label: r.label(), Values: values}, HasRule: r.rule != nil, IsUnread: true}
	}
	if r.rule == nil {
		return inventory.Root{Entry: inventory.EntryOf(e.evaluate(r))}
	}
	attribute := func(name string) build.Expr {
		if isFiles := name == varFiles || name == backendFiles; isFiles && !writtenFiles(r, name).isUsable(e.tree) {
			return r.attribute(e.tree, name) // a parent directory has moved too, with its files
		}
		return r.rule.Attr(name)
	}
	mark, _ := environment.MarkOf(r.rule)
	evaluated := *e.evaluate(r)
	if slices.ContainsFunc(environmentAttributes, func(name string) bool { return attribute(name) != r.attribute(e.tree, name) }) {
		evaluated = *e.deployments.Evaluate(r.describeWith(e.tree, attribute, mark))
	}
	evaluated.Generated = mark.Values(r.rule.Attr)
	return inventory.Root{Entry: inventory.EntryOf(&evaluated), HasRule: true, WouldChange: r.wouldChange(), HasKept: len(r.keptEarlier()) > 0}
}

// isUnread reports whether the configuration of a root is invalid or out of sight.
func (r *root) isUnread(t *tree) bool {
	if r.module != nil {
		return !r.module.isValid()
	}
	dir, _ := r.pkg.splitLabel(r.rule.AttrString("module"))
	return dir != "" && (t.dirs[dir] == nil || t.dirs[dir].broken != "")
}

// unreadRoots returns the roots of entries that sync does not see, and that may still exist.
func (w *Workspace) unreadRoots(old inventory.Inventory) (roots []inventory.Root, err error) {
	isSeen := map[string]bool{}
	for _, r := range w.roots {
		isSeen[r.label()] = true
	}
	for _, e := range old.Roots {
		if isSeen[e.Label] {
			continue
		}
		isHidden, err := w.notCheckedOut()
		if err != nil {
			return nil, err
		}
		if pkg := deployment.Package(e.Label); isHidden(pkg) || w.tree.mayDeclare(pkg, deployment.Name(e.Label)) {
			roots = append(roots, inventory.Root{Entry: inventory.Entry{Label: e.Label}, IsUnread: true})
		}
	}
	return roots, nil
}

// mayDeclare reports whether a package is excluded or invalid, or has a macro of some name.
func (t *tree) mayDeclare(pkg, name string) bool {
	d := t.dirs[pkg]
	if d == nil {
		return t.hasBuildFile(pkg)
	}
	directives := settingsOf(d.config).environments
	isInvalid := d.broken != "" || d.read != nil && (!d.isValid() || directives != nil && directives.invalid)
	return isInvalid || d.hasTarget(name) && name != d.name && !t.hasFile(path.Join(pkg, name))
}

// withdraw leaves the rules of some roots as they are, and writes none for those that lack one. It returns the roots that remain.
func withdraw(all []*root, isWithdrawn func(*root) bool) []*root {
	for _, r := range all {
		if isWithdrawn(r) {
			r.isWithdrawn = true
			r.environment = nil
			r.evaluated = nil
		}
	}
	isDropped := func(r *root) bool { return r.isWithdrawn && r.rule == nil }
	for _, r := range all {
		if isDropped(r) {
			r.pkg.roots = slices.DeleteFunc(r.pkg.roots, isDropped)
		}
	}
	return slices.DeleteFunc(all, isDropped)
}

// takesReservedAddress reports a generated root that would get the state of another: db has moved to pg, which is yet to migrate from the
// key of db, and there is a new db.
func (w *Workspace) takesReservedAddress(r *root) bool {
	if r.environment == nil || w.states.keepsState(r) || r.match.Kind == inventory.Named {
		return false
	}
	entry := inventory.EntryOf(w.states.evaluate(r))
	if r.rule != nil && r.asFound.HasAddress(entry.State) { // sync does not generate it
		return false
	}
	reserved := w.comparison.Reserved(r.label(), entry.State)
	if reserved == nil {
		return false
	}
	isGivenUp := func(other *root) bool {
		return slices.Contains(w.states.evaluate(other).Abandoned, reserved.Former().Location())
	}
	if slices.ContainsFunc(w.roots, isGivenUp) {
		return false
	}
	message := fmt.Sprintf("%s would get the state %s, which %s had. Give it another address with %s in its BUILD file.\n"+
		"If you have deleted that state, add to a root: %s", r.label(), entry.State, reserved.Label, environment.ShortKeyword,
		reserved.Former().Declaration())
	if !slices.ContainsFunc(w.roots, func(other *root) bool { return other.match.Entry == reserved }) {
		message += "\nIf this is that root again, run: " + w.old.MoveCommand(*reserved, r.label())
	}
	w.Errors = append(w.Errors, message)
	return true
}

// findShared notes the states that several roots have. A root that joins one gets no entry, and so must not count as new for ever.
func (w *Workspace) findShared() {
	var evaluated []*deployment.Evaluated
	byLabel := map[string]*root{}
	for _, r := range w.roots {
		if !r.isLeftOver() {
			evaluated = append(evaluated, w.states.evaluate(r))
			byLabel[r.label()] = r
		}
	}
	w.shared = w.states.deployments.FindShared(evaluated, nil)
	for _, shared := range w.shared {
		for _, label := range shared.Labels {
			byLabel[label].isNew = byLabel[label].isNew && shared.IsDefault
		}
	}
}

// record returns the inventory of the rules as they are written, and reports on its states.
func (w *Workspace) record() inventory.Inventory {
	outcome := inventory.Outcome{Entries: map[string]inventory.Entry{}, Shared: w.shared}
	outcome.HasUnparsed = slices.ContainsFunc(w.tree.all, func(d *directory) bool { return d.broken != "" })
	var all []*deployment.Evaluated
	for _, r := range w.roots {
		evaluated := *w.states.evaluate(r)
		all = append(all, w.states.evaluate(r))
		outcome.Abandoned = append(outcome.Abandoned, evaluated.Abandoned...)
		if r.call != nil {
			written := r.describeWith(w.tree, r.call.Attr, environment.MarkOfCall(r.call))
			evaluated.Generated, evaluated.Providers, evaluated.RemoteModules = written.Generated, written.Providers, written.RemoteModules
		}
		if r.isLeftOver() && r.rule != nil {
			outcome.LeftOver = append(outcome.LeftOver, w.states.asFound(r).Entry)
		}
		if hasRule := r.rule != nil || r.call != nil; hasRule && !r.isWithdrawn && !r.isLeftOver() {
			outcome.Entries[r.label()] = inventory.EntryOf(&evaluated)
		}
	}
	for _, shared := range w.states.deployments.FindShared(all, nil) {
		w.warn("%s", shared)
	}
	for _, copied := range deployment.FindCopied(w.tree.top, w.states.deployments.StateFiles(all)) {
		w.warn("%s", copied)
	}
	result := w.comparison.Record(outcome)
	for _, contest := range result.Contests() {
		w.Errors = append(w.Errors, result.Question(contest))
	}
	w.reportLeft(result)
	return result.Inventory
}

// updateInventory returns the change of the file, if it needs one.
func (w *Workspace) updateInventory() []Change {
	now := w.record()
	change, isNeeded := w.inventory.change(now)
	if w.IsCheck {
		isNeeded = w.inventory.isStale(now)
	}
	if !isNeeded {
		return nil
	}
	return []Change{change}
}

// repinInventory gives the entries the lists of the rules, after Repin.
func (w *Workspace) repinInventory() []Change {
	if w.inventory.text == nil {
		return nil
	}
	now := w.old
	now.Roots = slices.Clone(now.Roots)
	rules := map[string]*root{}
	for _, r := range w.roots {
		if r.rule != nil && r.match.Entry != nil {
			rules[r.match.Entry.Label] = r
		}
	}
	for i, e := range now.Roots {
		if r := rules[e.Label]; r != nil && r.match.Entry.State == e.State { // a left state may have the same label
			r.pkg.file.Sync()
			written := r.describeWith(w.tree, r.rule.Attr, environment.Mark{})
			now.Roots[i] = e.WithPins(written.Providers, written.RemoteModules)
		}
	}
	if change, isNeeded := w.inventory.change(now); isNeeded {
		return []Change{change}
	}
	return nil
}

// Continued returns the present label of each root that continues the entry of another label, by that label.
func (w *Workspace) Continued() map[string]string { return continued(w.comparison) }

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
func (w *Workspace) Restored() (labels []string) {
	for _, r := range w.roots {
		if r.rule == nil && r.match.Entry != nil {
			labels = append(labels, r.label())
		}
	}
	return labels
}

// MovesSince returns the present place of the roots, and of their modules, that an inventory has under another label or directory. It
// returns those of this run for nil. Call it after Read.
func (w *Workspace) MovesSince(earlier *inventory.Inventory) pin.Moves {
	c := w.comparison
	if earlier != nil {
		c = w.comparison.Against(*earlier)
	}
	moves := continued(c)
	for _, r := range w.roots {
		if e := c.Matches[r.label()].Entry; e != nil && e.Module != "" && r.module != nil && e.Module != r.module.path {
			moves[e.Module] = r.module.path
		}
	}
	for _, r := range w.roots { // a module stays where it is if one of its roots does
		if e := c.Matches[r.label()].Entry; e != nil && r.module != nil && e.Module == r.module.path {
			delete(moves, e.Module)
		}
	}
	return moves
}

package rootset

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// No record has a provider that only a state needs, or any version of a hand-written mirror. The inventory has a copy of those elements of
// a root's lists, so that they outlast its rule.

// withUnrecorded returns an entry with the elements of some lists that no record has. read is the root's configuration, or nil.
func (s *Set) withUnrecorded(e inventory.Entry, providers, modules []string, read *config.Directory) inventory.Entry {
	e.Providers, e.Modules = slices.Sorted(slices.Values(providers)), slices.Sorted(slices.Values(modules))
	if !s.isHandWritten && read != nil {
		e.Providers, e.Modules = slices.DeleteFunc(e.Providers, func(entry string) bool {
			_, isRequired := read.Constraints[s.packages.address(entry)]
			return isRequired
		}), nil
	}
	return e
}

// latest returns an entry as the rule in HEAD has it, which a user or a bot may have committed without the inventory. Pins that a run has
// stored since that commit are newer, and stay.
func (c lastCommit) latest(e *inventory.Entry) *inventory.Entry {
	if c.file() != nil && c.rules() != nil {
		if committed, rule := c.file().Find(e.Label), c.rules().Find(e.Label); committed != nil && rule != nil && committed.HasPinsOf(*e) {
			return rule
		}
	}
	return e
}

// goneEntries returns inventory.Outcome.Gone, and warns if a root gets pins back that its rule in HEAD cannot confirm.
func (s *Set) goneEntries(present map[string]inventory.Entry) map[string]inventory.Entry {
	for _, r := range s.All {
		e := present[r.Label()]
		if !r.restored.Present || !e.HasPins() {
			continue
		}
		if s.head.rules() == nil || s.head.rules().Find(r.match.Entry.Label) == nil {
			s.findings.Warn("%s takes its pins from %s, which may be behind its former rule. Check them: %s",
				r.Label(), inventory.FileName, strings.Join(slices.Concat(e.Providers, e.Modules), ", "))
		}
	}
	gone, continued := map[string]inventory.Entry{}, s.Continued()
	for _, e := range s.old.Roots {
		if _, stays := present[e.Label]; stays || continued[e.Label] != "" {
			continue
		}
		var read *config.Directory
		if d := s.tree.Dirs[e.Module]; d != nil {
			read = d.Read
		}
		last := s.head.latest(&e)
		gone[e.Label] = s.withUnrecorded(e, last.Providers, last.Modules, read)
	}
	return gone
}

// repinInventory updates the pins of the entries after Repin.
func (s *Set) repinInventory() []buildtree.Change {
	now := inventory.Inventory{Roots: slices.Clone(s.old.Roots), Left: s.old.Left}
	for _, r := range s.All {
		if r.Rule == nil || r.match.Entry == nil || !r.Consumer.IsValid() {
			continue
		}
		e := now.Find(r.match.Entry.Label)
		if e == nil || e.State != r.match.Entry.State { // it continues a left state
			continue
		}
		r.pkg.File.Sync()
		lists, read := listsOf(r.Rule), r.Consumer.Config
		next := s.withUnrecorded(*e, lists.Providers, lists.Modules, read)
		if !next.HasPinsOf(s.withUnrecorded(*e, e.Providers, e.Modules, read)) { // only sync shortens the whole lists of an earlier file
			*e = next
		}
	}
	if s.inventory.text == nil || now.Equal(s.old) {
		return nil
	}
	change, _ := s.inventory.change(now)
	return []buildtree.Change{change}
}

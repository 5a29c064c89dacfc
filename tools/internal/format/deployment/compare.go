package deployment

import (
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/dirmove"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Snapshot has the roots of a workspace at one time. Addresses alone make a valid one.
type Snapshot struct {
	Addresses map[string]stateaddr.Address // by label; zero if it is unknown
	Modules   map[string]string            // their directories, by label
	Abandoned []string                     // as in Deployment, of all roots
}

// SnapshotOf returns what the code says.
func SnapshotOf(all []*Evaluated) Snapshot {
	s := Snapshot{Addresses: map[string]stateaddr.Address{}, Modules: map[string]string{}}
	for _, e := range all {
		s.Addresses[e.Label] = e.State.Outline()
		s.Modules[e.Label] = e.Module
		s.Abandoned = append(s.Abandoned, e.Abandoned...)
	}
	return s
}

// AccountsFor reports whether a root has a state or has abandoned it. The state is given as by Former.Location.
func (s Snapshot) AccountsFor(location string) bool {
	hasIt := func(a stateaddr.Address) bool { return Former{State: a}.Location() == location }
	return slices.Contains(s.Abandoned, location) || slices.ContainsFunc(slices.Collect(maps.Values(s.Addresses)), hasIt)
}

func (s Snapshot) labels() []string { return slices.Sorted(maps.Keys(s.Addresses)) }

// holders returns a function that finds the roots with an address.
func (s Snapshot) holders() func(stateaddr.Address) []string {
	byLocation := map[string][]string{}
	for _, label := range s.labels() {
		location := s.Addresses[label].Location
		byLocation[location] = append(byLocation[location], label)
	}
	return func(a stateaddr.Address) []string {
		return slices.DeleteFunc(slices.Clone(byLocation[a.Location]), func(label string) bool { return !s.Addresses[label].Same(a) })
	}
}

// Former is a root as it was before.
type Former struct {
	Label string            `json:"label"`
	State stateaddr.Address `json:"state"`
}

// Declaration returns the attribute by which a root starts without this state.
func (f Former) Declaration() string { return fmt.Sprintf("abandoned_states = [%q]", f.Location()) }

// Location returns the state as abandoned_states names it.
func (f Former) Location() string {
	if f.State.IsKnown() {
		return f.State.Location
	}
	return f.State.String()
}

// Orphan is a state that had a root and now has none.
type Orphan struct {
	Former
	Successor string `json:"successor,omitempty"` // the root that continues it, with another address
	Uncertain bool   `json:"uncertain,omitempty"` // as in Relocation
}

// String returns a warning.
func (o Orphan) String() string {
	text := fmt.Sprintf("no root has the state %s any more, which %s had", o.State, o.Label)
	if o.Successor == "" {
		return text + ". Its resources remain"
	}
	if o.Uncertain {
		return fmt.Sprintf("%s. Its resources remain. If %s is that root under a new name, give it the former address, or migrate the "+
			"state (see docs/guides/moving.md). If it is unrelated, add to it: %s", text, o.Successor, o.Declaration())
	}
	return fmt.Sprintf("%s. %s has another address now. If you have migrated the state, delete the former one. If not, migrate it or "+
		"restore the address (see docs/guides/moving.md). To start anew, add to it: %s", text, o.Successor, o.Declaration())
}

// Relocation says that a root, possibly under another label, had another address.
type Relocation struct {
	Former
	Holder    string `json:"holder,omitempty"`     // a root that has the former address now
	TakenFrom string `json:"taken_from,omitempty"` // another root that had the present address
	Rival     string `json:"rival,omitempty"`      // another new root that may just as well continue the former one
	Uncertain bool   `json:"uncertain,omitempty"`  // nothing relates the two roots, except that one came when the other went
}

// Difference is what has happened to the states of a workspace.
type Difference struct {
	Orphans     []Orphan
	Relocations map[string]Relocation // by the present label
	Renamed     map[string]string     // the present labels of the roots that have kept their state under another label, by the former
}

// Comparison compares two snapshots of a workspace.
type Comparison struct {
	Before, Now Snapshot
	Moves       dirmove.Moves
	Checkout    string // absolute; it has the local states
}

// Difference returns the addresses that have lost their root, and the roots that have left their address.
func (c Comparison) Difference() Difference {
	holdersNow, holdersBefore := c.Now.holders(), c.Before.holders()
	isLeft := func(old string) bool { return len(holdersNow(c.Before.Addresses[old])) == 0 && !c.isAbandoned(old) }
	predecessors := c.predecessors(isLeft)
	guesses := c.guesses(predecessors, isLeft)
	maps.Copy(predecessors, guesses)
	d := Difference{Relocations: map[string]Relocation{}, Renamed: c.renamed(predecessors)}
	successors, accounted := map[string][]string{}, map[string]bool{}
	for _, label := range slices.Sorted(maps.Keys(predecessors)) {
		old := predecessors[label]
		before, now := c.Before.Addresses[old], c.Now.Addresses[label]
		stays := func(other string) bool {
			return other != label && other != old && c.Before.Addresses[other].Same(before)
		}
		wasCopy := slices.ContainsFunc(holdersNow(before), stays) // it has shared the address with a root that keeps it
		if !before.Differs(now) || wasCopy || c.hasMovedAlong(old, label) || c.isAbandoned(old) {
			accounted[old] = true
			continue
		}
		others := slices.DeleteFunc(holdersBefore(now), func(other string) bool { return other == old })
		d.Relocations[label] = Relocation{
			Former: Former{old, before}, Holder: first(holdersNow(before)), TakenFrom: first(others), Uncertain: guesses[label] != "",
		}
		successors[old] = append(successors[old], label)
	}
	for label, r := range d.Relocations {
		r.Rival = first(slices.DeleteFunc(slices.Clone(successors[r.Label]), func(other string) bool { return other == label }))
		d.Relocations[label] = r
	}
	for _, old := range c.Before.labels() {
		if state := c.Before.Addresses[old]; state.IsKnown() && isLeft(old) && !accounted[old] {
			successor := first(successors[old])
			d.Orphans = append(d.Orphans, Orphan{Former: Former{old, state}, Successor: successor, Uncertain: guesses[successor] != ""})
		}
	}
	return d
}

// renamed finds the labels that are gone, and whose state a root with a new label has.
func (c Comparison) renamed(predecessors map[string]string) map[string]string {
	holdersNow := c.Now.holders()
	isGone := func(old string) bool { _, exists := c.Now.Addresses[old]; return !exists }
	renamed := map[string]string{}
	for _, old := range c.Before.labels() {
		for _, label := range holdersNow(c.Before.Addresses[old]) {
			if _, existed := c.Before.Addresses[label]; !existed && isGone(old) {
				renamed[old] = label
			}
		}
	}
	for label, old := range predecessors {
		if isGone(old) && c.hasMovedAlong(old, label) && !c.isAbandoned(old) {
			renamed[old] = label
		}
	}
	return renamed
}

func first(labels []string) string {
	if len(labels) == 0 {
		return ""
	}
	return labels[0]
}

func (c Comparison) isAbandoned(old string) bool {
	return slices.Contains(c.Now.Abandoned, Former{State: c.Before.Addresses[old]}.Location())
}

// predecessors returns, by the present label, the root that each one continues. That is the root of the same name in the directory that
// its package was. A new name continues a related root whose label is gone and whose state is left without a root.
func (c Comparison) predecessors(isLeft func(old string) bool) map[string]string {
	pairs, isPaired := map[string]string{}, map[string]bool{}
	pair := func(old, label string) {
		if _, exists := c.Now.Addresses[label]; exists && pairs[label] == "" && !isPaired[old] {
			pairs[label] = old
			isPaired[old] = true
		}
	}
	for _, old := range c.Before.labels() {
		if dir, isMoved := c.Moves[Package(old)]; isMoved {
			pair(old, Label(dir, Name(old)))
		}
	}
	for _, old := range c.Before.labels() {
		pair(old, old)
	}
	gone := slices.DeleteFunc(c.Before.labels(), func(old string) bool { return isPaired[old] || !isLeft(old) })
	holdersBefore := c.Before.holders()
	for _, label := range c.Now.labels() {
		hasFormerState := len(holdersBefore(c.Now.Addresses[label])) > 0
		if pairs[label] != "" || hasFormerState {
			continue
		}
		related := slices.DeleteFunc(slices.Clone(gone), func(old string) bool { return !c.areRelated(old, label) })
		if len(related) > 0 {
			pairs[label] = mostAlike(related, label)
		}
	}
	return pairs
}

// guesses pairs the new roots that remain with the states that roots of the same name have left. No file tells a directory that was
// renamed and rewritten from one that was deleted while another was added, so the user has to.
func (c Comparison) guesses(predecessors map[string]string, isLeft func(old string) bool) map[string]string {
	isContinued := map[string]bool{}
	for _, old := range predecessors {
		isContinued[old] = true
	}
	gone := slices.DeleteFunc(c.Before.labels(), func(old string) bool {
		return isContinued[old] || !c.Before.Addresses[old].IsKnown() || !isLeft(old)
	})
	pairs, holdersBefore := map[string]string{}, c.Before.holders()
	for _, label := range c.Now.labels() {
		now := c.Now.Addresses[label]
		if predecessors[label] != "" || len(holdersBefore(now)) > 0 {
			continue
		}
		candidates := slices.DeleteFunc(slices.Clone(gone), func(old string) bool {
			return Name(old) != Name(label) || !c.Before.Addresses[old].Differs(now) || !c.mayHaveResources(old, label)
		})
		if len(candidates) > 0 {
			pairs[label] = mostAlike(candidates, label)
		}
	}
	return pairs
}

// mayHaveResources looks for a former root's local state where it was, and where it would be had it moved to the package of a label.
func (c Comparison) mayHaveResources(old, label string) bool {
	state := c.Before.Addresses[old]
	if state.Backend != tfcli.Local {
		return true
	}
	file := c.file(state)
	moved := filepath.Join(c.Checkout, Package(label), fsutil.Relative(filepath.Join(c.Checkout, Package(old)), file))
	return !tfcli.ReadState(file).IsEmpty() || !tfcli.ReadState(moved).IsEmpty()
}

func (c Comparison) file(local stateaddr.Address) string {
	return fsutil.Absolute(c.Checkout, filepath.FromSlash(local.Location))
}

func mostAlike(former []string, label string) string {
	return slices.MaxFunc(former, func(a, b string) int { return likeness(a, label) - likeness(b, label) })
}

// likeness ranks an equal name above any similar one.
func likeness(old, label string) int {
	if Name(old) == Name(label) {
		return len(label) + 1
	}
	return dirmove.SharedEnds(Name(old), Name(label))
}

// areRelated reports whether two roots are of one package or of one module, wherever these have moved.
func (c Comparison) areRelated(old, label string) bool {
	module := c.Before.Modules[old]
	hasSameModule := module != "" && c.Moves.Present(module) == c.Now.Modules[label]
	hasSameName := Name(old) == Name(label) && path.Base(Package(old)) == path.Base(Package(label)) // moved, and edited beyond recognition
	return hasSameModule || c.Moves.Present(Package(old)) == Package(label) || hasSameName
}

// hasMovedAlong reports whether a local state has gone with its package. In a checkout that has pulled the move, it stays behind.
func (c Comparison) hasMovedAlong(old, label string) bool {
	before, now := c.Before.Addresses[old], c.Now.Addresses[label]
	if before.Backend != tfcli.Local || now.Backend != tfcli.Local {
		return false
	}
	pathBefore := fsutil.Relative(filepath.Join(c.Checkout, Package(old)), c.file(before))
	pathNow := fsutil.Relative(filepath.Join(c.Checkout, Package(label)), c.file(now))
	return pathBefore == pathNow && !fsutil.Exists(c.file(before))
}

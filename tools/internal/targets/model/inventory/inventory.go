// Package inventory keeps a deployment with its state and its versions when its code moves. Sync records each root in tf_inventory.json,
// and the next run compares the roots with that record, by equality alone. The first step that fits a root decides:
//
//  1. The user has said with --moved which entry it continues.
//  2. It equals its own entry. It is the same root.
//  3. Its rule has the values and the address of an entry whose own root no longer has them. It was moved or renamed.
//  4. It has an entry under its own label. It is the same root, whose rule was edited or lost.
//  5. It has no rule yet, and gets the address of an entry whose root is gone. It was moved without its BUILD file.
//  6. One of steps 3 to 5 holds for a left state that is meant for it. The change has taken two syncs.
//  7. It is new, perhaps a copy.
//
// An entry serves one root. If several fit, as after a copy and a move in one change, none gets it until the user decides. The user is not
// asked if their rules stay the same either way.
//
// An address that no root has afterwards becomes a left state, which names the roots that may continue it. Nothing here reads a state:
// a plan that starts from an empty one looks into the left states of its root.
//
// Compare and Comparison.Record read no file, so the result depends neither on the order of commits nor on the depth of a clone.
package inventory

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

// Inventory is the content of the file.
type Inventory struct {
	Roots []Entry `json:"roots"` // sorted by label
	Left  []Left  `json:"left"`
}

// Entry remembers the rule of a root. It holds no credential.
type Entry struct {
	Label  string             `json:"label"`
	Module string             `json:"module,omitempty"` // its directory
	State  stateaddr.Address  `json:"state,omitzero"`   // as far as the code gives it
	Values environment.Values `json:"values,omitzero"`

	// Providers and Modules are the elements of the rule's lists that no record has. Up to generation 20, sync stored the whole lists.
	Providers []string `json:"providers,omitempty"`
	Modules   []string `json:"remote_modules,omitempty"`

	// CopyOf is the root from whose rule this one was copied. If that is deleted later, the copy was the first half of a move.
	CopyOf string `json:"copy_of,omitempty"`
	// ClaimedBy has the roots that fit the entry, if there are several. Their plans stop.
	ClaimedBy []string `json:"claimed_by,omitempty"`
}

// Left is a former entry whose address has lost its root.
type Left struct {
	Entry
	ContinuedBy []string `json:"continued_by"`  // the roots that may continue it
	IsOwn       bool     `json:"own,omitempty"` // the one root of ContinuedBy is known to have had the address
}

// EntryOf returns the entry of a root in a checkout.
func EntryOf(root *deployment.Evaluated) Entry {
	return Entry{Label: root.Label, Module: root.Module, State: addressOf(root), Values: withoutCredentials(root.Generated)}
}

// Of returns the inventory of some roots that have no past, with their lists.
func Of(roots []*deployment.Evaluated) (v Inventory) {
	for _, root := range roots {
		e := EntryOf(root)
		e.Providers, e.Modules = root.Providers, root.RemoteModules
		v.Roots = append(v.Roots, e)
	}
	return v.sorted()
}

// HasPins reports whether the entry lists a provider or a remote module.
func (e Entry) HasPins() bool { return len(e.Providers)+len(e.Modules) > 0 }

// HasPinsOf reports whether two entries have the same lists.
func (e Entry) HasPinsOf(other Entry) bool {
	return slices.Equal(e.Providers, other.Providers) && slices.Equal(e.Modules, other.Modules)
}

// addressOf returns an address that is the same on every machine. A relative path stays relative, also outside the checkout.
func addressOf(root *deployment.Evaluated) stateaddr.Address {
	a := root.State.Outline()
	a.Former = ""
	if a.Backend != tfcli.Local || !a.IsKnown() {
		return a
	}
	checkout := root.Context.Checkout
	written := root.State.Backend()
	file := written.In(filepath.Join(checkout, bazellabel.Package(root.Label))).StateFile(a.Workspace)
	a.Location = filepath.ToSlash(file)
	if !filepath.IsAbs(written.StateFile(a.Workspace)) {
		a.Location = fsutil.Relative(checkout, file)
	}
	return a
}

var credentialName = lazyregexp.New(`(?i)token$|password$|secret$|(secret|access|private|client|encryption)_key$|credentials$|conn_str`)

const digestPrefix = "sha256:"

func digestOf(value string) string {
	return fmt.Sprintf("%s%.12x", digestPrefix, sha256.Sum256([]byte(value)))
}

// withoutCredentials omits the values with the name of a credential. A URL that may hold one also selects a state, so a digest stands
// for it.
func withoutCredentials(all environment.Values) environment.Values {
	clean := func(values map[string]string) map[string]string {
		values = maps.Clone(values)
		for name, value := range values {
			if credentialName.MatchString(name) {
				delete(values, name)
			} else if mayHoldSecret(value) {
				values[name] = digestOf(value)
			}
		}
		if len(values) == 0 {
			return nil
		}
		return values
	}
	return environment.Values{BackendConfig: clean(all.BackendConfig), Workspace: all.Workspace, Variables: clean(all.Variables)}
}

func mayHoldSecret(value string) bool {
	if !strings.Contains(value, "://") {
		return false
	}
	u, err := url.Parse(value)
	if err != nil {
		return true
	}
	_, hasSecretPart := printable.URL(u)
	return hasSecretPart || u.User != nil
}

// IsDigest reports whether a value of an entry only stands for the real one.
func IsDigest(value string) bool { return strings.HasPrefix(value, digestPrefix) }

// IsDigestOf reports whether a value of an entry stands for a text.
func IsDigestOf(value, text string) bool { return value == digestOf(text) }

// Find returns the entry of a label, or nil.
func (v Inventory) Find(label string) *Entry {
	if i, found := slices.BinarySearchFunc(v.Roots, label, func(e Entry, label string) int { return cmp.Compare(e.Label, label) }); found {
		return &v.Roots[i]
	}
	return nil
}

// Present returns what the inventory says about the rules as they are, without left states, pins and the origins of copies.
func (v Inventory) Present() Inventory {
	roots := slices.Clone(v.Roots)
	for i := range roots {
		roots[i].Providers, roots[i].Modules, roots[i].CopyOf = nil, nil, ""
	}
	return Inventory{Roots: roots}
}

// Vanished returns the entries and left states with a known address that none of some other inventories has.
func (v Inventory) Vanished(others ...Inventory) []Entry {
	isPresent := map[place]bool{}
	for _, other := range others {
		for _, e := range other.all() {
			isPresent[placeOf(e.State)] = true
		}
	}
	return slices.DeleteFunc(v.all(), func(e Entry) bool { return !e.State.IsKnown() || isPresent[placeOf(e.State)] })
}

// all returns the entries and the left states.
func (v Inventory) all() []Entry {
	entries := slices.Clone(v.Roots)
	for _, l := range v.Left {
		entries = append(entries, l.Entry)
	}
	return entries
}

// Continuable returns the entries, and the left states that no root has continued yet.
func (v Inventory) Continuable() []Entry {
	v.Left = slices.DeleteFunc(slices.Clone(v.Left), func(l Left) bool { return l.IsOwn })
	return v.all()
}

// Contests returns the entries and left states that several roots fit.
func (v Inventory) Contests() []Entry {
	return slices.DeleteFunc(v.all(), func(e Entry) bool { return len(e.ClaimedBy) == 0 })
}

// LeftTo returns the left states that name a root.
func (v Inventory) LeftTo(label string) []Left {
	return slices.DeleteFunc(slices.Clone(v.Left), func(l Left) bool { return !slices.Contains(l.ContinuedBy, label) })
}

// Fits reports whether two entries have the same values and the same address, as their rules spell them.
func (e Entry) Fits(other Entry) bool { return e.spelling() == other.spelling() }

// spelling is what a rule keeps when its directory is moved or copied.
type spelling struct {
	values string
	state  place
}

func (e Entry) spelling() spelling {
	state := placeOf(e.State)
	state.location = e.WrittenLocation()
	var values []string
	for _, s := range e.Values.Settings() {
		values = append(values, s.Attribute, s.Key, s.Values[0])
	}
	return spelling{values: strings.Join(values, "\x00"), state: state}
}

// WrittenLocation returns the location of the state. That of a local one is relative to the root's package.
func (e Entry) WrittenLocation() string {
	if e.State.Backend != tfcli.Local || !e.State.IsKnown() || path.IsAbs(e.State.Location) {
		return e.State.Location
	}
	return fsutil.Relative(filepath.FromSlash(bazellabel.Package(e.Label)), filepath.FromSlash(e.State.Location))
}

// place is an address in the form in which the code gives it, for comparison.
type place struct{ backend, server, tenant, location string }

func placeOf(a stateaddr.Address) place {
	if a.Backend == tfcli.Remote { // it has the workspaces of a cloud block
		a.Backend = tfcli.Cloud
	}
	return place{a.Backend, a.Server, a.Tenant, a.Location}
}

// HasAddress reports whether the entry has a known address.
func (e Entry) HasAddress(a stateaddr.Address) bool {
	return a.IsKnown() && placeOf(e.State) == placeOf(a)
}

// IsWhole reports whether the code gives all of the address.
func (e Entry) IsWhole() bool { return !stateaddr.IsOutline(e.State) }

// namesOneState reports whether every rule with the entry's spelling has the same state. That does not hold if the shell completes the
// address, or for a file that goes with its directory.
func (e Entry) namesOneState() bool {
	if e.State.Backend == tfcli.Local {
		return path.IsAbs(e.State.Location)
	}
	return e.IsWhole()
}

// Former returns the entry as messages and JSON name it.
func (e Entry) Former() deployment.Former { return deployment.Former{Label: e.Label, State: e.State} }

func (v Inventory) sorted() Inventory {
	byLabel := func(a, b Entry) int {
		return cmp.Or(cmp.Compare(a.Label, b.Label), cmp.Compare(a.State.String(), b.State.String()))
	}
	return Inventory{
		Roots: slices.SortedFunc(slices.Values(v.Roots), byLabel),
		Left:  slices.SortedStableFunc(slices.Values(v.Left), func(a, b Left) int { return byLabel(a.Entry, b.Entry) }),
	}
}

package mirrorjson

import (
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
)

// Prefixes in wanted_by of the items that do not follow from the configurations.
const (
	statePrefix = "state of " // a provider that a root module no longer requires, but its state may
	pinPrefix   = "pin of "   // a version that a root module or a directory keeps
)

// FormatPin returns the wanted_by of a pin. Only a call of a module has a site.
func FormatPin(holder, site string) string {
	if site == "" {
		return pinPrefix + holder
	}
	return pinPrefix + holder + ": " + site
}

// ParsePin reverses FormatPin.
func ParsePin(who string) (holder, site string, ok bool) {
	rest, ok := strings.CutPrefix(who, pinPrefix)
	holder, site, _ = strings.Cut(rest, ": ")
	return holder, site, ok
}

// IsPin reports whether the item keeps a version for the targets that it names.
func (i Item) IsPin() bool { return i.hasPrefix(pinPrefix) }

// IsRetained reports whether the item keeps a provider for the state of root modules.
func (i Item) IsRetained() bool { return i.hasPrefix(statePrefix) }

// IsRequired reports whether the item follows from the configurations.
func (i Item) IsRequired() bool { return !i.IsPin() && !i.IsRetained() }

func (i Item) hasPrefix(prefix string) bool {
	return slices.ContainsFunc(i.WantedBy, func(who string) bool { return strings.HasPrefix(who, prefix) })
}

// Select returns the items of one kind, such as Item.IsPin.
func (f File) Select(is func(Item) bool) []Item {
	return slices.DeleteFunc(slices.Clone(f.Items), func(i Item) bool { return !is(i) })
}

// Required returns the items for what was gathered.
func Required(r *config.Result) (items []Item) {
	for _, e := range r.Entries {
		items = append(items, Item{Entry: e.Text, WantedBy: e.WantedBy})
	}
	for _, m := range r.Modules {
		items = append(items, Item{Module: m.Source, Version: m.Version, WantedBy: m.WantedBy})
	}
	return items
}

// Retained returns the items for the labels of root modules, by the entries that only their state needs.
func Retained(roots map[string][]string) (items []Item) {
	for _, entry := range slices.Sorted(maps.Keys(roots)) {
		for _, root := range roots[entry] {
			items = append(items, Item{Entry: entry, WantedBy: []string{statePrefix + root}})
		}
	}
	return Join(items)
}

// Join makes one item of all with the same entry, in the place of the first. Items that nothing wants are dropped.
func Join(lists ...[]Item) (joined []Item) {
	index := map[[3]string]int{}
	for _, item := range slices.Concat(lists...) {
		key := [3]string{item.Entry, item.Module, item.Version}
		if i, ok := index[key]; ok {
			joined[i].WantedBy = append(joined[i].WantedBy, item.WantedBy...)
		} else if len(item.WantedBy) > 0 {
			index[key] = len(joined)
			item.WantedBy = slices.Clone(item.WantedBy)
			joined = append(joined, item)
		}
	}
	for i := range joined {
		slices.Sort(joined[i].WantedBy)
		joined[i].WantedBy = slices.Compact(joined[i].WantedBy)
	}
	return joined
}

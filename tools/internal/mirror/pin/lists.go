package pin

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
)

// Lists are the providers and remote_modules attributes of a rule.
type Lists struct {
	IsRoot             bool
	Present            bool // providers is a literal list
	Providers, Modules []string
	IsRestored         bool // the rule is gone, and they come from the inventory
}

// HasVersions reports whether the lists pin anything.
func (l Lists) HasVersions() bool {
	return len(l.Modules) > 0 || slices.ContainsFunc(l.Providers, func(entry string) bool {
		_, version := config.SplitEntry(entry)
		return version != ""
	})
}

// IsAbsent reports whether there is no list to start from.
func (l Lists) IsAbsent() bool { return !l.Present && !l.HasVersions() }

// Versions returns the listed versions of a source. isOpen says that the rule gets every version in the mirror.
func (l Lists) Versions(r Requirement, tool provider.Tool) (versions []string, isOpen bool) {
	entries, separator := l.Providers, ":"
	if r.Kind == Module {
		entries, separator = l.Modules, "/"
	}
	name := Short(r.Source, tool)
	isOpen = !l.Present
	for _, entry := range entries {
		entry = Short(entry, tool)
		end := strings.LastIndex(entry, separator)
		switch {
		case strings.EqualFold(entry, name):
			isOpen = true
		case end >= 0 && strings.EqualFold(entry[:end], name):
			versions = append(versions, entry[end+1:])
		}
	}
	return versions, isOpen
}

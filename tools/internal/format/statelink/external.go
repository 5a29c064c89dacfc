package statelink

import (
	"regexp"
	"slices"
)

// IsExternal reports whether the reference names a state that no root has, and that is declared as external: another repository
// manages it.
func (u Unresolved) IsExternal(declared []*regexp.Regexp) bool {
	return u.IsStatic && slices.ContainsFunc(declared, func(e *regexp.Regexp) bool { return slices.ContainsFunc(u.Locations, e.MatchString) })
}

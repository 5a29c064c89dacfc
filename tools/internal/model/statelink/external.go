package statelink

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// External matches the locations of states that another repository manages.
type External struct{ locations *regexp.Regexp }

// ParseExternal reads a location, in which * stands for any text without a slash. It may be quoted.
func ParseExternal(text string) (External, error) {
	text = strings.Trim(strings.ToValidUTF8(text, "*"), `"'`)
	if text == "" {
		return External{}, errors.New("no value. Write the location of one state, as the warning about it does")
	}
	return External{regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(text), `\*`, "[^/]*") + "$")}, nil
}

// IsExternal reports whether the reference names a state that no root has, and that is declared as external.
func (u Unresolved) IsExternal(all []External) bool {
	return u.IsStatic && slices.ContainsFunc(all, func(e External) bool { return slices.ContainsFunc(u.Locations, e.locations.MatchString) })
}

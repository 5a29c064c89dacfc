package pin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/printable"
)

// FirstPin is a version that a root without a pin has taken, where it could have had another. The root may be new, or may have lost its
// rule in a commit that the checkout lacks.
type FirstPin struct {
	Root        string   `json:"root"`
	Source      string   `json:"source"`
	Version     string   `json:"version"`
	IsInherited bool     `json:"inherited"` // from its module; otherwise it is the newest that the workspace has locked
	Others      []string `json:"others"`    // the locked versions that its constraints allow too
}

// Line describes the pin for people.
func (f FirstPin) Line(tool provider.Tool) string {
	from := "the workspace"
	if f.IsInherited {
		from = "its module"
	}
	return printable.Line(fmt.Sprintf("%s has no pin of %s, and takes %s from %s (also locked: %s)",
		f.Root, Short(f.Source, tool), f.Version, from, strings.Join(f.Others, ", ")))
}

// FirstPins returns the versions that roots have taken from others, if the workspace has locked several that they allow.
func (p *Plan) FirstPins() []FirstPin {
	all := []FirstPin{}
	for _, t := range filter(p.Targets, (*Target).hasState) {
		for _, use := range filter(t.Uses, Use.isBorrowed) {
			others := without(filter(p.chooser.locked[use.Source], use.Allows), only(use.Version))
			slices.SortFunc(others, compareVersions)
			if len(others) > 0 {
				all = append(all, FirstPin{t.Name(), use.Source, use.Version, use.origin == Inherited, slices.Compact(others)})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b FirstPin) int { return cmp.Compare(a.Root, b.Root) })
	return all
}

// isBorrowed reports whether a use had no version, and has that of another target.
func (use Use) isBorrowed() bool {
	return use.Old == "" && slices.Contains([]Origin{Inherited, Workspace}, use.origin)
}

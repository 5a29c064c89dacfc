package locktarget

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/printable"
)

// HeldBack is a release that an upgrade has not applied, with the reason.
type HeldBack struct {
	Source  string   `json:"source"`
	Version string   `json:"version"`               // empty if none could be selected
	Dirs    []string `json:"directories,omitempty"` // that cannot upgrade; none for a failed source or a hand-written entry
	Reason  string   `json:"reason"`
	Places  []string `json:"places,omitempty"` // see pin.Obstacle

	Gist      string      `json:"-"` // Reason without the lines that it names, if any
	Failure   *fact.Error `json:"-"` // the error that Reason describes, if any
	IsProblem bool        `json:"-"` // the report's Problems have the Reason too
}

// addHeldBack fills r.HeldBack with the failed packages, the moved tags and the holds, if an upgrade was requested. A hold usually adds a
// warning. A conflict adds a problem instead, which fails the run, if --upgrade names its source.
func (r *LockReport) addHeldBack(plan *pin.Plan, holds []pin.Hold) {
	if !plan.Upgrade.IsRequested() {
		return
	}
	for _, row := range r.Rows {
		if row.Error != nil {
			r.hold(HeldBack{Source: row.Source, Version: row.Version, Reason: firstLine(row.Error.Message), Failure: row.Error})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.MovedTags)) {
		r.hold(HeldBack{Source: module.Shown(name), Reason: firstLine(r.MovedTags[name].Error())})
	}
	var warnings, problems []string
	for _, h := range holds {
		held := HeldBack{Source: module.Shown(h.Source), Version: h.Version, Reason: h.Reason, Gist: h.Gist, Places: h.Places}
		if h.Dir != "" {
			held.Dirs = []string{h.Dir}
		}
		_, isNamed := plan.Upgrade.Sources[h.Source]
		held.IsProblem = isNamed && h.IsConflict
		r.hold(held)
		text := fmt.Sprintf("the upgrade of %s is held back", module.Shown(pin.Short(h.Source, plan.Now.Tool)))
		if held.IsProblem {
			problems = append(problems, text+": "+h.Reason)
		} else if !h.IsUnoffered {
			warnings = append(warnings, text+"; the report says where and why")
		}
	}
	r.Warnings = append(r.Warnings, distinct(warnings)...)
	r.Problems = append(r.Problems, distinct(problems)...)
}

// hold appends next to r.HeldBack. If an element has the same source, version and reason, it adds next's directories and places to that
// element.
func (r *LockReport) hold(next HeldBack) {
	next.Gist = printable.Message(cmp.Or(next.Gist, next.Reason))
	next.Reason = printable.Message(next.Reason)
	i := slices.IndexFunc(r.HeldBack, func(h HeldBack) bool {
		return h.Source == next.Source && h.Version == next.Version && h.Reason == next.Reason
	})
	if i < 0 {
		r.HeldBack = append(r.HeldBack, next)
	} else {
		r.HeldBack[i].Dirs = distinct(r.HeldBack[i].Dirs, next.Dirs)
		r.HeldBack[i].Places = distinct(r.HeldBack[i].Places, next.Places)
	}
}

// firstLine returns the cause in an error message, without its details and advice.
func firstLine(message string) string {
	first, _, _ := strings.Cut(message, "\n")
	return first
}

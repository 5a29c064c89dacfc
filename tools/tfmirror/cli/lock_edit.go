package cli

import (
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/lock/pinedit"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// describeEdits lists every edit, since each changes the user's own code.
func describeEdits(edits []pinedit.Edit, verb string, tool provider.Tool) []string {
	return xslices.Map(edits, func(e pinedit.Edit) string {
		return fmt.Sprintf("%s %s:%d: %s: %q → %q", verb, e.File, e.Line, pin.Short(e.Source, tool), e.Old, e.New)
	})
}

// describeEditing says what --edit has done, what it would do in a dry run, or that it would help.
func describeEditing(flags lockFlags, r *locktarget.LockReport, tool provider.Tool) []string {
	switch {
	case r.IsEditable:
		return []string{"To have the refs and constraints edited, run:", "    " + flags.commandWith(append(slices.Clip(flags.typed), "--edit"))}
	case len(r.PinDiff) == 0:
		return describeEdits(r.PinEdits, "edited", tool)
	}
	return slices.Concat(describeEdits(r.PinEdits, "would edit", tool), r.PinDiff)
}

package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/support/printable"
)

// This file has the parts of a lock's report that compare it with HEAD and with the sides of a merge.

// describeSides says which version has won wherever the sides of a merge disagree. It names every directory, since prod may be among them.
func describeSides(disputed []resolution.Disputed, tool provider.Tool) []string {
	disputed = slices.DeleteFunc(slices.Clone(disputed), func(d resolution.Disputed) bool { return !d.NeedsReview() })
	if len(disputed) == 0 {
		return nil
	}
	roots := map[string][]string{} // by their versions
	for _, d := range disputed {
		text := fmt.Sprintf("%s: %s is locked (ours: %s, theirs: %s)", module.Shown(pin.Short(d.Source, tool)),
			shortVersion(d.Source, d.Locked), shortVersion(d.Source, d.Ours), shortVersion(d.Source, d.Theirs))
		roots[text] = append(roots[text], cmp.Or(pin.LockDirOf(d.Root), "the mirror"))
	}
	lines := []string{"Versions on which the sides of the merge disagree:"}
	for _, text := range slices.Sorted(maps.Keys(roots)) {
		dirs := slices.Compact(slices.Sorted(slices.Values(roots[text])))
		if line := "  " + strings.Join(dirs, ", ") + ": " + text; len(dirs) == 1 || len(line) <= 120 {
			lines = append(lines, line)
		} else {
			lines = append(append(lines, "  "+text), strings.Split(strings.TrimSuffix(printable.Detail("in", dirs), "\n"), "\n")...)
		}
	}
	return lines
}

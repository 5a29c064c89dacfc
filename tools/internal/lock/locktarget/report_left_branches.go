package locktarget

import (
	"fmt"

	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// leftBranchNotes returns notes on the Git branches that have new commits which the upgrade did not select, with one command for each
// repository that upgrades them.
func leftBranchNotes(left []pin.LeftRepository) (lines []string) {
	for _, repository := range left {
		for _, b := range repository.Branches {
			lines = append(lines, fmt.Sprintf("%s: %s has moved to %.12s.", abridged(b.Dirs), module.Shown(b.Source), b.Tip))
		}
		lines[len(lines)-1] += " This upgrade changes a ref only if you name it:"
		lines = append(lines, "    "+hub.LockCommand(shell.Words(repository.Flags...)))
	}
	return lines
}

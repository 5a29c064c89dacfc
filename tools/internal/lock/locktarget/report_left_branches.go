package locktarget

import (
	"fmt"

	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// leftBranchNotes names the branches that an upgrade has left behind, with one command for those of each repository.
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

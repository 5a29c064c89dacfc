package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/support/printable"
)

// maxSummary is in bytes. GitHub drops a summary of more than 1 MiB.
const maxSummary = 1_000_000

// appendSummary writes a line for each change of each directory.
func appendSummary(name string, r *locktarget.LockReport, tool provider.Tool) error {
	isForgotten := r.IsForgotten && len(r.Differences) > 0 // so its changes are not in the commit
	var warnings []string
	for _, warning := range r.NewSigners {
		warnings = append(warnings, strings.Split(warning, "\n")...)
	}
	if r.LacksReleases {
		warnings = append(warnings, fmt.Sprintf("Versions of %s were not compared by directory. The log says why.", tool))
	}
	if name == "" || len(r.Diff)+len(warnings) == 0 || isForgotten {
		return nil
	}
	lines := rootModulesFirst(r, joinRefs(withToolEdits(r, r.Diff)), func(changes []resolution.Change) (lines []string) {
		for change := range slices.Chunk(changes, 1) {
			lines = append(lines, describeChanges(change, r.Rows, tool, false)...)
		}
		slices.Sort(lines)
		return slices.Compact(lines)
	})
	if !filepath.IsAbs(name) {
		name = filepath.Join(os.Getenv("BUILD_WORKING_DIRECTORY"), name)
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = file.Write(summaryText(slices.Concat(warnings, lines)))
	return errors.Join(err, file.Close())
}

// summaryText indents the lines. That makes them a code block, so no name in them becomes markup, a link or a mention.
func summaryText(lines []string) []byte {
	text := []byte("\n### Changes to the locked versions\n\n")
	for i, line := range lines {
		line = printable.Line(line)
		if len(text)+len(line) > maxSummary {
			return fmt.Appendf(text, "\n%d more changes are left out. The check's `--json` lists all.\n", len(lines)-i)
		}
		text = fmt.Appendf(text, "    %s\n", line)
	}
	return text
}

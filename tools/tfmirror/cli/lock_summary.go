package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/mirror/module"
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
	edits := describeEdits(r.PinEdits, "edit of", tool)
	hasChanges := len(edits) > 0 || slices.ContainsFunc(r.Diff, func(c resolution.Change) bool { return !c.IsUnused })
	if name == "" || !hasChanges && len(warnings) == 0 || isForgotten {
		return nil
	}
	shown := joinRefs(withToolEdits(r, r.Diff))
	lines := rootModulesFirst(r, shown, func(changes []resolution.Change) (lines []string) {
		for change := range slices.Chunk(changes, 1) {
			lines = append(lines, describeChanges(change, r.Rows, tool, false)...)
		}
		slices.Sort(lines)
		return slices.Compact(lines)
	})
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = file.Write(withLinks(summaryText(slices.Concat(warnings, edits, lines)), comparisonLinks(shown, tool)))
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

// comparisonLinks returns a link in Markdown for each pair of commits between which a Git module changes.
func comparisonLinks(changes []resolution.Change, tool provider.Tool) (links []string) {
	for _, c := range changes {
		source, _ := module.ParseSource(c.Source, tool) // zero for a provider or a tool
		old, now := cmp.Or(c.OldCommit, c.Old), cmp.Or(c.NewCommit, c.New)
		if address := source.ComparisonURL(old, now); address != "" {
			repository, _, _ := strings.Cut(strings.TrimPrefix(address, "https://"), "/compare/")
			links = append(links, fmt.Sprintf("[`%s`: `%.12s` → `%.12s`](%s)", strings.TrimSuffix(repository, "/-"), old, now, address))
		}
	}
	slices.Sort(links)
	return slices.Compact(links)
}

// withLinks adds a list of as many links as fit the summary.
func withLinks(text []byte, links []string) []byte {
	heading := "\nCompare the commits:\n\n"
	for _, link := range links {
		if len(text)+len(link) > maxSummary {
			break
		}
		text, heading = fmt.Appendf(text, "%s* %s\n", heading, link), ""
	}
	return text
}

package verifier

import (
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Rule: a check fails for any difference between a .terraform.lock.hcl and the entries that it should have. The mode Write warns about each
// entry that it removes without --prune, because the directory loses that version.

// compare adds the differences of a file to the report. A wrong hash is a contradiction, whereas another version or constraint only makes
// the file outdated.
func (d *dependencyLock) compare(report *Report) {
	for _, old := range d.file.Entries {
		if _, isRequired := d.required[old.Provider]; !isRequired {
			report.outdate(d.path, old.Provider.String(), "- the whole block: the configuration does not require it")
		}
	}
	for _, entry := range d.entries {
		old, found := d.file.Find(entry.Provider)
		var lines []string
		if found && old.Version != entry.Version {
			lines = append(lines, "- version "+old.Version.String())
		}
		if old.Version != entry.Version {
			lines = append(lines, "+ version "+entry.Version.String()) // all hashes differ too, so they are not shown
			old.Hashes, entry.Hashes = nil, nil
		}
		if old.Constraints != entry.Constraints {
			lines = append(lines, fmt.Sprintf("- constraints %q", old.Constraints),
				fmt.Sprintf("+ constraints %q", entry.Constraints))
		}
		withoutHashes := len(lines)
		for _, hash := range old.Hashes {
			if !slices.Contains(entry.Hashes, hash) {
				lines = append(lines, "- "+hash.String())
			}
		}
		hasWrongHash := len(lines) > withoutHashes
		for _, hash := range entry.Hashes {
			if !slices.Contains(old.Hashes, hash) {
				lines = append(lines, "+ "+hash.String())
			}
		}
		switch {
		case hasWrongHash:
			report.contradict(d.path, entry.Provider.String(), lines...)
		case len(lines) > withoutHashes:
			report.differ(d.path, entry.Provider.String(), lines...)
		case len(lines) > 0:
			report.outdate(d.path, entry.Provider.String(), lines...)
		}
	}
}

// warnOfRemovals reports the entries that files have lost. A switch of tools replaces nearly all entries, so those share one warning.
func warnOfRemovals(files []*dependencyLock, tool provider.Tool, report *Report) {
	var converted []string
	for _, d := range files {
		for _, old := range d.file.Entries {
			switch {
			case slices.ContainsFunc(d.entries, func(entry lockfile.Locked) bool { return entry.Provider == old.Provider }):
			case d.isConverted(old):
				converted = append(converted, d.path)
			case !d.isForState(old): // only --prune removes an entry for a state, so the user has asked for that
				report.warn("%s: removed %s %s, which the configuration in that directory does not require. "+
					"To keep it, restore the file and add the provider to required_providers", d.path, old.Provider, old.Version)
			}
		}
	}
	if len(converted) > 0 {
		slices.Sort(converted)
		report.warn("replaced the providers of %s with those of %s, the default registry of %s, in %s",
			tool.Other().DefaultHost(), tool.DefaultHost(), tool, printable.Few(slices.Compact(converted)))
	}
}

// isConverted reports whether an entry that the other tool has written continues under this tool's address.
func (d *dependencyLock) isConverted(old lockfile.Locked) bool {
	return slices.ContainsFunc(d.entries, func(entry lockfile.Locked) bool {
		former, _ := d.file.Pin(entry.Provider)
		return former.Provider == old.Provider
	})
}

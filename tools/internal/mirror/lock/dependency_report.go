package lock

import (
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
)

// warnOfRemovals reports the entries that a file has lost.
func (d *dependencyLock) warnOfRemovals(tool provider.Tool, report *Report) {
	for _, old := range d.file.Entries {
		if slices.ContainsFunc(d.entries, func(entry lockfile.Locked) bool { return entry.Provider == old.Provider }) {
			continue
		}
		continues := func(entry lockfile.Locked) bool { // under the address of the other tool
			former, _ := d.file.Pin(entry.Provider)
			return former.Provider == old.Provider
		}
		if i := slices.IndexFunc(d.entries, continues); i >= 0 {
			report.warn("%s: replaced %s with %s, which is its address for %s", d.path, old.Provider, d.entries[i].Provider, tool)
		} else if !d.isForState(old) { // which only --prune removes
			report.warn("%s: removed %s %s, which the configuration in that directory does not require. "+
				"To keep it, restore the file and add the provider to required_providers", d.path, old.Provider, old.Version)
		}
	}
}

// compare notes where a file is not what it should be.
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
			lines = append(lines, "+ version "+entry.Version.String()) // and all hashes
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

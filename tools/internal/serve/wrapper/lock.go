package wrapper

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/serve/unpacked"
)

// keepsLock is true for -lockfile=readonly, and for the values that the tool rejects.
func keepsLock(line tfcli.CommandLine) bool { return line.Value("lockfile") != "" }

// completeLock adds the h1: checksum of each locked package whose archive has its zh: checksum in the entry, as init does when it
// downloads the archive. With an unpacked package, it would reject a lock file from another platform.
func completeLock(ctx context.Context, c command, dir directory, packages []unpacked.Package) (directory, error) {
	if keepsLock(c.line) {
		return dir, nil
	}
	var completed []lockfile.Locked
	for _, p := range packages {
		entry, _ := dir.lock.Find(p.Source)
		if !dir.isLocked(p) || !slices.Contains(entry.Hashes, p.ZipHash()) {
			continue
		}
		hash, err := p.Hash(ctx)
		if err != nil {
			return dir, err
		}
		entry.Hashes = append(slices.Clip(entry.Hashes), hash)
		completed = append(completed, entry)
	}
	return recordEntries(c, dir, completed)
}

// recordEntries replaces or adds some entries in place of the tool's init. It leaves a file alone that has them already.
func recordEntries(c command, dir directory, entries []lockfile.Locked) (directory, error) {
	changed, err := dir.lock.Save(withEntries(dir.lock.Entries, entries), c.Tool)
	if !changed {
		return dir, err
	}
	for _, entry := range entries {
		c.progress("Recorded %s v%s for this platform in %s", entry.Provider.Short(c.Tool), entry.Version, stage.LockFile)
	}
	return dir.withLockRead(c.Tool), err
}

// withEntries replaces or adds some entries, and keeps the others.
func withEntries(old, entries []lockfile.Locked) []lockfile.Locked {
	isReplaced := func(old lockfile.Locked) bool {
		return slices.ContainsFunc(entries, func(entry lockfile.Locked) bool { return entry.Provider == old.Provider })
	}
	return slices.Concat(slices.DeleteFunc(slices.Clone(old), isReplaced), entries)
}

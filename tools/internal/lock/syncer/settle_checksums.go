package syncer

import (
	"cmp"
	"fmt"
	"maps"

	"rules_tf_mirror/tools/internal/mirror/lock"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
)

// addTrackedLocks says whose checksums count: those of tracked lock files, for the versions that their directories get.
func addTrackedLocks(o *lock.Job, co checkout, plan *pin.Plan) {
	o.TrackedLocks = map[string]map[string]string{}
	o.UntrackedLocks = map[string]bool{}
	o.UsedWithoutEntry = map[string]bool{}
	names := map[string]string{}   // by real path
	isCovered := map[string]bool{} // UnitLock has the versions of all units of a template, which may be thousands
	for _, t := range plan.Targets {
		if !t.IsValid() {
			continue
		}
		for source, version := range plan.Versions[t].LockVersions() {
			if t.Directory().Lock.IsUntracked || t.Config.Locked[source] != version {
				o.UsedWithoutEntry[source+" "+version] = true
			}
		}
		if t.IsRoot || len(t.Config.Locked) == 0 {
			continue
		}
		file := fsutil.Canonical(co.lockFileOf(t))
		if t.Lock.IsUntracked {
			o.UntrackedLocks[file] = true
			continue
		}
		versions := plan.Versions[t].LockVersions()
		if t.IsUnit() && !isCovered[t.LockFile()] {
			isCovered[t.LockFile()] = true
			versions = plan.LockFiles.UnitLock(t).Versions
		}
		name := cmp.Or(names[file], co.lockFileOf(t))
		names[file] = name
		maps.Copy(versions, o.TrackedLocks[name]) // of the others that share the file
		o.TrackedLocks[name] = versions
	}
}

// onlyH1Warnings names the lock files that have no zh: hash for a version which is new to their directories. Later runs stay silent.
func onlyH1Warnings(co checkout, plan *pin.Plan, entries []lock.FileEntry, changes []resolution.Change) []string {
	if len(entries) == 0 || !co.writes {
		return nil
	}
	hasOnlyH1 := map[lock.FileEntry]bool{}
	for _, entry := range entries {
		hasOnlyH1[lock.FileEntry{Path: fsutil.Canonical(entry.Path), Source: entry.Source}] = true
	}
	targets := map[string]*pin.Target{}
	for _, t := range plan.Targets {
		targets[t.Name()] = t
	}
	var names []string
	for _, change := range changes {
		t := targets[change.Root]
		if t != nil && change.New != "" && hasOnlyH1[lock.FileEntry{Path: fsutil.Canonical(co.lockFileOf(t)), Source: change.Source}] {
			names = append(names, lockFileName(t))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s: a provider has only h1: checksums, so init may fail on other platforms. "+
		"To add the checksums of all platforms, set lock_files = True on %s", printable.Few(distinct(names)), hub.LockTarget())}
}

package locktarget

import (
	"cmp"
	"fmt"
	"maps"

	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
)

// addTrackedLocks tells the job which .terraform.lock.hcl files have binding checksums: the files that Git tracks, for the versions that
// their directories get. It also lists the untracked files, and the versions that a directory uses without an entry in a tracked file.
func addTrackedLocks(o *verifier.Job, co checkout, plan *pin.Plan) {
	o.TrackedLocks = map[string]map[string]string{}
	o.UntrackedLocks = map[string]bool{}
	o.UsedWithoutEntry = map[string]bool{}
	names := map[string]string{}   // by real path
	isCovered := map[string]bool{} // UnitLock has the versions of all units of a template, which may be thousands
	for _, c := range plan.Consumers {
		if !c.IsValid() {
			continue
		}
		for source, version := range plan.Versions[c].LockVersions() {
			if c.Directory().DependencyLock.IsUntracked || c.Config.Locked[source] != version {
				o.UsedWithoutEntry[source+" "+version] = true
			}
		}
		if c.IsRoot || len(c.Config.Locked) == 0 {
			continue
		}
		file := fsutil.Canonical(co.lockFileOf(c))
		if c.DependencyLock.IsUntracked {
			o.UntrackedLocks[file] = true
			continue
		}
		versions := plan.Versions[c].LockVersions()
		if c.IsUnit() && !isCovered[c.LockFile()] {
			isCovered[c.LockFile()] = true
			versions = plan.LockFiles.UnitLock(c).Versions
		}
		name := cmp.Or(names[file], co.lockFileOf(c))
		names[file] = name
		maps.Copy(versions, o.TrackedLocks[name]) // of the others that share the file
		o.TrackedLocks[name] = versions
	}
}

// onlyH1Warnings returns one warning that lists the .terraform.lock.hcl files which have only h1: checksums for a provider, so that init
// may fail on other platforms. Only a writing run warns, and only if the version is new to the directory, so later runs stay silent.
func onlyH1Warnings(co checkout, plan *pin.Plan, entries []verifier.FileEntry, changes []resolution.Change) []string {
	if len(entries) == 0 || !co.writes {
		return nil
	}
	hasOnlyH1 := map[verifier.FileEntry]bool{}
	for _, entry := range entries {
		hasOnlyH1[verifier.FileEntry{Path: fsutil.Canonical(entry.Path), Source: entry.Source}] = true
	}
	consumers := map[string]*pin.Consumer{}
	for _, c := range plan.Consumers {
		consumers[c.Name()] = c
	}
	var names []string
	for _, change := range changes {
		c := consumers[change.Root]
		if c != nil && change.New != "" && hasOnlyH1[verifier.FileEntry{Path: fsutil.Canonical(co.lockFileOf(c)), Source: change.Source}] {
			names = append(names, lockFileName(c))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s: a provider has only h1: checksums, so init may fail on other platforms. "+
		"To add the checksums of all platforms, set lock_files = True on %s", printable.Few(distinct(names)), hub.LockTarget())}
}

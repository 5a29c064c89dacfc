package verifier

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Rule: a directory or file that cannot be read is a problem in the report, and the run goes on with the other files.

// readConfigurations returns a dependencyLock for each path in DependencyLocks, with what its directory requires. It does not read the file
// itself, which Verify has yet to lock against other runs.
func readConfigurations(job Job, report *Report) (files []*dependencyLock) {
	for _, path := range job.DependencyLocks {
		if unit, isOfUnit := job.Units[path]; isOfUnit {
			files = append(files, &dependencyLock{
				path: path, planned: unit.Versions, required: maps.Clone(unit.Constraints), isOfUnit: true,
			})
			continue
		}
		c, err := config.Read(filepath.Dir(path), config.Options{
			Tool: job.Request.Tool, Base: filepath.Dir(job.Lockfile), DataDir: job.DataDir, Tests: true, Remote: job.Remote,
			SkipsOverride: job.SkipsOverride, Staged: job.Staged,
		})
		if err == nil {
			for _, call := range c.MissingLocal {
				err = errors.Join(err,
					fmt.Errorf("%s:%d: %s: there is no directory %s", call.File, call.Line, call.Address, call.Dir))
			}
		}
		if err != nil {
			report.problem("%s cannot be generated:\n%v", path, err)
			continue
		}
		report.Warnings = append(report.Warnings, c.Warnings...)
		for _, call := range c.MissingRemote {
			if job.Mode == Write && call.DependsOn == "" { // choosing has warned of a call that depends on something unknown
				report.warn("%s:%d: %s is not in MODULE.bazel, so .terraform.lock.hcl may lack its providers. Add a tf.module tag",
					call.File, call.Line, call.Address)
			}
		}
		for a, constraint := range c.Constraints { // a shared module may have its caller's prerelease
			c.Constraints[a] = constraint.Naming(job.LockVersions[path][a.String()])
		}
		files = append(files, &dependencyLock{
			path: path, planned: job.LockVersions[path], required: c.Constraints, isComplete: len(c.MissingRemote)+len(c.Warnings) == 0,
		})
	}
	return files
}

// readDependencyLocks reads the files, and returns those that can be read.
func readDependencyLocks(files []*dependencyLock, tool provider.Tool, report *Report) []*dependencyLock {
	return slices.DeleteFunc(files, func(d *dependencyLock) bool {
		var err error
		if d.file, err = lockfile.ReadDependencyLock(d.path, tool); err != nil {
			report.problem("%v", err)
			return true
		}
		report.Warnings = append(report.Warnings, d.file.Warnings...)
		return false
	})
}

// readComparedLocks reads the other tracked files. The run has no reason to rewrite them, but compares their checksums.
func readComparedLocks(job Job) (files []*dependencyLock) {
	isRead := xslices.Set(xslices.Map(job.DependencyLocks, fsutil.Canonical))
	for _, path := range slices.Sorted(maps.Keys(job.TrackedLocks)) {
		if isRead[fsutil.Canonical(path)] {
			continue
		}
		planned := map[string]string{}
		maps.Copy(planned, job.StateEntries[fsutil.Canonical(path)])
		maps.Copy(planned, job.TrackedLocks[path])
		file, err := lockfile.ReadDependencyLock(path, job.Request.Tool)
		if err != nil {
			continue // reading the directory has reported it
		}
		d := &dependencyLock{path: path, planned: planned, file: file, entries: slices.Clone(file.Entries), isOnlyCompared: true}
		d.required = map[provider.Address]provider.Constraint{}
		for _, old := range file.Entries {
			d.required[old.Provider], _ = provider.ParseOptionalConstraint(old.Constraints)
		}
		files = append(files, d)
	}
	return files
}

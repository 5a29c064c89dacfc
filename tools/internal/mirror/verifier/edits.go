package verifier

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Rule: the verifier writes nothing, and returns an Edit for each file that has to change. An edit applies only to the content that was
// verified, so it fails if its file has changed in the meantime.

// Edit is a change of one file that has not been made yet. Apply fails if the file has changed since it was read.
type Edit struct {
	Path  string
	Apply func() error
}

// reserve creates the temporary directory at the first call. In the mode Write, it also locks the files against other runs, and finds out
// before any request whether they can be written.
func (v *Verifier) reserve(ctx context.Context, job Job, files []*dependencyLock) (err error) {
	if v.scratch == "" {
		v.scratch, err = fsutil.ScratchDir("tfmirror-lock-")
		v.modules.Dir = v.scratch
		v.fileLocks = map[string]func(){}
		v.contradictedByH1 = map[string]bool{}
	}
	if err != nil || job.Mode != Write {
		return err
	}
	paths := []string{job.Lockfile}
	for _, d := range files {
		paths = append(paths, d.path)
	}
	for _, path := range slices.DeleteFunc(paths, func(path string) bool { return v.fileLocks[fsutil.Canonical(path)] != nil }) {
		release, err := fsutil.Lock(ctx, path, func() { job.Waiting(path) })
		if err != nil {
			return err
		}
		v.fileLocks[fsutil.Canonical(path)] = release
		if err := fsutil.CheckWritable(path); err != nil {
			return err
		}
	}
	return nil
}

// planEdits adds an edit to the report for each file that has to change, beginning with MODULE.bazel.lock. That edit also merges the
// entries of other extensions, if Git has left them in conflict.
func planEdits(ctx context.Context, job Job, known factSets, files []*dependencyLock, report *Report) error {
	merged, unmerged, err := known.lockfile.MergeOthers(ctx, job.Extension, job.MergeStep)
	differs := false
	if err == nil && known.hasFacts {
		differs, err = known.lockfile.Differs(job.Extension, report.Facts)
	}
	if err != nil {
		return err
	}
	if len(unmerged) > 0 {
		report.warn("%s", lockfile.UnmergedWarning(unmerged))
	}
	if differs || merged != known.lockfile {
		report.Edits = append(report.Edits, Edit{job.Lockfile, func() error {
			if err := known.lockfile.Replace(merged); err != nil || !differs {
				return err
			}
			return replaceFacts(job, known.workingTree, report.Facts)
		}})
	}
	for _, d := range files {
		if d.file.Differs(d.entries, job.Request.Tool) {
			report.Edits = append(report.Edits, Edit{d.path, func() error {
				_, err := d.file.Save(d.entries, job.Request.Tool)
				return err
			}})
		}
	}
	warnOfRemovals(files, job.Request.Tool, report)
	return nil
}

// replaceFacts writes the wanted facts to the lock file. It fails unless the file still has the facts that the run has read, because other
// facts could have led to another result.
func replaceFacts(job Job, judged, wanted fact.Facts) error {
	_, err := lockfile.EditBazel(job.Lockfile, job.Extension, func(now fact.Facts) (fact.Facts, error) {
		if !maps.EqualFunc(now, judged, fact.Same) {
			return nil, fmt.Errorf("%s was changed while its providers were verified; run this again", job.Lockfile)
		}
		return wanted, nil
	})
	return err
}

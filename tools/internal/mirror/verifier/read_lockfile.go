package verifier

import (
	"errors"
	"fmt"
	"io/fs"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/hub"
)

// Rule: a lock file that is missing, or that has no "facts", is an error. Going on would silently lose the recorded checksums, and
// the versions that no mirror_json has. The exception is Bazel before 8.5, which records no facts. With it, a run can still write
// .terraform.lock.hcl files.

// readLockfile reads the working tree's lock file, and leaves the other sets of facts empty.
func readLockfile(job Job, report *Report) (factSets, error) {
	file, err := lockfile.ReadBazel(job.Lockfile)
	if errors.Is(err, fs.ErrNotExist) {
		return factSets{}, fmt.Errorf("%s does not exist. If it was deleted, restore it from Git, because a new file lacks the recorded "+
			"checksums and signers.\nOtherwise, run `%s` to create it.\n"+
			"If a .bazelrc sets --lockfile_mode=off, first remove that flag, because this file holds the locked versions",
			job.Lockfile, fact.RecordCommand())
	}
	if err != nil {
		return factSets{}, err
	}
	known := factSets{hasFacts: file.HasFacts(), lockfile: file}
	if known.workingTree, err = file.Facts(job.Extension); err != nil {
		return known, err
	}
	switch {
	case !known.hasFacts && job.Request.HasFacts:
		return known, fmt.Errorf("%s has no \"facts\", which this Bazel always writes.\n"+
			"Restore the file from version control. Or delete it and run `%s`, which discards the recorded checksums and signers",
			job.Lockfile, fact.RecordCommand())
	case !known.hasFacts && len(job.DependencyLocks) == 0:
		return known, fmt.Errorf("%s has no facts, because this Bazel records none.\n"+
			"Upgrade to Bazel 8.6 or later, or write .terraform.lock.hcl files instead (lock_files = True on %s)",
			job.Lockfile, hub.LockTarget())
	case known.hasFacts && file.HasRepositories(job.Extension) && job.Mode != Write:
		report.differ(job.Lockfile, "moduleExtensions", "contains repositories of rules_tf_mirror, which Bazel would "+
			"use unverified; only Bazel before 8.5 writes such entries, and "+hub.LockName()+" removes them")
	}
	return known, nil
}

// selectionsOf returns the selected versions of the manifest as facts. A Bazel without facts has them nowhere else.
func selectionsOf(request *fact.Request) fact.Facts {
	selections := fact.Facts{}
	for _, entry := range request.Providers {
		a, errAddress := provider.ParseAddress(entry.Source, request.Tool)
		text := ""
		if entry.Version != nil {
			text = *entry.Version
		}
		c, errConstraint := provider.ParseOptionalConstraint(text)
		if isValid := errors.Join(errAddress, errConstraint) == nil; isValid && entry.Selected != "" {
			selections.Set(fact.ResolveKey(a, c), fact.Selection{Version: entry.Selected})
		}
	}
	return selections
}

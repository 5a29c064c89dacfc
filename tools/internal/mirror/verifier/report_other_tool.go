package verifier

import (
	"cmp"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/hub"
)

// Rule: after a switch between Terraform and OpenTofu, a version that has changed or gone missing gets a warning. The two use different
// registries, so the facts of the former tool have other keys.
//
// For example, registry.terraform.io had widget 1.2.0, and registry.opentofu.org has only 1.1.0.

// warnOfSwitchedVersions names the entries that have another version than they had with the other tool. The extension has replaced their
// selections before this run, so only the committed facts have the former versions.
func warnOfSwitchedVersions(job Job, known factSets, found findings, report *Report) {
	tool := job.Request.Tool
	compare := func(key, version string, wantedBy []string) {
		former := known.committed.SelectedForOtherTool(key, tool)
		if former != "" && version != "" && version != former && known.committed[key] == nil {
			report.warn("%s is locked at %s, but had %s in %s (wanted by %s). Review the next plan",
				sourceOf(key), version, former, tool.Other().DefaultHost(), cmp.Or(strings.Join(wantedBy, "; "), "MODULE.bazel"))
		}
	}
	for _, e := range found.Entries {
		if e.Release != nil {
			compare(fact.ResolveKey(e.Address, e.Constraint), e.Release.Version.String(), e.WantedBy)
		}
	}
	for _, a := range found.modules {
		compare(fact.ResolveModuleKey(a.Package(), a.Version), a.Selected, a.WantedBy)
	}
}

// warnOfMissingVersions says how to leave a version that only the other tool's registry has.
func warnOfMissingVersions(job Job, known factSets, report *Report) {
	for _, f := range report.Failures {
		other := fact.Counterpart(f.Source, job.Request.Tool)
		wasLocked := known.committed[fact.VerifiedKeyOf(other, f.Version)] != nil ||
			known.committed[fact.ModulePackageKey(other+"/"+f.Version)] != nil
		if kind := fact.KindOf(f.Err); wasLocked && (kind == fact.NotFound || kind == fact.NoPackage) {
			report.warn("%s lacks version %s, which was locked from %s. If a directory's constraint allows another version, run:\n    %s",
				f.Source, f.Version, job.Request.Tool.Other().DefaultHost(), hub.LockCommand("--upgrade="+f.Source, "--root=//DIRECTORY"))
		}
	}
}

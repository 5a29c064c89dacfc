package verifier

import (
	"cmp"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/hub"
)

// Rule: each package of a module gets one row, in the format of a provider's, and so does each call that has failed. Modules are unsigned,
// so their rows have no signer.

// describeModules adds the rows and warnings of the modules. fetched are the facts of the modules that choosing has downloaded.
func (r *Report) describeModules(known factSets, found findings, fetched fact.Facts) {
	r.MovedTags = map[string]error{}
	done := map[string]bool{}
	for _, a := range found.modules {
		if a.Err != nil || !done[a.Name] {
			r.Rows = append(r.Rows, moduleRow(a, known.workingTree, found.Facts))
		}
		if a.Err != nil || done[a.Name] {
			continue
		}
		done[a.Name] = true
		if a.Warning != "" {
			r.warn("module %s %s", module.Shown(a.Name), a.Warning)
		}
		if a.MovedTag != nil {
			r.MovedTags[a.Name] = a.MovedTag
		}
		if a.Repaired {
			r.warn("module %s was locked with other files than terraform installs: Git LFS pointers, an archive's links, or one of "+
				"two names that differ only in case. Run `%s` to correct that, "+
				"and review the next plan of the root modules that call it",
				module.Shown(a.Name), hub.LockCommand("--refresh"))
		}
		if a.Asked || fetched[fact.ModulePackageKey(a.Name)] != nil {
			r.Asked++
		}
	}
}

// moduleRow returns the row of a call. A module outside registries shows its commit as its version.
func moduleRow(a *module.Answer, recorded, verified fact.Facts) Row {
	source := module.Shown(cmp.Or(a.Package(), a.Source))
	row := Row{Source: source, Version: a.Selected, ZH: []string{}, WantedBy: a.WantedBy}
	if a.Err != nil {
		row.Error, row.Status = fact.Report(a.Err), statusOf(a.Err)
		return row
	}
	found, _, _ := verified.ModulePackage(a.Name)
	row.Version, row.ZH, row.Status = cmp.Or(a.Selected, found.Commit), []string{found.SHA256}, Recorded
	if key := fact.ModulePackageKey(a.Name); fact.Same(recorded[key], verified[key]) {
		row.Status = Verified
	}
	return row
}

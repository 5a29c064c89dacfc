package lock

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// resolveModules does for remote modules what the pipeline does for providers. Its facts become part of the result.
func (r *run) resolveModules(ctx context.Context) error {
	if len(r.Request.Modules) == 0 || !r.hasFacts || r.Offline {
		return nil
	}
	facts := fact.Facts{}
	maps.Copy(facts, r.ModuleFacts)
	maps.Copy(facts, r.trusted)
	result, err := module.Run(ctx, module.Options{
		Tool: r.Request.Tool, Calls: r.Request.Modules, Direct: r.DirectModules, Facts: facts, Lockfile: r.recorded, Source: r.Source,
		Reuse: r.reusesModule, AcceptChange: r.upgradesModule, Renew: r.Check == Write, Step: r.Step,
	})
	if err != nil {
		return err
	}
	maps.Copy(r.result.Facts, result.Facts)
	r.modules = result.Answers
	for _, wanted := range r.UpgradeModules {
		if !slices.ContainsFunc(r.modules, func(a *module.Answer) bool { return a.Package() == wanted }) {
			r.report.problem("--upgrade=%s: no module has this source", module.Shown(wanted))
		}
	}
	return nil
}

// reusesModule reports whether a fact about a module is taken without a request.
func (r *run) reusesModule(key string) bool {
	isNew := r.trusted[key] == nil // so it is one of ModuleFacts
	isPackage := fact.ParseKey(key).Topic == fact.PackageTopic
	isInDoubt := r.Evidence[key] != nil || r.ModuleFacts[key] != nil
	return isNew || r.reuse(key) || r.KeepModules && isPackage && !isInDoubt
}

// upgradesModule reports whether the packages of a module's source may have other files than before. Tags and branches
// move. A version of a registry must not, so that takes its name.
func (r *run) upgradesModule(source string) bool {
	return r.UpgradeAll && !fact.IsRegistryModule(source) || slices.Contains(r.UpgradeModules, source)
}

// moduleRow describes a module as the row of a provider does. Nobody signs modules.
func (r *run) moduleRow(a *module.Answer) Row {
	source := module.Shown(cmp.Or(a.Package(), a.Source))
	row := Row{Source: source, Version: a.Selected, ZH: []string{}, WantedBy: a.WantedBy}
	if a.Err != nil {
		row.Error, row.Status = fact.Report(a.Err), statusOf(a.Err)
		return row
	}
	found, _, _ := r.result.Facts.ModulePackage(a.Name)
	row.Version, row.ZH, row.Status = cmp.Or(a.Selected, found.Commit), []string{found.SHA256}, Recorded
	if key := fact.ModulePackageKey(a.Name); fact.Same(r.recorded[key], r.result.Facts[key]) {
		row.Status = Verified
	}
	return row
}

// reportModules adds the modules to the report, each package once.
func (r *run) reportModules() {
	done := map[string]bool{}
	for _, a := range r.modules {
		if a.Err != nil || !done[a.Name] {
			r.report.Rows = append(r.report.Rows, r.moduleRow(a))
		}
		if a.Err != nil || done[a.Name] {
			continue
		}
		done[a.Name] = true
		if a.Repaired {
			r.report.warn("module %s was locked with other files than terraform installs: Git LFS pointers, or an archive's links. "+
				"The lock target corrects that; review the next plan of the root modules that call it", module.Shown(a.Name))
		}
		if a.Asked || r.ModuleFacts[fact.ModulePackageKey(a.Name)] != nil {
			r.report.Asked++
		}
		before, err := r.before().SelectedModule(a.Package(), a.Version)
		now := a.Selected
		if now == "" {
			old, _, errOld := r.before().ModulePackage(a.Name)
			new, _, _ := r.result.Facts.ModulePackage(a.Name)
			before, now, err = old.Commit, new.Commit, errOld
		}
		isReportedByRoot := a.Gathered && a.Selected != ""
		if err == nil && before != "" && before != now && !isReportedByRoot {
			r.report.Upgrades = append(r.report.Upgrades, Upgrade{module.Shown(a.Module.String()), before, now})
		}
	}
}

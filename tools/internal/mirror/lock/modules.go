package lock

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// verifyModules does for remote modules what the pipeline does for providers.
func verifyModules(ctx context.Context, o Options, known memory, report *Report) ([]*module.Answer, fact.Facts, error) {
	facts := fact.Facts{}
	maps.Copy(facts, o.ModuleFacts)
	maps.Copy(facts, known.trusted)
	result, err := module.Run(ctx, module.Options{
		Tool: o.Request.Tool, Calls: o.Request.Modules, Direct: o.DirectModules, Facts: facts, Lockfile: known.recorded, Source: o.Source,
		Reuse: known.reuseOfModules(o), AcceptChange: o.upgradesModule, Renew: o.Check == Write, Step: o.Step,
	})
	if err != nil {
		return nil, nil, err
	}
	for _, wanted := range o.UpgradeModules {
		if !slices.ContainsFunc(result.Answers, func(a *module.Answer) bool { return a.Package() == wanted }) {
			report.problem("--upgrade=%s: no module has this source", module.Shown(wanted))
		}
	}
	return result.Answers, result.Facts, nil
}

// reuseOfModules is reuse for the facts about modules.
func (m memory) reuseOfModules(o Options) func(key string) bool {
	reuse := m.reuse(o)
	return func(key string) bool {
		isNew := m.trusted[key] == nil // so it is one of ModuleFacts
		isInDoubt := o.Evidence[key] != nil || o.ModuleFacts[key] != nil
		switch {
		case isNew, reuse(key):
			return true
		case isInDoubt:
			return false
		}
		return o.KeepModules && fact.ParseKey(key).Topic == fact.PackageTopic
	}
}

// upgradesModule reports whether the packages of a module's source may have other files than before. Tags and branches
// move. A version of a registry must not, so that takes its name.
func (o Options) upgradesModule(source string) bool {
	followsReference := o.UpgradeAll && !fact.IsRegistryModule(source)
	return followsReference || slices.Contains(o.UpgradeModules, source)
}

// moduleRow describes a module as the row of a provider does. Nobody signs modules.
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

// describeModules adds the modules, each package once. learned are the facts that were requested before the run.
func (r *Report) describeModules(known memory, found answers, learned fact.Facts) {
	done := map[string]bool{}
	for _, a := range found.modules {
		if a.Err != nil || !done[a.Name] {
			r.Rows = append(r.Rows, moduleRow(a, known.recorded, found.Facts))
		}
		if a.Err != nil || done[a.Name] {
			continue
		}
		done[a.Name] = true
		if a.Repaired {
			r.warn("module %s was locked with other files than terraform installs: Git LFS pointers, an archive's links, or one of "+
				"two names that differ only in case. //:providers_lock corrects that; review the next plan of the roots that call it",
				module.Shown(a.Name))
		}
		if a.Asked || learned[fact.ModulePackageKey(a.Name)] != nil {
			r.Asked++
		}
		if isReportedByRoot := a.Gathered && a.Selected != ""; isReportedByRoot {
			continue
		}
		if old, now := revisionsOf(a, known.before, found.Facts); old != "" && old != now {
			r.Upgrades = append(r.Upgrades, Upgrade{module.Shown(a.Module.String()), a.Package(), old, now})
		}
	}
}

// revisionsOf returns the versions of a module before and after the run, or else its commits. old is empty if it is unknown.
func revisionsOf(a *module.Answer, before, after fact.Facts) (old, now string) {
	if a.Selected != "" {
		old, err := before.SelectedModule(a.Package(), a.Version)
		if err != nil {
			return "", a.Selected
		}
		return old, a.Selected
	}
	present, _, _ := after.ModulePackage(a.Name)
	former, _, err := before.ModulePackage(a.Name)
	if err != nil {
		return "", present.Commit
	}
	return former.Commit, present.Commit
}

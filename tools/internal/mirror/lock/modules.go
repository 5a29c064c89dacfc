package lock

import (
	"cmp"
	"context"
	"maps"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// verifyModules does for remote modules what the pipeline does for providers.
func (v *Verifier) verifyModules(ctx context.Context, o Options, known memory) (*module.Result, error) {
	facts := fact.Facts{}
	maps.Copy(facts, o.FetchedModules)
	maps.Copy(facts, known.trusted)
	return module.Run(ctx, module.Options{
		Tool: o.Request.Tool, Calls: o.Request.Modules, Direct: o.DirectModules, Facts: facts, Lockfile: known.recorded, Source: o.Source,
		Reuse: known.reuseOfModules(o), AcceptChange: func(source string) bool { return o.Decisions.MayReplace(pin.Module, source) },
		Downloads: &v.modules, Renew: o.Check == Write, Step: o.Step,
	})
}

// reuseOfModules is reuse for the facts about modules.
func (m memory) reuseOfModules(o Options) func(key string) bool {
	reuse := m.reuse(o)
	return func(key string) bool {
		isNew := m.trusted[key] == nil // so it is one of FetchedModules
		isInDoubt := o.Evidence[key] != nil || o.FetchedModules[key] != nil
		switch {
		case isNew, reuse(key), o.Decisions.IsHeldBack(sourceOf(key)):
			return true
		case isInDoubt:
			return false
		}
		return o.KeepModules && fact.ParseKey(key).Topic == fact.PackageTopic
	}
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
				"two names that differ only in case. //:providers_lock -- --refresh corrects that; review the next plan of the roots that call it",
				module.Shown(a.Name))
		}
		if a.Asked || learned[fact.ModulePackageKey(a.Name)] != nil {
			r.Asked++
		}
	}
}

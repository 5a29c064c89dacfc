package buildgen

import (
	"path"
	"path/filepath"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/language"
	"github.com/bazelbuild/bazel-gazelle/merger"
	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// generate returns the BUILD files that the rules change.
func (t *terraform) generate() (changes []buildtree.Change) {
	// Generating looks at the existing rules of other packages, so nothing is merged before it is done.
	results := make([]language.GenerateResult, len(t.tree.All))
	for i, d := range t.tree.All {
		if d.IsWritable && d.IsPackage {
			results[i] = t.GenerateRules(language.GenerateArgs{Config: d.Config, Dir: t.tree.Abs(d.Path), Rel: d.Pkg(), File: d.File})
		}
	}
	for i, d := range t.tree.All {
		hasWork := len(results[i].Gen)+len(results[i].Empty) > 0 || d.HasCheckDirectives() || t.roots.HasEdits(d)
		if d.IsWritable && (hasWork || t.tree.HasScriptAsBuildFile(d)) {
			if change, changed := t.merge(d, results[i]); changed {
				changes = append(changes, change)
			}
		}
		results[i] = language.GenerateResult{}
	}
	return append(changes, t.tree.HideStagedScripts()...)
}

// merge applies generated rules to a BUILD file. Formatting alone is not a change.
func (t *terraform) merge(d *buildtree.Directory, result language.GenerateResult) (c buildtree.Change, changed bool) {
	f := d.File
	if f == nil {
		f = rule.EmptyFile(t.tree.Abs(path.Join(d.Path, d.Config.DefaultBuildFileName())), d.Pkg())
	}
	statements := slices.Clone(f.File.Stmt)
	infos, loads := t.Kinds(), t.ApparentLoads(d.Config.ModuleToApparentName)
	for _, r := range slices.Concat(result.Gen, result.Empty) {
		kind := r.Kind()
		symbol, load := d.MappedKind(kind)
		if load != "" {
			loads = addLoad(loads, load, symbol)
		}
		for _, old := range d.RulesOf(kind) {
			if old.Name() == r.Name() {
				if old.Kind() == kind && !old.ShouldKeep() {
					old.SetKind(symbol)
				}
				symbol = old.Kind()
			}
		}
		r.SetKind(symbol)
		infos[symbol] = buildtree.Kinds[kind]
	}
	t.roots.DeleteRemoved(d)
	merger.MergeFile(f, result.Empty, result.Gen, merger.PreResolve, infos, nil)
	t.roots.UpdateExports(d, f)
	d.WithFile(f).SetChecks(t.findings)
	t.roots.SetBuiltProviders(d, f)
	merger.FixLoads(f, loads)
	t.roots.EditRules(d, f)
	c = buildtree.Change{Path: path.Join(d.Path, filepath.Base(f.Path)), Old: f.Content, New: buildtree.Format(f, statements)}
	if len(c.New) == 0 && t.tree.HasScriptAsBuildFile(d) {
		c.New = []byte(buildtree.ScriptNote)
	}
	return c.WithOldNewlines(), c.IsEdit()
}

func addLoad(loads []rule.LoadInfo, name, symbol string) []rule.LoadInfo {
	for i := range loads {
		if loads[i].Name == name {
			loads[i].Symbols = append(loads[i].Symbols, symbol)
			return loads
		}
	}
	return append(loads, rule.LoadInfo{Name: name, Symbols: []string{symbol}})
}

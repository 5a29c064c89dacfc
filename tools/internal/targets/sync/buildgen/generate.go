package buildgen

import (
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/language"
	"github.com/bazel-contrib/bazel-gazelle/v2/merger"
	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/lock/buildtree"
)

// generate returns the BUILD files that the rules change.
func (t *terraform) generate() (changes []buildtree.Change) {
	// Generating looks at the existing rules of other packages, so nothing is merged before it is done.
	results := make([]language.GenerateResult, len(t.tree.All))
	for i, d := range t.tree.All {
		if d.IsWritable && d.IsPackage {
			results[i] = t.rulesOf(d)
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
	infos, loads := maps.Clone(buildtree.Kinds), loadsOf(d)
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
	infoOf := func(r *rule.Rule) rule.KindInfo { return infos[r.Kind()] }
	args := merger.MergeFileArgs{File: f, Empty: result.Empty, Gen: result.Gen, Phase: merger.PreResolve, GetKindInfo: infoOf}
	if err := merger.MergeFile(args); err != nil { // the attribute stays as the user wrote it
		t.findings.Warn("%s", strings.ReplaceAll(err.Error(), t.tree.Top+string(filepath.Separator), ""))
	}
	t.roots.UpdateExports(d, f)
	d.WithFile(f).SetChecks(t.findings)
	t.roots.SetBuiltProviders(d, f)
	merger.NewLoadFixer(loads).Fix(f)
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

package buildgen

import (
	"bytes"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/language"
	"github.com/bazelbuild/bazel-gazelle/merger"
	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/rogpeppe/go-internal/diff"
	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/model/inventory"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Change is a BUILD file that is out of date.
type Change struct {
	Path     string
	Old, New []byte
}

// Diff returns the change in unified format.
func (c Change) Diff() string {
	_, text, _ := strings.Cut(string(diff.Diff(c.Path, c.Old, c.Path, c.New)), "\n")
	return text
}

// Generate returns the BUILD files that have to change. Call it once.
func (w *Workspace) Generate() []Change {
	findings := &w.Findings
	w.removeReplaced()
	repeatQuestions(w.roots, w.states, findings)
	usedValues := exportValues(w.tree, w.roots, findings)
	for _, r := range w.roots {
		if r.module.isValid() { // its own remote modules may contradict the configuration
			w.Problems = append(w.Problems, r.target.Config.Errors...)
		}
	}
	var maintained []*directory
	for _, d := range w.modules {
		if d.custom || !d.writable || len(d.rules) == 1 && d.rules[0].ShouldKeep() {
			continue
		}
		w.Problems, w.Warnings = append(w.Problems, d.read.Errors...), append(w.Warnings, d.read.Warnings...)
		if d.isValid() {
			maintained = append(maintained, d)
		}
	}
	data := dataCollector{
		tree: w.tree, usedValues: usedValues, filesets: allFilesets(w.tree, maintained), mirrorJSON: w.MirrorJSON, isCheck: w.IsCheck,
		findings: findings,
	}
	for _, d := range maintained {
		data.collect(d)
	}
	newOrderer(w.tree, w.states, w.roots, path.Dir(w.MirrorJSON), findings).infer()
	w.Broken = findBroken(w.tree, w.roots, findings)
	values := newValueReader(w.tree)
	reviewEnvironments(w.tree, w.roots, values, findings)
	warnOfDefaultWorkspace(w.roots, w.states, findings)
	checkToolVersions(w.tree, w.modules, w.roots, w.Options, findings)
	rejectOversizedValues(w.roots, w.states, &w.Findings)
	advice := adviser{
		tree: w.tree, states: w.states, values: values, modules: w.modules, roots: w.roots,
		usedValues: usedValues, describedValues: w.describedValues, hasUnits: len(w.units) > 0, findings: findings,
	}
	advice.suggestEnvironments()
	lang := &terraform{
		tree: w.tree, roots: w.roots, packages: w.packages, usedGroups: findUsedGroups(w.tree), findings: findings,
		lockRules: map[*directory][]*rule.Rule{w.lock.pkg: w.lock.rules(w.tree, w.modules, w.roots)},
	}
	changes := append(lang.generate(), w.updateInventory()...)
	w.Problems, w.Warnings = sorted(w.Problems), sorted(w.Warnings)
	return changes
}

// generate returns the BUILD files that the rules change.
func (t *terraform) generate() (changes []Change) {
	// Generating looks at the existing rules of other packages, so nothing is merged before it is done.
	results := make([]language.GenerateResult, len(t.tree.all))
	for i, d := range t.tree.all {
		if d.writable && d.isPackage {
			results[i] = t.GenerateRules(language.GenerateArgs{Config: d.config, Dir: t.tree.abs(d.path), Rel: d.pkg(), File: d.file})
		}
	}
	for i, d := range t.tree.all {
		hasWork := len(results[i].Gen)+len(results[i].Empty)+len(d.exports)+len(hiddenExports(t.tree, d))+len(checksOf(d.config)) > 0
		if d.writable && (hasWork || t.tree.hasScriptAsBuildFile(d) || slices.ContainsFunc(d.roots, (*root).needsViewers)) {
			if change, changed := t.merge(d, results[i]); changed {
				changes = append(changes, change)
			}
		}
		results[i] = language.GenerateResult{}
	}
	return append(changes, t.tree.hideStagedScripts()...)
}

// merge applies generated rules to a BUILD file. Formatting alone is not a change.
func (t *terraform) merge(d *directory, result language.GenerateResult) (c Change, changed bool) {
	f := d.file
	if f == nil {
		f = rule.EmptyFile(t.tree.abs(path.Join(d.path, d.config.DefaultBuildFileName())), d.pkg())
	}
	before := f.Format()
	infos, loads := t.Kinds(), t.ApparentLoads(d.config.ModuleToApparentName)
	for _, r := range slices.Concat(result.Gen, result.Empty) {
		kind := r.Kind()
		symbol, load := d.mappedKind(kind)
		if load != "" {
			loads = addLoad(loads, load, symbol)
		}
		for _, old := range d.rulesOf(kind) {
			if old.Name() == r.Name() {
				if old.Kind() == kind && !old.ShouldKeep() {
					old.SetKind(symbol)
				}
				symbol = old.Kind()
			}
		}
		r.SetKind(symbol)
		infos[symbol] = kinds[kind]
	}
	for _, r := range d.removedRoots {
		d.deleteRule(r)
	}
	merger.MergeFile(f, result.Empty, result.Gen, merger.PreResolve, infos, nil)
	updateExports(t.tree, d, f)
	t.wire(d, f)
	merger.FixLoads(f, loads)
	t.editRoots(d, f)
	c = Change{Path: path.Join(d.path, filepath.Base(f.Path)), Old: f.Content, New: f.Format()}
	if len(c.New) == 0 && t.tree.hasScriptAsBuildFile(d) {
		c.New = []byte(scriptNote)
	}
	changed = !bytes.Equal(before, c.New) || d.hasLostComments
	return c.withOldNewlines(), changed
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

// concurrentWrites hides the latency of flushing each file.
const concurrentWrites = 32

// Write applies changes. Each file is replaced atomically, unless it was edited since it was read.
// The inventory comes last, so that the next run repeats the comparison of an interrupted one.
func (w *Workspace) Write(changes []Change) error {
	i := slices.IndexFunc(changes, func(c Change) bool { return c.Path == inventory.FileName })
	if i < 0 {
		return w.writeAll(changes)
	}
	if err := w.writeAll(slices.Concat(changes[:i], changes[i+1:])); err != nil {
		return err
	}
	return w.writeAll(changes[i : i+1])
}

func (w *Workspace) writeAll(changes []Change) error {
	var group errgroup.Group
	group.SetLimit(concurrentWrites)
	for _, c := range changes {
		group.Go(func() error {
			if now, _ := os.ReadFile(w.tree.abs(c.Path)); !bytes.Equal(now, c.Old) && !bytes.Equal(now, c.New) {
				return fmt.Errorf("%s changed while sync was running. Run it again", c.Path)
			}
			_, err := fsutil.Update(w.tree.abs(c.Path), c.New)
			return err
		})
	}
	return group.Wait()
}

func (c Change) withOldNewlines() Change {
	if bytes.Contains(c.Old, []byte("\r\n")) {
		c.New = bytes.ReplaceAll(bytes.ReplaceAll(c.New, []byte("\r\n"), []byte("\n")), []byte("\n"), []byte("\r\n"))
	}
	return c
}

package buildgen

import (
	"context"
	"maps"
	"path"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/deployment/committed"
	"rules_tf_mirror/tools/internal/format/dirmove"
	"rules_tf_mirror/tools/internal/format/provider"
)

// past is the roots of the last commit. It is zero if there is none.
type past struct {
	revision   *committed.Revision
	buildFiles map[string][]byte // by directory, those that may have changed; nil for a new one
	roots      map[string]*formerRoot
	byPackage  map[string][]*formerRoot
	moves      dirmove.Moves
	intact     map[string]bool // whether a moved directory has its former configuration, by its present path
	states     deployment.Snapshot

	// These search the history before the last commit.
	findLostRule  func(r *root, pkg string) lostRule          // see lostRules
	findKeptRules func([]*root, *Findings) map[*root]lostRule // see lostKeptRules
}

// formerRoot is a root in the last commit.
type formerRoot struct {
	deployment.Deployment
	rule   *rule.Rule
	values []string // the content of its variable and backend files, if one of them is gone or its package has moved
}

// readPast takes the roots of unchanged BUILD files from the tree.
func readPast(ctx context.Context, t *tree, tool provider.Tool, now *deployment.Evaluator) (p past, err error) {
	if p.revision, err = (committed.Workspace{Dir: t.top, Tool: tool, Offline: true}).At(ctx, "HEAD"); p.revision == nil {
		return past{}, err
	}
	if p.buildFiles, err = p.revision.ChangedPackages(ctx); err != nil {
		return past{}, err
	}
	if p.moves, err = p.revision.Moves(ctx); err != nil {
		return past{}, err
	}
	lost := lostRules{head: p.revision, deletions: map[string]deletion{}}
	p.findLostRule = func(r *root, pkg string) lostRule { return lost.find(ctx, r, pkg) }
	p.findKeptRules = func(roots []*root, f *Findings) map[*root]lostRule { return p.lostKeptRules(ctx, roots, t, f) }
	p.intact = map[string]bool{}
	for from, to := range p.moves {
		if p.intact[to], err = p.revision.IsIntact(ctx, from, to); err != nil {
			return past{}, err
		}
	}
	p.roots = map[string]*formerRoot{}
	p.byPackage = map[string][]*formerRoot{}
	var described []deployment.Deployment
	for _, d := range p.packages(t) {
		for _, r := range d.rulesOf(rootKind) {
			written := deployment.Written{Label: d.label(r.Name()), Attribute: r.Attr, Split: d.splitLabel, IsFile: p.revision.Has}
			former := &formerRoot{Deployment: written.Describe(), rule: r}
			if former.values, err = p.lostValues(ctx, t, former.Deployment); err != nil {
				return past{}, err
			}
			p.roots[former.Label] = former
			p.byPackage[d.path] = append(p.byPackage[d.path], former)
			described = append(described, former.Deployment)
		}
	}
	if p.states, err = p.revision.Snapshot(ctx, described, now); err != nil {
		return past{}, err
	}
	return p, nil
}

// packages returns the directories with their committed BUILD files, except those that sync passes over.
func (p past) packages(t *tree) (all []*directory) {
	for _, d := range t.all {
		if _, isChanged := p.buildFiles[d.path]; !isChanged && d.file != nil {
			all = append(all, d)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(p.buildFiles)) {
		isUnknownNow := t.dirs[dir] == nil && t.hasBuildFile(dir) || t.dirs[dir] != nil && t.dirs[dir].broken != ""
		nearest := dir
		for t.dirs[nearest] == nil {
			nearest = path.Dir(nearest)
		}
		d := &directory{path: dir, config: t.dirs[nearest].config}
		if file, err := rule.LoadData(t.abs(path.Join(dir, "BUILD.bazel")), d.pkg(), p.buildFiles[dir]); err == nil && !isUnknownNow {
			d.file = file
			all = append(all, d)
		}
	}
	return all
}

func (t *tree) hasBuildFile(dir string) bool {
	return t.isRegular(path.Join(dir, "BUILD.bazel")) || t.isRegular(path.Join(dir, "BUILD"))
}

// lostValues returns formerRoot.values.
func (p past) lostValues(ctx context.Context, t *tree, d deployment.Deployment) (values []string, err error) {
	names := slices.Concat(d.VarFiles, d.BackendFiles)
	isGone := func(name string) bool {
		return p.revision.Has(name) && !t.hasFile(path.Join(p.moves.Present(path.Dir(name)), path.Base(name)))
	}
	if _, isMoved := p.moves[deployment.Package(d.Label)]; !isMoved && !slices.ContainsFunc(names, isGone) {
		return nil, nil
	}
	texts, err := p.revision.Read(ctx, names)
	for _, name := range names {
		values = append(values, significant(texts[name]))
	}
	return values, err
}

// reportStates names the states that have lost their root since the last commit, and those that roots share.
func (p past) reportStates(roots []*root, e evaluator, findings *Findings) (orphans []deployment.Orphan) {
	var evaluated []*deployment.Evaluated
	isRetired, byLabel := map[string]bool{}, map[string]*root{}
	for _, r := range roots {
		evaluated = append(evaluated, e.evaluate(r))
		isRetired[r.label()] = r.isFormer
		byLabel[r.label()] = r
	}
	for _, shared := range e.deployments.FindShared(evaluated) {
		findings.warn("%s", shared)
	}
	for _, copied := range deployment.FindCopied(e.tree.top, e.deployments.StateFiles(evaluated)) {
		findings.warn("%s", copied)
	}
	// The rule of a renamed environment stays until the user deletes it, and must not hide the rename.
	evaluated = slices.DeleteFunc(evaluated, func(root *deployment.Evaluated) bool { return isRetired[root.Label] })
	comparison := deployment.Comparison{Before: p.states, Now: deployment.SnapshotOf(evaluated), Moves: p.moves, Checkout: e.tree.top}
	for _, orphan := range comparison.Difference().Orphans {
		module := e.tree.dirs[p.moves.Present(p.states.Modules[orphan.Label])]
		mayBeInMacro := module != nil && module.hasHiddenRoots
		mayHaveRoot := mayBeInMacro || isRetired[orphan.Label]
		if isContinued := orphan.Successor != "" && !orphan.Uncertain; mayHaveRoot && !isContinued {
			continue
		}
		orphans = append(orphans, orphan)
		if question := p.question(byLabel[orphan.Successor], orphan, e); question != "" {
			findings.Errors = append(findings.Errors, question)
			byLabel[orphan.Successor].unproven = orphan.Location()
		} else {
			findings.warn("%s", orphan)
		}
	}
	repeatQuestions(roots, comparison.Now, findings)
	return orphans
}

package rootset

import (
	"context"
	"path"
	"sync"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

// Find returns the roots of a tree whose modules are read: those with a rule, and those that need one. Each has the values of the entry
// that it continues. It fails for a value of Moves that names nothing.
func Find(ctx context.Context, t *buildtree.Tree, file InventoryFile, o Options, findings *buildtree.Findings) (*Set, error) {
	states := Evaluator{tree: t, Deployments: deployment.NewEvaluator(t.Top, t.Tool), findings: findings}
	s := &Set{
		options: o, tree: t, dirs: map[*buildtree.Directory]*Dir{}, States: states, findings: findings,
		packages:      packageLister{tree: t, tool: t.Tool, prune: o.Prune, built: t.Built, dropsCopied: file.text != nil && !o.OnlyPins},
		inventory:     file,
		head:          readLastCommit(ctx, t, t.Tool, states),
		hasCommit:     sync.OnceValue(func() bool { return mayHaveCommit(ctx, t) }),
		notCheckedOut: sync.OnceValues(func() (func(string) bool, error) { return notCheckedOut(ctx, t) }),
	}
	for _, d := range t.All {
		s.dirs[d] = &Dir{Directory: d}
	}
	for _, d := range t.Modules {
		s.Modules = append(s.Modules, s.dirs[d])
		states.setModule(d)
	}
	s.findRoots()
	s.removeEmptied()
	return s, s.matchRoots()
}

// Settled is the result of Settle.
type Settled struct {
	Replaced   []string        // labels of default roots that stand beside generated environments
	Removed    []string        // labels of those that had nothing to lose, and are deleted
	Broken     []string        // labels of roots that refer to what an environment has left behind
	UsedValues map[string]bool // the variable and backend files of roots
}

// Settle decides what depends on the chosen versions or on all roots: which default roots go, which files are exported, and the order.
func (s *Set) Settle() Settled {
	s.removeReplaced()
	replaced := findReplaced(s.All, s.findings)
	repeatQuestions(s.All, s.States, s.findings)
	usedValues := s.exportValues()
	for _, r := range s.All {
		if r.Module.IsValid() { // its own remote modules may contradict the configuration
			s.findings.Problems = append(s.findings.Problems, r.Consumer.Config.Errors...)
		}
	}
	newOrderer(s.tree, s.States, s.All, path.Dir(s.tree.MirrorJSON), s.findings).infer()
	return Settled{Replaced: replaced, Removed: s.removed, Broken: s.findBroken(), UsedValues: usedValues}
}

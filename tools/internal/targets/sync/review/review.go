package review

import (
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/targets/sync/rootset"
)

// Options are what a review needs to know beyond the tree and its roots.
type Options struct {
	ToolVersion func() string   // of the default toolchain; nil or empty if it is unknown
	IsToolLocal bool            // tf.local supplies that toolchain
	UsedValues  map[string]bool // the variable and backend files of roots
	HasUnits    bool            // of Terragrunt
}

// Run adds to the findings what looks wrong about some settled roots, or missing from them.
func Run(t *buildtree.Tree, s *rootset.Set, o Options, findings *buildtree.Findings) {
	values := newValueReader(t)
	reviewEnvironments(t, s.All, values, findings)
	warnOfDefaultWorkspace(s.All, s.States, findings)
	checkToolVersions(t, s.Modules, s.All, o, findings)
	rejectOversizedValues(t, s.All, s.States, findings)
	a := adviser{
		tree: t, states: s.States, values: values, modules: s.Modules, modulesByPath: map[string]*rootset.Dir{}, roots: s.All,
		usedValues: o.UsedValues, describedValues: s.DescribedValues, hasUnits: o.HasUnits, findings: findings,
	}
	for _, d := range s.Modules {
		a.modulesByPath[d.Path] = d
	}
	a.suggestEnvironments()
}

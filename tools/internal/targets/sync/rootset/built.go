package rootset

import (
	"maps"
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/label"
	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/xslices"
)

const builtAttribute = "built_providers"

// setBuiltProviders updates the modules and root modules of a merged BUILD file.
func (p packageLister) setBuiltProviders(d *Dir, findings *buildtree.Findings) {
	for _, r := range d.RulesOf(buildtree.ModuleKind) {
		if d.IsValid() && d.Manages(r.Name()) {
			keepsForState := d.proxy != nil && !p.prune
			p.listBuilt(d, r, d.Read, keepsForState || !isStatic(p.tree, d.Directory), findings)
		}
	}
	for _, r := range d.RulesOf(buildtree.RootKind) {
		i := slices.IndexFunc(d.roots, func(root *Root) bool { return root.name == r.Name() })
		if i >= 0 && d.roots[i].Module.IsValid() && d.roots[i].Consumer.IsValid() {
			p.listBuilt(d, r, d.roots[i].Consumer.Config, !p.prune, findings)
		}
	}
}

// listBuilt lists the providers that a configuration requires. With retain, those that the rule has listed stay too: a state
// may still need them.
func (p packageLister) listBuilt(d *Dir, r *rule.Rule, c *config.Directory, retain bool, findings *buildtree.Findings) {
	required := map[string]bool{}
	for a, constraint := range c.Built {
		required[p.built.Labels[a].String()] = true
		if version := p.built.Versions[a]; !version.IsUnspecified() && !constraint.Allows(version) {
			findings.Problem("%s requires %s %s, and %s has version %s. Change the constraint or that version",
				d.Label(r.Name()), a.Short(p.tool), constraint.Canonical(), p.built.Labels[a], version)
		}
	}
	retain = retain || c.HasUnresolved()
	var values []string
	for _, text := range buildtree.AttrStrings(r, builtAttribute) {
		pkg, name := p.tree.LookUp(d.Directory, text)
		exists := pkg == nil || pkg.BrokenFile != "" || pkg.HasTarget(name)
		isManaged := slices.ContainsFunc(slices.Collect(maps.Values(p.built.Labels)), func(l label.Label) bool {
			return l.String() == d.Absolute(text)
		})
		mayStay := retain || !isManaged
		if required[d.Absolute(text)] || exists && mayStay {
			values = append(values, text)
		}
		delete(required, d.Absolute(text))
	}
	values = slices.AppendSeq(values, maps.Keys(required))
	d.MergeList(r, builtAttribute, values)
}

func (p packageLister) requiresBuilt(d *Dir, target string) bool {
	return xslices.Any(maps.Keys(d.Read.Built), func(a provider.Address) bool { return p.built.Labels[a].String() == target })
}

package buildgen

import (
	"fmt"
	"maps"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/label"
	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
)

const (
	providerKind   = "tf_provider"
	builtAttribute = "built_providers"
)

// builtProviders are the tf_provider targets of a workspace.
type builtProviders struct {
	versions config.BuiltProviders
	labels   map[provider.Address]label.Label
}

// Built returns the providers that the workspace builds. The workspace may be nil.
func (w *Workspace) Built() config.BuiltProviders {
	if w == nil {
		return nil
	}
	return w.packages.built.versions
}

func findBuiltProviders(t *tree, tool provider.Tool, findings *Findings) builtProviders {
	built := builtProviders{versions: config.BuiltProviders{}, labels: map[provider.Address]label.Label{}}
	for _, d := range t.all {
		for _, r := range d.rulesOf(providerKind) {
			if testonly := r.Attr("testonly"); testonly != nil && build.FormatString(testonly) != "False" {
				continue // a mock must not replace the published provider
			}
			if err := built.add(label.New("", d.pkg(), r.Name()), r, tool); err != nil {
				findings.problem("%s: %v", d.label(r.Name()), err)
			}
		}
	}
	return built
}

func (b builtProviders) add(l label.Label, r *rule.Rule, tool provider.Tool) error {
	if r.AttrString("source") == "" {
		return fmt.Errorf("sync cannot read the source of this %s. Write it as a literal string", providerKind)
	}
	a, err := provider.ParseAddress(r.AttrString("source"), tool)
	if err != nil {
		return err
	}
	if other, exists := b.labels[a]; exists {
		return fmt.Errorf("%s also provides %s. Keep one %s for each source", other, a.Short(tool), providerKind)
	}
	b.labels[a] = l
	b.versions[a] = provider.Version{}
	if text := r.AttrString("version"); text != "" { // otherwise it is computed
		b.versions[a], err = provider.ParseVersion(text)
	}
	return err
}

// setBuiltProviders updates the modules and root modules of a merged BUILD file.
func (p packageLister) setBuiltProviders(d *directory, findings *Findings) {
	for _, r := range d.rulesOf(moduleKind) {
		if d.isValid() && d.manages(r.Name()) {
			keepsForState := d.proxy != nil && !p.prune
			p.listBuilt(d, r, d.read, keepsForState || !p.tree.isStatic(d), findings)
		}
	}
	for _, r := range d.rulesOf(rootKind) {
		i := slices.IndexFunc(d.roots, func(root *root) bool { return root.name == r.Name() })
		if i >= 0 && d.roots[i].module.isValid() && d.roots[i].target.IsValid() {
			p.listBuilt(d, r, d.roots[i].target.Config, !p.prune, findings)
		}
	}
}

// listBuilt lists the providers that a configuration requires. With retain, those that the rule has listed stay too: a state
// may still need them.
func (p packageLister) listBuilt(d *directory, r *rule.Rule, c *config.Directory, retain bool, findings *Findings) {
	required := map[string]bool{}
	for a, constraint := range c.Built {
		required[p.built.labels[a].String()] = true
		if version := p.built.versions[a]; !version.IsUnspecified() && !constraint.Allows(version) {
			findings.problem("%s requires %s %s, and %s has version %s. Change the constraint or that version",
				d.label(r.Name()), a.Short(p.tool), constraint.Canonical(), p.built.labels[a], version)
		}
	}
	retain = retain || c.HasUnresolved()
	var values []string
	for _, text := range attrStrings(r, builtAttribute) {
		pkg, name := p.tree.lookUp(d, text)
		exists := pkg == nil || pkg.broken != "" || pkg.hasTarget(name)
		isManaged := slices.ContainsFunc(slices.Collect(maps.Values(p.built.labels)), func(l label.Label) bool {
			return l.String() == d.absolute(text)
		})
		mayStay := retain || !isManaged
		if required[d.absolute(text)] || exists && mayStay {
			values = append(values, text)
		}
		delete(required, d.absolute(text))
	}
	for text := range required {
		values = append(values, text)
	}
	d.mergeList(r, builtAttribute, values)
}

package buildtree

import (
	"fmt"

	"github.com/bazel-contrib/bazel-gazelle/v2/label"
	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
)

const providerKind = "tf_provider"

// BuiltProviders are the tf_provider targets of a workspace.
type BuiltProviders struct {
	Versions config.BuiltProviders
	Labels   map[provider.Address]label.Label
}

func findBuiltProviders(t *Tree, tool provider.Tool, findings *Findings) BuiltProviders {
	built := BuiltProviders{Versions: config.BuiltProviders{}, Labels: map[provider.Address]label.Label{}}
	for _, d := range t.All {
		for _, r := range d.RulesOf(providerKind) {
			if testonly := r.Attr("testonly"); testonly != nil && build.FormatString(testonly) != "False" {
				continue // a mock must not replace the published provider
			}
			if err := built.add(label.New("", d.Pkg(), r.Name()), r, tool); err != nil {
				findings.Problem("%s: %v", d.Label(r.Name()), err)
			}
		}
	}
	return built
}

func (b BuiltProviders) add(l label.Label, r *rule.Rule, tool provider.Tool) error {
	if r.AttrString("source") == "" {
		return fmt.Errorf("sync cannot read the source of this %s. Write it as a literal string", providerKind)
	}
	a, err := provider.ParseAddress(r.AttrString("source"), tool)
	if err != nil {
		return err
	}
	if other, exists := b.Labels[a]; exists {
		return fmt.Errorf("%s also provides %s. Keep one %s for each source", other, a.Short(tool), providerKind)
	}
	b.Labels[a] = l
	b.Versions[a] = provider.Version{}
	if text := r.AttrString("version"); text != "" { // otherwise it is computed
		b.Versions[a], err = provider.ParseVersion(text)
	}
	return err
}

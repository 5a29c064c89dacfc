package neighbors

import (
	"encoding/json"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// outlined is what the processes of one run of //tf:roots share about a root.
type outlined struct {
	Label, Module string
	Traits        traits
}

// Candidates returns the written roots that FindTwin has to compare. Under //tf:roots, only one process reads the whole checkout.
func Candidates(b *backend.Binding) (roots []deployment.Deployment) {
	t := b.Target
	if t.Shared == "" {
		return Written(t.Checkout)
	}
	text, err := fsutil.Once(filepath.Join(t.Shared, "outlines.json"), func() ([]byte, error) {
		var all []outlined
		for _, e := range deployment.NewEvaluator(t.Checkout, t.Tool).EvaluateAll(Written(t.Checkout)) {
			all = append(all, outlined{Label: e.Label, Module: e.Module, Traits: traitsOf(t, e)})
		}
		return json.Marshal(all)
	})
	var all []outlined
	if err != nil || json.Unmarshal(text, &all) != nil {
		return Written(t.Checkout)
	}
	own := slices.IndexFunc(all, func(o outlined) bool { return o.Label == t.Label })
	if own < 0 {
		return nil
	}
	actual, runs := b.Address(), Runs(t)
	for i, other := range all {
		hasSameCode := i == own || other.Traits.match(all[own].Traits, actual.Workspace)
		if !hasSameCode {
			last := lastRun(t, deployment.Deployment{Label: other.Label, Module: other.Module}, runs)
			if !AddressIn(t, last.Dir, last.Backend, actual.Workspace).Same(actual) {
				continue
			}
		}
		if root, found := named(rootsOfPackage(t.Checkout, deployment.Package(other.Label)), other.Label); found {
			roots = append(roots, root)
		}
	}
	return roots
}

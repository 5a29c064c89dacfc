package guard

import (
	"fmt"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/run/root/neighbors"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// checkCopy stops a root whose local state was copied from or to another root's. It reads all BUILD files, so it does that once for each
// lineage, which includes the first plan of a copy. //tf:roots compares all roots by itself.
func checkCopy(b *backend.Binding, line tfcli.CommandLine) error {
	file := b.LocalState()
	if file == "" || !line.PlansOrApplies() || b.Target.Shared != "" {
		return nil
	}
	lineage, checked := tfcli.ReadState(file).Lineage, b.Target.Store.Binding("lineage")
	if lineage == "" || fsutil.Load(checked) == lineage {
		return nil
	}
	own := deployment.StateFile{Label: b.Target.Label, Path: fsutil.Relative(b.Checkout, file)}
	evaluator := deployment.NewEvaluator(b.Checkout, b.Target.Tool)
	files := append(evaluator.StateFiles(evaluator.EvaluateAll(neighbors.Written(b.Checkout))), own)
	for _, copied := range deployment.FindCopied(b.Checkout, files) {
		if copied[1] == own {
			return fmt.Errorf("%w: %s", backend.ErrCopiedState, copied)
		}
	}
	return fsutil.Save(checked, lineage)
}

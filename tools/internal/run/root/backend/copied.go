package backend

import (
	"errors"
	"fmt"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ErrCopiedState says that another root's local state has the same resources.
var ErrCopiedState = errors.New("the state has a copy")

// checkCopy stops a root whose local state was copied from or to another root's. It reads all BUILD files, so it does that once for each
// lineage, which includes the first plan of a copy. //tf:roots compares all roots by itself.
func (b *Binding) checkCopy(line tfcli.CommandLine) error {
	file := b.LocalState()
	if file == "" || !line.PlansOrApplies() || b.t.Shared != "" {
		return nil
	}
	lineage, checked := tfcli.ReadState(file).Lineage, b.t.Store.Binding("lineage")
	if lineage == "" || fsutil.Load(checked) == lineage {
		return nil
	}
	own := deployment.StateFile{Label: b.t.Label, Path: fsutil.Relative(b.Checkout, file)}
	evaluator := deployment.NewEvaluator(b.Checkout, b.t.Tool)
	files := append(evaluator.StateFiles(evaluator.EvaluateAll(writtenRoots(b.Checkout))), own)
	for _, copied := range deployment.FindCopied(b.Checkout, files) {
		if copied[1] == own {
			return fmt.Errorf("%w: %s", ErrCopiedState, copied)
		}
	}
	return fsutil.Save(checked, lineage)
}

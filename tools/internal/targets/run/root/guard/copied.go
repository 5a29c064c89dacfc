package guard

import (
	"context"
	"fmt"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/migration"
	"rules_tf_mirror/tools/internal/targets/run/root/neighbors"
)

// checkCopy stops a root whose local state was copied from or to another root's. It reads all such states, so it does that once for each
// lineage, which includes the first plan of a copy. //tf:roots compares all roots by itself, but cannot decrypt their states.
func checkCopy(ctx context.Context, b *backend.Binding, line tfcli.CommandLine, modules []config.ModuleEntry) error {
	t := b.Target
	file := b.LocalState()
	if file == "" || !line.PlansOrApplies() {
		return nil
	}
	stored := tfcli.ReadState(file)
	checked := t.Store.Binding("lineage")
	isCompared := t.Shared != "" && stored.Encrypted == ""
	if isCompared || stored.Lineage == "" || fsutil.Load(checked) == stored.Lineage {
		return nil
	}
	for _, other := range neighbors.ReadRecorded(ctx, t).StateFiles(file) {
		path := fsutil.RealPath(fsutil.Absolute(b.Checkout, filepath.FromSlash(other.Path)))
		isKin := other.Label != t.Label && path != fsutil.RealPath(file) && tfcli.ReadState(path).Lineage == stored.Lineage
		if isKin && deployment.Overlap(decrypted(ctx, b, file, modules), decrypted(ctx, b, path, modules)) {
			own := deployment.StateFile{Label: t.Label, Path: fsutil.Relative(b.Checkout, file)}
			return fmt.Errorf("%w: %s", backend.ErrCopiedState, deployment.Copied{other, own})
		}
	}
	return fsutil.Save(checked, stored.Lineage)
}

// decrypted reads a state file with the target's keys, which a copy has too. The state stays encrypted if they do not fit.
func decrypted(ctx context.Context, b *backend.Binding, file string, modules []config.ModuleEntry) tfcli.State {
	stored := tfcli.ReadState(file)
	if stored.Encrypted == "" {
		return stored
	}
	local := tfcli.Backend{Type: tfcli.Local, Config: tfcli.Settings{"path": file}}
	source := migration.NewSource(b, migration.Guessed, local, tfcli.DefaultWorkspace)
	_, read, err := migration.Open(ctx, b, source, tfcli.Command("init"), modules)
	if err != nil {
		return stored
	}
	return read.State
}

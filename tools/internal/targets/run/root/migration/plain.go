package migration

import (
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
)

// PlainSources returns the other states that the plain tool's init in the root's directory leads to: that of the root's workspace, and
// that of the workspace selected there. They are never copied unless -from names one, because all environments share that directory.
func PlainSources(b *backend.Binding, line tfcli.CommandLine) (sources []Source, err error) {
	wanted, err := backend.NewInit(b).Predict(WithoutFlags(line), true)
	if err != nil {
		return nil, err
	}
	plain := backend.PlainRecord(b.Target).In(b.Source)
	for _, workspace := range slices.Compact([]string{backend.Workspace(b.Target), backend.PlainWorkspace(b.Target)}) {
		if file := plain.StateFile(workspace); file != "" && tfcli.ReadState(file).IsEmpty() {
			continue
		}
		if source := NewSource(b, Guessed, plain, workspace); source.differsFrom(b, wanted) {
			sources = append(sources, source)
		}
	}
	return sources, nil
}

// NotCopied returns the error for a root that would start from an empty state at an address, while the plain tool uses a source.
func NotCopied(b *backend.Binding, source Source, address stateaddr.Address) error {
	t := b.Target
	return fmt.Errorf("%w: %s has no resources in %s, and plain %s is initialized with %s, which may be another environment's.\n"+
		"%s\nIf that is not the state of %[2]s, add any -backend-config of your init to: bazel run %[2]s -- init -reconfigure",
		backend.ErrMigration, t.Label, address, t.Tool, source.Address, deployment.MigrationAdvice(t.Label, source.Address, address))
}

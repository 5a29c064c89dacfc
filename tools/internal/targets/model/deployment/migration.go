package deployment

import (
	"fmt"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/shell"
)

// MigrationCommand returns the command that copies the state at an address to that of a root. It works in any checkout.
func MigrationCommand(label string, from stateaddr.Address) string {
	return fmt.Sprintf("bazel run %s -- init -migrate-state -from=%s", shell.Word(label), shell.Word(from.Reference()))
}

// MigrationAdvice says how a root gets the state from its old address. It must not be given while another root has that address,
// since both roots would then manage the same resources.
func MigrationAdvice(label string, from, to stateaddr.Address) string {
	if !from.IsKnown() {
		return fmt.Sprintf("To copy the state, save it with `state pull` at the old commit, then run: bazel run %s -- state push FILE", label)
	}
	advice := "To copy the state: " + MigrationCommand(label, from)
	if from.Backend != tfcli.Local && !from.SharesServer(to) {
		advice += "\nAdd -from-config=NAME=VALUE for each other setting that the old backend needs, such as its region or endpoint"
	}
	return advice
}

package plancheck

import (
	"context"
	"errors"
	"fmt"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// ErrNotApproved says that the user has not approved a plan that has passed.
var ErrNotApproved = errors.New("the plan is not approved")

// Approve asks in terraform's place, for a plan that was made for an apply or a destroy.
func Approve(ctx context.Context, t *target.Root, line tfcli.CommandLine) error {
	if line.Disabled("input") || line.Enabled("json") {
		return fmt.Errorf("%w: with -input=false or -json, pass -auto-approve or a plan file", ErrNotApproved)
	}
	question := "Apply this plan?"
	if line.Destroys() {
		question = "Destroy these resources?"
	}
	if t.Confirm(ctx, "\n"+question) {
		return nil
	}
	return fmt.Errorf("%w: nothing was applied", ErrNotApproved)
}

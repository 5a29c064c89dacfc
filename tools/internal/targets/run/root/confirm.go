package root

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/term"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

var errDeclined = errors.New("apply canceled")

// confirm asks before a plan is applied that loses resources, or that the user may have made only to have a look or for another
// account. Scripts are asked only about a destroy plan. line is the command that would apply it.
func confirm(ctx context.Context, s *session.Session, saved *savedplan.Saved, line tfcli.CommandLine) error {
	t := s.Target
	var doubts []string
	destroys := saved.Destroys || s.Plan.Destroys || line.Enabled("destroy")
	if destroys {
		doubts = append(doubts, "It is a destroy plan.")
	} else if saved.Losses == 1 {
		doubts = append(doubts, "It destroys, replaces or forgets 1 resource.")
	} else if saved.Losses > 1 {
		doubts = append(doubts, fmt.Sprintf("It destroys, replaces or forgets %d resources.", saved.Losses))
	}
	if len(saved.Flags) > 0 {
		doubts = append(doubts, fmt.Sprintf("It was made with %s.", saved.Flags))
	}
	if names := saved.ChangedAccounts(savedplan.AccountsOf(t.Environ)); names != "" {
		doubts = append(doubts, fmt.Sprintf("Changed since planning: %s.", names))
	}
	if len(doubts) == 0 {
		return nil
	}
	terraformAsks := line.File() == ""
	if asks := destroys || isAttended(t, line) && !terraformAsks; !asks {
		t.Say("%s", strings.Join(doubts, " "))
		return nil
	}
	return ask(ctx, t, strings.Join(doubts, " "))
}

// isAttended reports whether someone at a terminal answers the questions of an apply.
func isAttended(t *target.Root, line tfcli.CommandLine) bool {
	return term.IsTerminal(int(t.Stdin.Fd())) && t.Environ.Get("CI") == "" && !line.Enabled("auto-approve")
}

func ask(ctx context.Context, t *target.Root, reason string) error {
	if !t.Confirm(ctx, reason) {
		return fmt.Errorf("%w: nothing was applied. To make another plan: bazel run %s -- plan", errDeclined, t.Label)
	}
	return nil
}

package root

import (
	"context"
	"errors"
	"fmt"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/unsaved"
	"rules_tf_mirror/tools/internal/targets/run/root/upstream"
)

// receive reads the upstream roots if the command needs their outputs. So does applying a plan file, which lacks the values
// of ephemeral variables.
func receive(ctx context.Context, t *target.Root, request session.Request) (received upstream.Received, err error) {
	if !request.Line.PlansOrApplies() {
		return received, nil
	}
	if _, err := unsaved.Check(t); err != nil {
		t.Say("Warning: %v", err)
	}
	if received, err = upstream.Read(ctx, t, howToReadAfter(t, request.Line), nil); err != nil || len(received.States) == 0 {
		return received, err
	}
	own, err := session.Locate(ctx, t, request)
	if err != nil {
		return received, err
	}
	if err := received.CheckDistinct(t, own); err != nil {
		return received, err
	}
	return received, received.Missing
}

// destroysUnplanned reports whether a command destroys the root's own state, without a plan file.
func destroysUnplanned(line tfcli.CommandLine) bool {
	return line.Destroys() && line.Command != "plan" && line.File() == "" && !line.Has("state")
}

// destroyWithoutInputs lets a script that destroys each root in turn be repeated: a root that is already empty needs nothing from
// its upstream roots, which may be gone. For any other root it returns missing.
func destroyWithoutInputs(ctx context.Context, t *target.Root, request session.Request, missing error) (err error) {
	s, err := session.Open(ctx, t, request)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	state, err := s.Backend.State(ctx)
	if err != nil {
		return err
	}
	if !state.IsEmpty() {
		return missing
	}
	t.Say("State: %s\nThe state is empty. No objects need to be destroyed.", s.Backend.Address())
	return nil
}

// howToReadAfter has a single root watch the roots in after while its plan is saved. Backend settings in the shell are meant
// for this root, and would take those to the wrong state.
func howToReadAfter(t *target.Root, line tfcli.CommandLine) upstream.After {
	usesSlot := line.Command == "plan" || line.Command == "apply" && line.File() == ""
	initLine, err := tfcli.Parse([]string{"init"}, t.Shell.Get)
	if !usesSlot || err != nil || initLine.Has("backend-config") {
		return upstream.SkipAfter
	}
	return upstream.TryAfter
}

func announce(s *session.Session, received upstream.Received) {
	t := s.Target
	warnOfBazelOutputs(s)
	received.Announce(t)
	files := s.Line.Only("state")
	switch {
	case len(files) > 0 && s.Backend.LocalState() != "":
		t.Say("State: %s (-state)", t.Show(files[len(files)-1].Value))
	case hasOpaquePlan(s):
		t.Say("State: that of the encrypted plan. %s has %s", t.Label, s.Backend.Address())
	case s.Line.File() != "" && s.Plan.Readable:
		t.Say("State: %s", s.Backend.AddressOfPlan(s.Plan.PlanFile))
	default:
		t.Say("State: %s", s.Backend.Address())
	}
}

// hasOpaquePlan reports whether the user has named a plan file whose backend cannot be read. With a local backend, bindPlan
// names the state itself.
func hasOpaquePlan(s *session.Session) bool {
	file := s.Line.File()
	isEncrypted := !s.Plan.Readable && tfcli.IsStateOrPlan(file)
	return isEncrypted && file != scratchPlan(s.Target) && s.Backend.LocalState() == ""
}

// checkPlanState keeps a declared root from applying a plan file of another state.
func checkPlanState(ctx context.Context, s *session.Session) error {
	t := s.Target
	switch {
	case s.Line.File() == "" || !t.IsDeclared():
		return nil
	case hasOpaquePlan(s) && !s.Line.Enabled("auto-approve"):
		return ask(ctx, t, "The plan is encrypted, and may be for another state. -auto-approve skips this question.")
	case s.Plan.Readable && s.Backend.Contradicts(s.Plan.PlanFile):
		return fmt.Errorf("%w: the plan is for %s, and %s has %s. Apply it with the target that made it",
			backend.ErrContradiction, s.Backend.AddressOfPlan(s.Plan.PlanFile), t.Label, s.Backend.Address())
	}
	return nil
}

package root

import (
	"context"
	"errors"
	"maps"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

func locateStep(ctx context.Context, t *target.Root, line tfcli.CommandLine) (step.Response, error) {
	record := savedplan.Description{Flags: flagsOf(t, line), Accounts: savedplan.AccountsOf(t.Environ)}
	var err error
	// With the flags of plan, an invalid variable file would hide the address.
	record.State, err = session.Locate(ctx, t, session.Request{Line: tfcli.Command("output").With(line.Only("var", "var-file")...)})
	return step.Response{Record: record}, err
}

func readStep(ctx context.Context, t *target.Root, line tfcli.CommandLine, listing step.Listing) (response step.Response, err error) {
	request := session.Request{Line: line, Grace: stepGrace}
	s, err := session.Open(ctx, t, request)
	if errors.Is(err, backend.ErrWorkspaceGone) && t.IsDeclared() { // it has yet to be created, and so has no state
		s, err = session.Enter(ctx, t, request)
		if err != nil {
			return response, err
		}
		response.Reading, err = readingOf(s, tfcli.State{})
		response.Reading.State = stateaddr.Address{Backend: s.Backend.Written().Type, Workspace: backend.Workspace(t)}
		return response, errors.Join(err, s.Close())
	}
	if err != nil {
		return response, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	state, err := s.Backend.State(ctx)
	switch {
	case err == nil:
		response.Reading, err = readingOf(s, state)
	case s.Backend.Current().IsHosted(): // the token may have access to the outputs alone
		response.Reading, err = readOutputsOnly(ctx, s)
	}
	if err != nil || len(response.Reading.Outputs) == 0 { // terraform would print a warning
		return response, err
	}
	return withListing(ctx, s, response, listing)
}

// withListing adds what `terraform output` prints.
func withListing(ctx context.Context, s *session.Session, response step.Response, listing step.Listing) (step.Response, error) {
	switch listing {
	case step.AsText:
		text, err := s.Runner.Query(ctx, "output")
		response.OutputText = string(text)
		return response, err
	case step.AsJSON:
		text, err := s.Runner.Query(ctx, "output", tfcli.Switch("json"))
		if err == nil {
			err = tfcli.DecodeOutput(text, &response.TypedOutputs)
		}
		return response, err
	}
	return response, nil
}

func readOutputsOnly(ctx context.Context, s *session.Session) (*step.Reading, error) {
	text, err := s.Runner.Query(ctx, "output", tfcli.Switch("json"))
	if err != nil {
		return nil, err
	}
	var state tfcli.State
	if err := tfcli.DecodeOutput(text, &state.Outputs); err != nil {
		return nil, err
	}
	reading, err := readingOf(s, state)
	reading.Version = ""
	reading.HasResources = true
	return reading, err
}

func readingOf(s *session.Session, state tfcli.State) (*step.Reading, error) {
	reading := &step.Reading{
		State: s.Backend.Address(), Version: state.Version(), HasResources: state.HasResources(), Outputs: tfcli.Outputs{},
	}
	maps.Copy(reading.Outputs, state.Outputs)
	var err error
	reading.Declared, err = config.ReadOutputs(s.Dir.Path(), config.Options{Tool: s.Target.Tool, Base: s.Dir.Base()})
	return reading, err
}

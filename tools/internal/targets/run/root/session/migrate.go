package session

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/migration"
)

// oldState is a source of a migration that has been read.
type oldState struct {
	migration.Source
	remote migration.Remote
	state  migration.Snapshot
}

// migrate copies the state of the root's own workspace to its backend. It leaves the old state as it is, and the root bound as it
// was: the init that follows a successful copy binds it.
func (s *Session) migrate(ctx context.Context) error {
	t := s.Target
	if err := backend.CheckSelection(t, s.Line); err != nil {
		return err
	}
	sources, err := migration.Sources(s.Backend, s.Line)
	if err != nil {
		return err
	}
	old, err := s.chooseSource(ctx, sources)
	if err != nil {
		return err
	}
	hasNoState := old == nil || old.state.IsEmpty()
	if hasNoState && old != nil && old.Origin == migration.Named {
		return fmt.Errorf("%w: there is nothing to copy, since %s is empty. Correct -from", backend.ErrMigration, old.Address)
	}
	if hasNoState {
		if err := s.checkPlainState(ctx); err != nil {
			return err
		}
	}
	if old == nil {
		t.Say("There is nothing to copy: this checkout knows of no earlier state of %s. "+
			"If there is one, name it with -from=TYPE:LOCATION", t.Label)
		return nil
	}
	if old.state.IsEmpty() {
		t.Say("There is nothing to copy: %s is empty.", old.Address)
	} else if err := s.copyState(ctx, old); err != nil {
		return err
	}
	others, err := old.remote.Others(ctx)
	if err != nil {
		t.Say("Warning: cannot list the other workspaces of the old backend, which were not copied: %v", err)
	} else if len(others) > 0 {
		t.Say("These workspaces of the old backend were not copied: %s. Migrate each with its own root module, unless that is done.",
			strings.Join(others, ", "))
	}
	return nil
}

// chooseSource returns the source that has a state, or else the first one. It is nil if there are none.
func (s *Session) chooseSource(ctx context.Context, sources []migration.Source) (first *oldState, err error) {
	for i, source := range sources {
		if source.Origin == migration.Guessed && i < len(sources)-1 {
			return nil, migration.Ambiguous(s.Backend, sources[i:])
		}
		if err := migration.CheckAllOwners(ctx, s.Target, source); err != nil {
			return nil, err
		}
		old := &oldState{Source: source}
		if old.remote, old.state, err = migration.Open(ctx, s.Backend, source, s.Line, s.Config.Records); err != nil {
			return nil, fmt.Errorf("%w: cannot read %s: %w", backend.ErrMigration, source.Address, err)
		}
		if !old.state.IsEmpty() {
			return old, nil
		}
		if first == nil {
			first = old
		}
	}
	return first, nil
}

// checkPlainState fails a migration without a source if the plain tool's migration would have one. A script would otherwise go on to
// apply, and create every resource again.
func (s *Session) checkPlainState(ctx context.Context) error {
	sources, err := migration.PlainSources(s.Backend, s.Line)
	if err != nil || len(sources) == 0 {
		return err
	}
	_, address, present, err := s.openDestination(ctx)
	if err != nil {
		return fmt.Errorf("%w: cannot read the new backend: %w", backend.ErrMigration, err)
	}
	if present.HasResources() { // it has been migrated already
		return nil
	}
	for _, source := range sources {
		if hasOwner := migration.CheckAllOwners(ctx, s.Target, source) != nil; hasOwner {
			continue
		}
		_, state, err := migration.Open(ctx, s.Backend, source, s.Line, s.Config.Records)
		if err != nil || !state.IsEmpty() { // one that cannot be read may have resources
			return migration.NotCopied(s.Backend, source, address)
		}
	}
	return nil
}

func (s *Session) copyState(ctx context.Context, old *oldState) error {
	t := s.Target
	destination, address, present, err := s.openDestination(ctx)
	if err != nil {
		return fmt.Errorf("%w: cannot read the new backend: %w", backend.ErrMigration, err)
	}
	switch migration.Decide(old.Origin, old.state, present) {
	case migration.AlreadyCopied:
		t.Say("There is nothing to copy: %s already has the state of %s.", address, old.Address)
		return nil
	case migration.LeaveAlone:
		t.Say("There is nothing to copy: %s already has resources. %s is left alone.", address, old.Address)
		return nil
	case migration.Refuse:
		return fmt.Errorf("%w: %s already has resources, and may be newer than %s.\n%s",
			backend.ErrMigration, address, old.Address, migration.ChoiceAdvice(t.Label))
	}
	if !s.Line.Enabled("force-copy") {
		question := fmt.Sprintf("The state will be copied from %s to %s.", old.Address, address)
		if s.Line.Disabled("input") || !t.Confirm(ctx, question) {
			return fmt.Errorf("%w: the copy was not confirmed. -force-copy skips the question", backend.ErrMigration)
		}
	}
	switch err := migration.Transfer(ctx, old.remote, destination, present); {
	case errors.Is(err, migration.ErrUnconfirmed):
		return fmt.Errorf("%w: %w.\nBoth states are kept. Do not apply %s yet. When no run uses the old state, run this command again. "+
			"Unless it says that the new address already has the state of the old one, choose between them.\n%s",
			backend.ErrMigration, err, t.Label, migration.ChoiceAdvice(t.Label))
	case err != nil:
		return fmt.Errorf("%w: %w", backend.ErrMigration, err)
	}
	t.Say("Copied the state from %s to %s. The old state is unchanged; delete it when no checkout uses it any more.", old.Address, address)
	return nil
}

// openDestination initializes the new backend in a temporary data directory, and reads the root's workspace.
func (s *Session) openDestination(
	ctx context.Context,
) (remote migration.Remote, address stateaddr.Address, state migration.Snapshot, err error) {
	trial, err := s.detached()
	if err != nil {
		return remote, address, state, err
	}
	line, err := trial.init.Release(migration.WithoutFlags(s.Line))
	if err != nil {
		return remote, address, state, err
	}
	if line, err = trial.prepareInit(line.Without("json").With(tfcli.Switch("no-color"), tfcli.Option("input", "false"))); err != nil {
		return remote, address, state, err
	}
	workspace := backend.Workspace(trial.Target)
	if err := fsutil.Save(trial.Target.Store.Data(tfcli.SelectionFile), tfcli.DefaultWorkspace); err != nil {
		return remote, address, state, err
	}
	// init may fail for the providers, which are not needed. If it fails for the backend, so does reading the state.
	log, errInit := trial.Runner.Command(ctx, line, s.Providers.Locked()...).CombinedOutput()
	remote = migration.NewRemote(trial.Runner, workspace, s.Line)
	if state, err = remote.Read(ctx); err != nil && errInit != nil {
		err = errors.Join(err, errors.New(string(log)))
	}
	return remote, trial.Backend.Address(), state, err
}

// detached returns the session with a temporary copy of the files that bind the root to a state.
func (s *Session) detached() (_ *Session, err error) {
	t := *s.Target
	if t.Store, err = t.Store.Detach(filepath.Join(t.Scratch, "destination")); err != nil {
		return nil, err
	}
	r := *s.Runner
	r.Target = &t
	r.DataDir = t.Store.Data()
	binding := backend.NewBinding(s.Backend.Setup, &r)
	return &Session{
		Request: s.Request, Target: &t, Dir: s.Dir, Config: s.Config, Providers: s.Providers, Runner: &r,
		Backend: binding, init: backend.NewInit(binding),
	}, nil
}

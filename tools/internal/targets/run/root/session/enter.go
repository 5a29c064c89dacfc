package session

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/serve/inuse"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/compat"
	"rules_tf_mirror/tools/internal/targets/run/root/guard"
	"rules_tf_mirror/tools/internal/targets/run/root/install"
	"rules_tf_mirror/tools/internal/targets/run/root/neighbors"
	"rules_tf_mirror/tools/internal/targets/run/root/runner"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
)

// Enter decides on the working directory, and puts into it what `terraform init` would download. It does not run init.
func Enter(ctx context.Context, t *target.Root, request Request) (*Session, error) {
	errMoved := neighbors.FollowDirectory(t)
	if errMoved != nil && !(errors.Is(errMoved, backend.ErrMovedDirectory) && request.Line.ChoosesState()) {
		return nil, errMoved
	}
	dir, err := chooseDir(t, request.Plan)
	if err != nil {
		return nil, err
	}
	name := t.Show(dir.Path())
	shared := t.Store.Shared(digest.Of(name))
	lease, err := workdir.Acquire(ctx, shared, func() {
		if !t.IsStep { // the steps of one run take turns in a directory
			t.Say("Waiting for another run in %s", name)
		}
	})
	if err != nil {
		return nil, err
	}
	s := &Session{Request: request, Target: t, Dir: dir, Lease: lease, hasMoved: errMoved != nil}
	s.modules = install.NewModules(t, dir, lease, shared+".modules")
	if err := s.populate(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func chooseDir(t *target.Root, plan Plan) (workdir.Dir, error) {
	obstacle, err := findObstacle(t)
	if err != nil {
		return nil, err
	}
	reason, err := workdir.Conditions{
		InPlace: t.InPlace, Obstacle: obstacle, StagedPlan: plan.Staged, HasDeps: len(t.Deps) > 0, StagedState: compat.StaysStaged(t.Store),
	}.WhyStaged()
	if err != nil {
		return nil, fmt.Errorf("%s %w", t.Label, err)
	}
	if reason == "" { // the state is inspected again if in_place is removed
		err = compat.ForgetStaged(t.Store)
	}
	return workdir.New(t, reason), err
}

func findObstacle(t *target.Root) (string, error) {
	if obstacle, err := workdir.Obstacle(t); err != nil || obstacle != "" {
		return obstacle, err
	}
	return backend.Obstacle(t)
}

// populate completes the working directory, and the session.
func (s *Session) populate(ctx context.Context) (err error) {
	t := s.Target
	if err := backend.AwaitDataDir(t, s.Dir, s.Lease); err != nil {
		return err
	}
	if err := backend.CheckDataDir(t, s.Line); err != nil {
		return err
	}
	if t.IsUpstream { // a run that only reads the state has a temporary data directory
		if t.Store, err = t.Store.Detach(filepath.Join(t.Scratch, "binding")); err != nil {
			return err
		}
	}
	if err := s.Dir.Update(s.Lease); err != nil {
		return err
	}
	if err := runner.WriteDeps(t, s.Dir); err != nil {
		return err
	}
	if s.Line.Plans() {
		if err := runner.CheckVariables(t, s.Dir, s.Line); err != nil {
			return err
		}
	}
	if s.Config, err = s.load(ctx); err != nil {
		return err
	}
	s.Providers, err = install.SelectProviders(ctx, t, s.Dir, s.Config.Constraints)
	if err := errors.Join(s.Dir.CheckCalls(s.Config.Local), err); err != nil { // the user sees both at once
		return err
	}
	if s.Line.Plans() {
		if err := s.Providers.CheckExcluded(s.Config.Records); err != nil {
			return err
		}
	}
	s.Providers.KeepsLock = s.Line.Command == "init" && s.Line.Value("lockfile") == "readonly"
	setup := backend.NewSetup(t, s.Dir, s.Config.Backend)
	if err := setup.CheckDeclaration(t, s.Line); err != nil {
		return err
	}
	override, err := setup.Override(t)
	if err != nil {
		return err
	}
	if err := s.Dir.Generate(s.Lease, "override", override); err != nil {
		return err
	}
	variables, err := runner.WriteVariables(t, s.Dir, s.Lease, s.Config, setup.Written().Type)
	if err != nil {
		return err
	}
	s.Runner = &runner.Runner{
		Target: t, Dir: s.Dir.Path(), DataDir: t.Store.Data(), Environ: setup.Environ(t, s.Line), Variables: variables,
		Providers: s.Providers, Grace: s.Grace,
	}
	s.Backend = backend.NewBinding(setup, s.Runner)
	s.Guard = guard.NewPlans(ctx, s.Backend, s.Config.Records)
	s.init = backend.NewInit(s.Backend)
	s.Planner = fastplan.Planner{Root: planned{s}}
	if s.Line.RunsScripts() {
		s.releaseFiles = inuse.Hold(ctx, []inuse.Guard{s.modules.Guard()}, append(s.Providers.Stamps(), t.Program))
	}
	return s.writeLock(ctx, lastInit(t.Store).StateOnly)
}

// Locate returns the address that a run would use. It leaves the root bound as it is.
func Locate(ctx context.Context, t *target.Root, request Request) (address stateaddr.Address, err error) {
	line, err := initLine(t)
	if err != nil {
		return address, err
	}
	s, err := Enter(ctx, t, request)
	if err != nil {
		return address, err
	}
	predicted, err := s.init.Predict(line, false)
	if err == nil {
		address = s.Backend.AddressOf(predicted, backend.Workspace(t))
	}
	return address, errors.Join(err, s.Close())
}

// load reads the configuration, and installs the remote modules that it calls.
func (s *Session) load(ctx context.Context) (*config.Configuration, error) {
	inputs := runner.Inputs(s.Target, s.Dir, s.Line)
	inputs.Workspace = backend.Workspace(s.Target)
	inputs.Planned = s.Plan.Variables
	inputs.PlanWins = !s.Plan.Tentative
	options := config.Options{Base: s.Dir.Base(), Tests: true, Paths: s.Line.Plans(), Inputs: inputs}
	err := s.modules.Install(ctx, s.Line, options)
	return s.modules.Config, err
}

func (s *Session) writeLock(ctx context.Context, stateOnly []string) error {
	mark := s.Backend.Written().Type == tfcli.Local && !s.Plan.Unmarked
	return s.Providers.WriteLock(ctx, s.Lease, stateOnly, mark)
}

func (s *Session) warnOfSiblings() {
	s.Providers.WarnOfSiblings(s.Line, func() []install.Sibling { return neighbors.Siblings(s.Target) })
}

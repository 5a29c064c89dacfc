// Package session takes a root module to the point where terraform can run the user's command: it enters the working
// directory, installs providers and modules, and initializes the backend.
package session

import (
	"context"
	"errors"
	"time"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/checkout/staleness"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/guard"
	"rules_tf_mirror/tools/internal/targets/run/root/install"
	"rules_tf_mirror/tools/internal/targets/run/root/neighbors"
	"rules_tf_mirror/tools/internal/targets/run/root/runner"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/unsaved"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

// Request is what a session is for.
type Request struct {
	Line tfcli.CommandLine
	Plan Plan // that the command may apply
	// Artifacts are measured before any of them is staged, so that a concurrent build cannot go unnoticed.
	Artifacts savedplan.Artifacts
	// Grace is how long preparatory commands may go on after an interrupt.
	Grace time.Duration
}

// Plan is what a plan file demands of the working directory.
type Plan struct {
	tfcli.PlanFile
	Tentative bool // it may be stale, so its variables yield to all others
	Staged    bool // it must be applied in the staged tree
	Unmarked  bool // its lock lacks install.StagedMark
}

// Session is a root module in its working directory. It must be closed.
type Session struct {
	Request
	Target    *target.Root
	Dir       workdir.Dir
	Lease     *workdir.Lease
	Config    *config.Configuration
	Providers *install.Providers
	Runner    *runner.Runner
	Backend   *backend.Binding
	Guard     *guard.Plans
	Planner   fastplan.Planner

	UpstreamDigest string // of the outputs that the run has read from other roots

	init    *backend.Init
	modules *install.Modules

	releaseFiles func() // nil unless the command holds its files; see package inuse

	hasMoved bool // see backend.ErrMovedDirectory; true until the user has chosen the state again
}

// Open makes a root ready for a command, or stops the run.
func Open(ctx context.Context, t *target.Root, request Request) (*Session, error) {
	if request.Line.PlansOrApplies() {
		if err := staleness.CheckLockfile(ctx, t.Launcher.Executable(), t.Checkout); err != nil {
			return nil, err
		}
	}
	s, err := Enter(ctx, t, request)
	if err != nil {
		return nil, err
	}
	err = s.prepare(ctx)
	if err == nil {
		return s, nil
	}
	errClose := s.Close()
	if errors.Is(err, errNeedsTree) && errClose == nil {
		return Open(ctx, t, request)
	}
	return nil, errors.Join(err, errClose)
}

func (s *Session) prepare(ctx context.Context) error {
	s.Backend.WarnOfDropped(s.Target)
	if err := s.initialize(ctx); err != nil {
		return err
	}
	s.Dir.Announce()
	s.warnOfSiblings()
	if !s.Line.ManagesWorkspaces() && s.Line.Command != "validate" {
		if err := guard.CheckState(ctx, s.Backend, s.Line, s.Config.Records); err != nil {
			return err
		}
		if !s.Line.PlansOrApplies() { // these name the whole address
			guard.AnnounceWorkspace(s.Backend)
		}
	}
	if err := s.checkSpelling(ctx); err != nil {
		return err
	}
	if err := s.modules.CheckPaths(s.Config.Paths); err != nil {
		return err
	}
	if err := s.Dir.CheckPaths(s.Config.Paths); err != nil {
		return err
	}
	if s.Line.PlansOrApplies() {
		if err := s.Providers.VerifyStaged(ctx); err != nil {
			return err
		}
	}
	return s.Lease.Share()
}

// Variables returns the variables of the root module, with the values that the command gives them.
func (s *Session) Variables() (map[string]config.Variable, error) {
	o := config.Options{Tool: s.Target.Tool, Base: s.Dir.Base(), Inputs: runner.Inputs(s.Target, s.Dir, s.Line)}
	o.Inputs.Environ = s.Runner.Environ
	return config.ReadVariables(s.Dir.Path(), o)
}

// Close releases the working directory.
func (s *Session) Close() error {
	s.Planner.Close()
	var err error
	if !s.hasMoved {
		err = neighbors.NoteDirectory(s.Target)
	}
	if s.releaseFiles != nil {
		s.releaseFiles()
		s.releaseFiles = nil
	}
	return errors.Join(err, s.modules.AcceptWrites(context.Background()), s.Lease.Release())
}

// BeginPlan comes before a plan. finish marks its file with the packages of its modules, as with_mirror does.
func (s *Session) BeginPlan() (finish func(file string) error) { return s.modules.BeginPlan() }

// NoteExit takes the exit code of the user's init or workspace command.
func (s *Session) NoteExit(code int) { s.hasMoved = s.hasMoved && code != 0 }

// Result is how a command has ended.
type Result struct {
	Code    int
	Unsaved string            // the file with a state that the backend did not store
	Checks  usercheck.Results // on the plan that was applied, or blocked
}

// Run runs a command in the foreground. A signal reaches terraform, and does not kill it.
func (s *Session) Run(ctx context.Context, line tfcli.CommandLine) (result Result, err error) {
	if err := ctx.Err(); err != nil { // this process is about to exit, and would leave terraform running
		return result, err
	}
	watch := unsaved.Watch(s.Target, s.Dir)
	if result.Code, err = s.Planner.Run(ctx, line); err != nil {
		return result, err
	}
	if result.Unsaved, err = watch.Collect(line, result.Code); err != nil {
		return result, err
	}
	if result.Code == 1 {
		err = forgetInit(s.Target.Store)
	}
	return result, err
}

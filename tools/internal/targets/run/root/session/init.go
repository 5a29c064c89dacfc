package session

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan/heldlog"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/guard"
	"rules_tf_mirror/tools/internal/targets/run/root/migration"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// ErrInit says that the automatic init has failed.
var ErrInit = errors.New("initialization failed")

// initLine returns the command line of the automatic init, with the flags of TF_CLI_ARGS* that concern the backend.
func initLine(t *target.Root) (tfcli.CommandLine, error) {
	line, err := tfcli.Parse([]string{"init"}, t.Environ.Get)
	// -force-copy and -migrate-state would overwrite a state that has been migrated since the target's last run.
	flags := line.Only("backend", "backend-config", "ignore-remote-version", "lock", "lock-timeout", "reconfigure", "var", "var-file")
	return tfcli.Command("init").With(flags...).Resolve(t.Caller, t.Source), err
}

// initialize runs init unless nothing has changed for it. It prints nothing unless it fails.
func (s *Session) initialize(ctx context.Context) error {
	line, err := initLine(s.Target)
	if err != nil {
		return err
	}
	if err := backend.SelectWorkspace(s.Target, s.Line); err != nil {
		return err
	}
	if last := lastInit(s.Target.Store); last.Inputs == s.initInputs(line) && len(last.StateOnly) == 0 {
		return guard.CheckWorkspace(ctx, s.Backend, s.Line)
	}
	full, err := s.beforeInit(ctx, line.With(tfcli.Switch("no-color"), tfcli.Option("input", "false")))
	if s.Line.Command == "validate" && errors.Is(err, backend.ErrBypassedState) { // it needs no state, so leave the stop to the next command
		_, _, err = s.runQuietly(ctx, full.With(tfcli.Option("backend", "false")))
		return err
	}
	if err != nil {
		return err
	}
	if s.Line.ManagesWorkspaces() && s.Backend.IsImplicit() {
		return nil
	}
	if err := backend.SelectForInit(s.Target, s.Line); err != nil {
		return err
	}
	out, code, err := s.runQuietly(ctx, full)
	if err := errors.Join(err, s.init.NoteSettings(false)); err != nil {
		return err
	}
	if err := backend.SelectWorkspace(s.Target, s.Line); err != nil { // init may have selected another one
		return err
	}
	lockDiffers := tfcli.Log(out).OnlyLockDiffers()
	if code != 0 && !lockDiffers {
		return s.initFailed(tfcli.Log(out))
	}
	if err := s.init.After(s.Line); err != nil {
		return err
	}
	if err := guard.CheckWorkspace(ctx, s.Backend, s.Line); err != nil {
		return err
	}
	if s.Line.ManagesWorkspaces() || line.Disabled("backend") {
		return nil
	}
	return s.inspectState(ctx, line, lockDiffers)
}

// runQuietly runs the automatic init. In a directory that is initialized, the plain tool creates the workspace that TF_WORKSPACE
// names with any command but init, which then has to do without it.
func (s *Session) runQuietly(ctx context.Context, line tfcli.CommandLine) (out []byte, code int, err error) {
	unused := s.Providers.Link()
	out, err = s.Runner.Command(ctx, line, unused...).CombinedOutput()
	mayCreate := !s.Target.IsDeclared() && s.Target.Environ.Get("TF_WORKSPACE") != "" && !s.Backend.Written().IsHosted()
	if err != nil && mayCreate && tfcli.Log(out).LacksWorkspace() {
		cmd := s.Runner.Command(ctx, line, unused...)
		cmd.Env = append(cmd.Env, "TF_WORKSPACE="+tfcli.DefaultWorkspace)
		out, err = cmd.CombinedOutput()
	}
	code, err = process.ExitCode(err)
	return []byte(s.withoutOwnWarning(string(out))), code, err
}

// withoutOwnWarning removes what init says about the providers that the runner hides, unless the user has attached some too.
func (s *Session) withoutOwnWarning(output string) string {
	if s.Target.Environ.Get(tfcli.ReattachVariable) != "" {
		return output
	}
	return tfcli.WithoutUnmanagedWarning(output)
}

// initFailed reports a failure, except to the commands that can repair it.
func (s *Session) initFailed(log tfcli.Log) error {
	// A declared root would go on with its previous backend.
	if s.Line.ManagesWorkspaces() && (s.Backend.Declared == nil || !log.AsksForMigration()) {
		return nil
	}
	needsNoProviders := strings.HasPrefix(s.Line.Command, "state ") || s.Line.Command == "force-unlock"
	if needsNoProviders && log.OnlyProvidersMissing() {
		return nil
	}
	if guard.NamesWorkspace(s.Target) && log.LacksWorkspace() {
		return guard.WorkspaceGone(s.Target)
	}
	if !log.AsksForMigration() {
		s.Target.Say("%s%s", log, staging.Hint([]byte(log)))
		return ErrInit
	}
	advice, err := migration.ExplainChange(s.Backend)
	if err != nil { // the log would advise a migration
		return fmt.Errorf("%w, since the backend has changed: %w", ErrInit, err)
	}
	s.Target.Say("%s", log)
	return fmt.Errorf("%w.\n%s", ErrInit, advice)
}

// beforeInit is prepareInit for a workspace that has to exist.
func (s *Session) beforeInit(ctx context.Context, line tfcli.CommandLine) (tfcli.CommandLine, error) {
	if err := s.Providers.CheckPlatform(ctx); err != nil {
		return line, err
	}
	line, err := s.prepareInit(line)
	if err == nil && s.Backend.IsImplicit() { // whose init creates the selected workspace
		err = guard.CheckWorkspace(ctx, s.Backend, s.Line)
	}
	return line, err
}

// prepareInit prepares the data directory, and returns the complete command line.
func (s *Session) prepareInit(line tfcli.CommandLine) (tfcli.CommandLine, error) {
	plugins, err := s.Providers.InitFlags()
	if err != nil {
		return line, err
	}
	if err := forgetInit(s.Target.Store); err != nil {
		return line, err
	}
	// With these records init downloads no module (R-MOD-46).
	if err := fsutil.Save(s.Target.Store.Data(stage.ModulesFile), string(stage.FormatRecords(s.Config.Records))); err != nil {
		return line, err
	}
	line = line.WithDefaults(plugins...).With(tfcli.Option("lockfile", "readonly"))
	if s.ForbidsDownloads() {
		line = line.With(tfcli.Option("get", "false"))
	}
	return s.init.Before(line, s.Line.Command == "init")
}

// ForbidsDownloads reports whether the tool's module installer must not run. OpenTofu keeps a remote module from reading other files
// while it evaluates a source, but only if the module lies in the data directory. Ours do not, so a source could send any file away.
func (s *Session) ForbidsDownloads() bool {
	isRemote := func(m config.ModuleEntry) bool { return !config.IsLocal(m.Source) }
	return s.Target.Tool == provider.OpenTofu && slices.ContainsFunc(s.Config.Records, isRemote)
}

// InitByHand runs the user's init, which may prompt. It follows Enter.
func (s *Session) InitByHand(ctx context.Context) (_ int, err error) {
	s.warnOfSiblings()
	if !migration.IsRequested(s.Backend, s.Line) {
		return s.runInit(ctx)
	}
	if err := s.migrate(ctx); err != nil {
		return 0, err
	}
	if s.Line, err = s.init.Release(migration.WithoutFlags(s.Line)); err != nil {
		return 0, err
	}
	return s.runInit(ctx)
}

func (s *Session) runInit(ctx context.Context) (int, error) {
	t := s.Target
	if err := backend.SelectWorkspace(t, s.Line); err != nil {
		return 0, err
	}
	line, err := s.beforeInit(ctx, s.Line)
	if err != nil {
		return 0, err
	}
	var stderr bytes.Buffer
	var unused []provider.Address
	if s.Providers.IsLockWithheld() {
		unused = s.Providers.Link()
	}
	cmd := s.Runner.Command(context.WithoutCancel(ctx), line, unused...)
	cmd.Stderr = &stderr
	if process.Env(cmd.Env).Get(tfcli.ReattachVariable) != "" {
		cmd.Stdout = heldlog.Filter{Out: t.Stdout, Edit: s.withoutOwnWarning}
	}
	code, err := t.RunProtected(cmd)
	if err := errors.Join(err, s.init.NoteSettings(false)); err != nil {
		return 0, err
	}
	if tfcli.Log(stderr.String()).OnlyLockDiffers() && !s.Providers.IsLockAsForPlainInit() { // the next command sees to the lock
		code = 0
		t.Say("\n%s is initialized.", t.Label)
	} else {
		fmt.Fprint(t.Stderr, &stderr, staging.Hint(stderr.Bytes()))
	}
	if code != 0 || line.Disabled("backend") {
		return code, nil
	}
	if err := backend.SelectWorkspace(t, s.Line); err != nil {
		return 0, err
	}
	if err := s.init.After(s.Line); err != nil {
		return 0, err
	}
	if s.Line.Typed().Enabled("reconfigure") { // the user has decided about the state
		if err := guard.Accept(s.Backend); err != nil {
			return 0, err
		}
	}
	return 0, guard.CheckWorkspace(ctx, s.Backend, s.Line)
}

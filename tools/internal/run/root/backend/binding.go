package backend

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/runner"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Binding is the backend of a target in its working directory.
type Binding struct {
	Setup
	t      *target.Root
	runner *runner.Runner

	keepsLocalState bool // see facts
}

// NewBinding returns the binding of a target, which need not be initialized.
func NewBinding(s Setup, r *runner.Runner) *Binding {
	return &Binding{Setup: s, t: r.Target, runner: r}
}

// Current returns the initialized backend, with absolute paths.
func (b *Binding) Current() tfcli.Backend { return b.t.Store.Record().In(b.Dir) }

// Address returns the address of the initialized backend's state.
func (b *Binding) Address() stateaddr.Address {
	return stateaddr.Of(b.t.Store.Record().Backend, b.context())
}

// AddressOfPlan returns the address of the state that a plan file writes. It is zero if the file is not readable.
func (b *Binding) AddressOfPlan(plan tfcli.PlanFile) stateaddr.Address {
	if plan.Backend.Type == "" {
		return stateaddr.Address{}
	}
	c := b.context()
	c.Workspace = plan.Workspace
	return stateaddr.Of(plan.Backend, c)
}

// Predict returns the address that the automatic init would arrive at. It changes nothing.
func (b *Binding) Predict(line tfcli.CommandLine) (stateaddr.Address, error) {
	f := b.facts(line, false)
	d, err := decide(f)
	if err != nil {
		return stateaddr.Address{}, b.explain(err)
	}
	return f.address(f.outcome(d)), nil
}

func (b *Binding) context() stateaddr.Context {
	return stateaddr.Context{Workspace: Workspace(b.t), Environ: b.t.Environ, Dir: b.Dir, Checkout: b.Checkout}
}

// IsImplicit reports whether neither the configuration nor the record has a backend.
func (b *Binding) IsImplicit() bool { return b.isImplicit() && !b.t.Store.Record().Found }

// LocalState returns the state file of the selected workspace. It is empty unless the backend is local.
func (b *Binding) LocalState() string { return b.Current().StateFile(Workspace(b.t)) }

// State reads the state of the selected workspace.
func (b *Binding) State(ctx context.Context) (tfcli.State, error) {
	if file := b.LocalState(); file != "" {
		if state := tfcli.ReadState(file); state.Encrypted == "" {
			return state, nil
		}
	}
	return b.runner.PullState(ctx)
}

// BeforeInit prepares the record for an init, and adds the backend's settings to its command line.
func (b *Binding) BeforeInit(line tfcli.CommandLine, byHand bool) (tfcli.CommandLine, error) {
	f := b.facts(line, byHand)
	d, err := decide(f)
	if err != nil {
		return line, b.explain(err)
	}
	if err := b.write(f, d); err != nil {
		return line, err
	}
	before, err := b.settingsFlag("backend.json", d.settings)
	if err != nil {
		return line, err
	}
	after, err := b.settingsFlag("overrides.json", d.overrides)
	if err != nil {
		return line, err
	}
	var files []tfcli.Flag
	for _, file := range d.files {
		files = append(files, tfcli.Option("backend-config", file))
	}
	if b.Declared != nil && b.Written().Type == tfcli.Cloud { // which refuses the flag; see decideCloud
		f.line = f.line.Without("reconfigure")
	}
	return f.line.WithDefaults(slices.Concat(files, before)...).With(slices.Concat(after, d.flags)...), nil
}

// settingsFlag writes a file for -backend-config, unless the settings are nil.
func (b *Binding) settingsFlag(name string, settings tfcli.Settings) ([]tfcli.Flag, error) {
	if settings == nil {
		return nil, nil
	}
	file := filepath.Join(b.t.Scratch, name)
	return []tfcli.Flag{tfcli.Option("backend-config", file)}, fsutil.Save(file, settings.LiteralJSON(b.t.Tool))
}

// AfterInit notes that the record is that of the Setup. line is the user's command.
func (b *Binding) AfterInit(line tfcli.CommandLine) error {
	n := b.note()
	n.Attribute = b.Attributes
	n.Moved = false
	n.Bypassed = nil
	n.Added = b.added(line, line.Command == "init")
	return b.saveNote(n)
}

// added returns note.Added for an init. As with terraform, they last until init is given others, or -reconfigure.
func (b *Binding) added(line tfcli.CommandLine, byHand bool) []tfcli.Flag {
	typed := line.Typed()
	switch {
	case b.Declared == nil:
		return nil
	case byHand && (typed.Has("backend-config") || typed.Enabled("reconfigure")):
		return typed.Only("backend-config")
	}
	return b.note().Added
}

func (b *Binding) facts(line tfcli.CommandLine, byHand bool) facts {
	f := facts{
		Setup:           b.Setup,
		note:            b.note(),
		record:          b.t.Store.Record(),
		initialized:     fsutil.Exists(b.t.Store.Data(tfcli.RecordFile)),
		plain:           tfcli.ReadRecord(b.t.PlainData(tfcli.RecordFile)),
		byHand:          byHand,
		isUpstream:      b.t.IsUpstream,
		context:         b.context(),
		hasDefaultState: b.hasDefaultState(),
		keepsLocalState: b.keepsLocalState,
	}
	line = line.WithDefaults(b.added(line, byHand)...)
	var paths []tfcli.Flag
	f.given, paths = b.readFlags(line.Only("backend-config"), b.t.Caller)
	f.line = line.With(paths...)
	if f.migrates() {
		f.otherStates = b.otherStates(f.wanted().In(b.Dir))
	}
	return f
}

func (b *Binding) hasDefaultState() bool {
	implicit := tfcli.Backend{Type: tfcli.Local}.In(b.Dir)
	return !tfcli.ReadState(implicit.Config.Text("path")).IsEmpty() || fsutil.Exists(implicit.Config.Text("workspace_dir"))
}

// readFlags returns the settings of -backend-config flags. The paths of a local backend are made to mean the same from
// the working directory, so that state is never created in a staged tree. paths has the flags for that.
func (s Setup) readFlags(flags []tfcli.Flag, caller string) (settings tfcli.Settings, paths []tfcli.Flag) {
	isLocal := s.Written().Type == tfcli.Local
	for _, f := range flags {
		name, value, isPair := strings.Cut(f.Value, "=")
		more := tfcli.Settings{name: value}
		if !isPair {
			more = tfcli.SettingsOf(config.ReadValues(f.Value))
		}
		for name := range tfcli.LocalDefaults {
			path := more.Text(name)
			if !isLocal || path == "" {
				continue
			}
			dir := s.Package
			if isPair && fsutil.Existing(path, caller, dir) != fsutil.Absolute(dir, path) {
				dir = caller
			}
			more[name] = s.rebase(dir, path)
			paths = append(paths, tfcli.Option("backend-config", name+"="+more.Text(name)))
		}
		settings = settings.With(more)
	}
	return settings, paths
}

// write stores a decision. In this order the record and its note agree, wherever the run is killed.
func (b *Binding) write(f facts, d decision) error {
	file := b.t.Store.Data(tfcli.RecordFile)
	if d.adopt {
		if err := os.RemoveAll(file); err != nil {
			return err
		}
		if err := b.saveNote(f.adoptedNote()); err != nil {
			return err
		}
		if err := fsutil.CopyFile(b.t.PlainData(tfcli.RecordFile), file, 0o600); err != nil {
			return err
		}
	}
	if d.moved != nil { // absolute paths are right in both directories
		if err := tfcli.WriteRecord(file, *d.moved); err != nil {
			return err
		}
	}
	if err := b.saveNote(d.note); err != nil {
		return err
	}
	switch {
	case !d.rewrite:
		return nil
	case d.record.Found:
		return tfcli.WriteRecord(file, d.record.Backend)
	default:
		return os.RemoveAll(file)
	}
}

// explain turns an error of decide into a message with the fix.
func (b *Binding) explain(err error) error {
	if sources, ok := errors.AsType[ambiguousSources](err); ok {
		return b.bypassed(sources)
	}
	if names, ok := errors.AsType[contradiction](err); ok {
		return fmt.Errorf("%w: with this -backend-config for %s, %s would differ from its attributes or use another state.\n"+
			"Remove that from the command line and TF_CLI_ARGS*. If an earlier init has added it: bazel run %[3]s -- init -reconfigure",
			ErrContradiction, strings.Join(names, ", "), b.t.Label)
	}
	if errors.Is(err, errNoBackend) {
		return fmt.Errorf("%w: -backend=false would skip the backend of %s. Remove it from TF_CLI_ARGS*", ErrContradiction, b.t.Label)
	}
	if errors.Is(err, errDiverged) {
		return fmt.Errorf("%w: plain %s and %s are initialized with backends that select different states.\n"+
			"To keep the target's:  bazel run %[3]s -- init\nTo change it:          bazel run %[3]s -- init -reconfigure -backend-config=…",
			ErrBypassedState, b.t.Tool, b.t.Label)
	}
	return err
}

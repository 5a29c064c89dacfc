package backend

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Init carries out what decide has decided for `terraform init`.
type Init struct {
	binding *Binding
	target  *target.Root

	keepsLocalState bool   // see factors
	decided         Note   // its settings count once init has written the record
	former          string // a digest of the record before that
	isMeant         bool   // init arrives at the backend that is meant with this TF_DATA_DIR
	onlyCopies      bool   // init migrates without settings, which chooses nothing if the record stays
}

// NewInit returns the Init of a binding.
func NewInit(b *Binding) *Init { return &Init{binding: b, target: b.Target} }

// Predict returns the backend that an init would arrive at, with absolute paths. It changes nothing.
func (i *Init) Predict(line tfcli.CommandLine, byHand bool) (tfcli.Backend, error) {
	f := i.factors(line, byHand)
	d, err := decide(f)
	if err != nil {
		return tfcli.Backend{}, explain(i.target, err)
	}
	return f.outcome(d).In(f.Dir), nil
}

// MigratesPastPlain reports whether the user asks for a migration in which terraform would find no old backend, although the plain tool
// has initialized one.
func (i *Init) MigratesPastPlain(line tfcli.CommandLine) bool {
	f := i.factors(line, true)
	if !f.copies() || !f.plain.Found {
		return false
	}
	d, err := decide(f) // the init reports the error
	findsBackend := d.record.Found || f.hasDefaultState
	return err == nil && !findsBackend
}

// Release makes the next init leave the recorded backend without migrating anything, and returns its command line. Settings that an
// earlier init has added are kept.
func (i *Init) Release(line tfcli.CommandLine) (tfcli.CommandLine, error) {
	i.keepsLocalState = true
	if i.binding.Declared != nil {
		if err := fsutil.Save(i.target.Store.Binding("workspace"), Workspace(i.target)); err != nil {
			return line, err
		}
		return line, os.RemoveAll(i.target.Store.Data(tfcli.RecordFile))
	}
	d, err := decide(i.factors(line, true))
	keepsRecord := err == nil && d.record.Found && i.binding.AgreesWith(d.record.Backend)
	if keepsRecord && !line.Has("backend-config") {
		return line, nil
	}
	if i.binding.Written().Type != tfcli.Cloud { // which refuses the flag
		line = line.With(tfcli.Switch("reconfigure"))
	}
	return line, os.RemoveAll(i.target.Store.Data(tfcli.RecordFile))
}

// ForgetEmpty deletes the record of a declared root whose state is empty. If the root then gets its former address back, init would
// otherwise stop, and offer to copy the empty state over that one.
func ForgetEmpty(b *Binding) error {
	if b.Declared == nil {
		return nil
	}
	return os.RemoveAll(b.Target.Store.Data(tfcli.RecordFile))
}

// Before prepares the record for an init, and adds the backend's settings to its command line.
func (i *Init) Before(line tfcli.CommandLine, byHand bool) (tfcli.CommandLine, error) {
	f := i.factors(line, byHand)
	d, err := decide(f)
	if err != nil {
		return line, explain(i.target, err)
	}
	if err := checkChoice(i.target, "backend", true); err != nil && f.copies() && f.record.Found && !i.binding.hasStatesOf(f.outcome(d)) {
		return line, err
	}
	i.isMeant = byHand && line.Has("backend-config", "reconfigure") || checkBackend(i.target) == nil
	i.former, i.onlyCopies = digest.File(i.target.Store.Data(tfcli.RecordFile)), f.copies() && !line.Has("backend-config")
	if i.decided = d.note; !d.note.Follows {
		d.note.Follows, d.note.Plain, d.note.PlainFile, d.note.Typed = f.note.Follows, f.note.Plain, f.note.PlainFile, f.note.Typed
	}
	if err := write(i.target, f, d); err != nil {
		return line, err
	}
	before, err := settingsFlag(i.target, "backend.json", d.settings)
	if err != nil {
		return line, err
	}
	after, err := settingsFlag(i.target, "overrides.json", d.overrides)
	if err != nil {
		return line, err
	}
	files := xslices.Map(d.files, func(file string) tfcli.Flag { return tfcli.Option("backend-config", file) })
	if i.binding.Declared != nil && i.binding.Written().Type == tfcli.Cloud { // which refuses the flag; see decideCloud
		f.line = f.line.Without("reconfigure")
	}
	return f.line.WithDefaults(slices.Concat(files, before)...).With(slices.Concat(after, d.flags)...), nil
}

// settingsFlag writes a file for -backend-config, unless the settings are nil.
func settingsFlag(t *target.Root, name string, settings tfcli.Settings) ([]tfcli.Flag, error) {
	if settings == nil {
		return nil, nil
	}
	file := filepath.Join(t.Scratch, name)
	return []tfcli.Flag{tfcli.Option("backend-config", file)}, fsutil.Save(file, settings.LiteralJSON(t.Tool))
}

// After notes that the record is that of the Setup. line is the user's command.
func (i *Init) After(line tfcli.CommandLine) error {
	n := OwnNote(i.target)
	n.Attribute = i.binding.Attributes
	n.Moved = false
	n.Bypassed = nil
	n.Added = i.added(line, line.Command == "init")
	return errors.Join(saveNote(i.target, n), i.NoteSettings(true))
}

// NoteSettings notes where the record's settings come from, if init has succeeded, or has written the record before it failed.
func (i *Init) NoteSettings(hasSucceeded bool) error {
	isUnchanged := digest.File(i.target.Store.Data(tfcli.RecordFile)) == i.former
	if !hasSucceeded && isUnchanged {
		return nil
	}
	n, b := OwnNote(i.target), i.binding
	n.Follows = i.decided.Follows || n.Follows && i.onlyCopies && isUnchanged
	n.Plain, n.PlainFile, n.Typed = i.decided.Plain, i.decided.PlainFile, i.decided.Typed
	n.AsWritten = b.hasStatesOf(b.Effective())
	choice := digest.Of(b.Identity(b.Current()), fsutil.Relative(b.Checkout, b.Current().Config.Text("workspace_dir")))
	if len(n.Typed) == 0 && !n.Follows {
		choice = fromShell + choice
	}
	return errors.Join(noteChoice(i.target, "backend", choice, n.AsWritten, i.isMeant), saveNote(i.target, n))
}

// added returns Note.Added for an init. As with terraform, they last until init is given others, or -reconfigure.
func (i *Init) added(line tfcli.CommandLine, byHand bool) []tfcli.Flag {
	typed := line.Typed()
	switch {
	case i.binding.Declared == nil:
		return nil
	case byHand && (typed.Has("backend-config") || typed.Enabled("reconfigure")):
		return typed.Only("backend-config")
	}
	return OwnNote(i.target).Added
}

func (i *Init) factors(line tfcli.CommandLine, byHand bool) factors {
	f := factors{
		Setup:           i.binding.Setup,
		note:            OwnNote(i.target),
		record:          i.target.Store.Initialized(),
		typed:           map[string]string{},
		initialized:     fsutil.Exists(i.target.Store.Data(tfcli.RecordFile)),
		plain:           PlainRecord(i.target),
		plainFile:       PlainWrite(i.target),
		byHand:          byHand,
		isUpstream:      i.target.IsUpstream,
		context:         i.binding.context(Workspace(i.target)),
		hasDefaultState: i.binding.HasDefaultState(),
		keepsLocalState: i.keepsLocalState,
	}
	line = line.WithDefaults(i.added(line, byHand)...)
	var paths []tfcli.Flag
	f.given, paths = i.binding.readFlags(line.Only("backend-config"), i.target.Caller)
	f.line = line.With(paths...)
	isTyped := func(flag tfcli.Flag) bool { return !flag.FromEnvironment }
	typed, _ := i.binding.readFlags(line.Typed().Only("backend-config"), i.target.Caller)
	shell, _ := i.binding.readFlags(slices.DeleteFunc(line.Only("backend-config"), isTyped), i.target.Caller)
	for name := range typed {
		f.typed[name] = digest.Of(WithoutCredentials(shell)[name])
	}
	if f.migrates() {
		f.otherStates = OtherStates(i.binding, f.wanted().In(i.binding.Dir))
	}
	return f
}

// write stores a decision. In this order the record and its note agree, wherever the run is killed.
func write(t *target.Root, f factors, d decision) error {
	file := t.Store.Data(tfcli.RecordFile)
	if d.adopt {
		if err := os.RemoveAll(file); err != nil {
			return err
		}
		if err := saveNote(t, f.adoptedNote()); err != nil {
			return err
		}
		if err := fsutil.CopyFile(t.PlainData(tfcli.RecordFile), file, 0o600); err != nil {
			return err
		}
	}
	if d.moved != nil { // absolute paths are right in both directories
		if err := tfcli.WriteRecord(file, *d.moved); err != nil {
			return err
		}
	}
	if err := saveNote(t, d.note); err != nil {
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
func explain(t *target.Root, err error) error {
	if sources, ok := errors.AsType[ambiguousSources](err); ok {
		return Bypassed(t, sources)
	}
	if names, ok := errors.AsType[contradiction](err); ok {
		return fmt.Errorf("%w: with this -backend-config for %s, %s would differ from its attributes or use another state.\n"+
			"Remove that from the command line and TF_CLI_ARGS*. If an earlier init has added it: bazel run %[3]s -- init -reconfigure",
			ErrContradiction, strings.Join(names, ", "), t.Label)
	}
	if errors.Is(err, errNoBackend) {
		return fmt.Errorf("%w: -backend=false would skip the backend of %s. Remove it from TF_CLI_ARGS*", ErrContradiction, t.Label)
	}
	if errors.Is(err, errPassesOverPlain) {
		return fmt.Errorf("%w: with the flags of init, also in TF_CLI_ARGS*, %s would use or copy another state than plain %s.\n"+
			"To copy one, name it with -from=TYPE:LOCATION\nTo use that of plain init, repeat every -backend-config that it had, if any:\n"+
			"bazel run %[2]s -- init -reconfigure -backend-config=…", ErrBypassedState, t.Label, t.Tool)
	}
	if errors.Is(err, errDiverged) {
		return fmt.Errorf("%w: plain %s and %s are initialized with %[4]v.\n"+
			"To keep the target's:  bazel run %[3]s -- init\nTo change it:          bazel run %[3]s -- init -reconfigure -backend-config=…",
			ErrBypassedState, t.Tool, t.Label, err)
	}
	return err
}

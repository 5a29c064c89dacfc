package backend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/run/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ErrBypassedState says that a run would ignore an existing state.
var ErrBypassedState = errors.New("existing state would be bypassed")

// CheckState stops a run whose backend is empty while the plain tool has state for the module elsewhere, or whose state is a copy.
func (b *Binding) CheckState(ctx context.Context, line tfcli.CommandLine) error {
	if err := b.checkCopy(line); err != nil {
		return err
	}
	if file := b.LocalState(); file != "" && b.t.Store.Contains(file) {
		b.t.Say("Warning: the state is in %s, and would be lost with %s.\nTo move it: bazel run %s -- init -migrate-state -backend-config=path=%s",
			b.t.Show(file), target.StoreName, b.t.Label, filepath.Join(b.Package, filepath.Base(file)))
	}
	if line.Command == "state push" {
		return b.noteBypassed(nil)
	}
	if fsutil.Load(b.acceptedFile()) == b.identity(b.Current()) {
		return nil
	}
	others := b.otherStates(b.Current())
	if len(others) == 0 && !b.replacesRemoteBlock() {
		return nil
	}
	current, err := b.State(ctx)
	if err != nil {
		return err
	}
	if !current.IsEmpty() {
		return b.Accept()
	}
	if len(others) == 0 {
		others = b.probe(ctx, b.configured())
	}
	return b.block(others)
}

// replacesRemoteBlock reports whether the backend attribute contradicts a block that may name a remote state.
func (s Setup) replacesRemoteBlock() bool {
	block := s.configured()
	if s.Replacement == nil || block.Type == tfcli.Local || len(block.Config) == 0 {
		return false
	}
	return block.Type != s.Replacement.Type || !s.Replacement.Config.Includes(block.Config)
}

// probe returns the record of a backend if it has state. One that cannot be initialized may be a mere placeholder.
func (b *Binding) probe(ctx context.Context, other tfcli.Backend) []tfcli.Backend {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	r := *b.runner
	r.Dir = filepath.Join(b.t.Scratch, "probe")
	r.DataDir = filepath.Join(r.Dir, stage.DataFolder)
	name, text, err := tfcli.FormatOverride(other, b.t.Tool)
	if err != nil {
		return nil
	}
	if fsutil.Save(filepath.Join(r.Dir, name), text) != nil || fsutil.Save(filepath.Join(r.DataDir, tfcli.SelectionFile), Workspace(b.t)) != nil {
		return nil
	}
	// This fails for the providers of the state, when the backend is ready.
	out, _ := r.Command(ctx, tfcli.Command("init").With(tfcli.Option("plugin-dir", b.t.Store.EmptyMirror()))).CombinedOutput()
	record := tfcli.ReadRecord(filepath.Join(r.DataDir, tfcli.RecordFile))
	if !record.Found {
		return nil
	}
	if state, _ := r.PullState(ctx); state.IsEmpty() && !tfcli.Log(out).FoundEncryptedState() {
		return nil
	}
	return []tfcli.Backend{record.Backend}
}

// block stops the run if there are other states, and has the next `init -migrate-state` take them as its source.
func (b *Binding) block(others []tfcli.Backend) error {
	if len(others) == 0 {
		return nil
	}
	if err := b.noteBypassed(others); err != nil {
		return err
	}
	return b.bypassed(others)
}

func (b *Binding) noteBypassed(others []tfcli.Backend) error {
	n := b.note()
	n.Bypassed = others
	return b.saveNote(n)
}

func (b *Binding) bypassed(others []tfcli.Backend) error {
	var places []string
	for _, other := range others {
		places = append(places, cmp.Or(other.StateFile(Workspace(b.t)), fmt.Sprintf("the %s backend that plain %s uses", other.Type, b.t.Tool)))
	}
	if len(others) == 1 {
		if err := b.CheckOwner(b.source(Guessed, others[0], Workspace(b.t))); err != nil {
			return fmt.Errorf("%w: the backend of %s is empty, and %w", ErrBypassedState, b.t.Label, err)
		}
	}
	migrate := "init -migrate-state"
	if len(others) > 1 {
		migrate = "state push FILE"
	}
	return fmt.Errorf("%w: the backend of %s is empty, but there is state in:\n  %s\n"+
		"To copy it to this backend:            bazel run %[2]s -- %[4]s\n"+
		"If it belongs to another root module:  bazel run %[2]s -- init -reconfigure",
		ErrBypassedState, b.t.Label, strings.Join(places, "\n  "), migrate)
}

func (b *Binding) acceptedFile() string { return b.t.Store.Binding("accepted", Workspace(b.t)) }

// Accept notes that the backend is the right one for the workspace: it has the state, or the user has said so.
func (b *Binding) Accept() error {
	if err := fsutil.Save(b.acceptedFile(), b.identity(b.Current())); err != nil {
		return err
	}
	return b.noteBypassed(nil)
}

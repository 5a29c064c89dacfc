// Package guard stops a run that would work on the wrong state, or start from an empty one while its own is elsewhere.
package guard

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/migration"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// CheckState stops a run whose backend is empty while the plain tool has state for the module elsewhere, or whose state is a copy.
func CheckState(ctx context.Context, b *backend.Binding, line tfcli.CommandLine, modules []config.ModuleEntry) error {
	if err := checkCopy(ctx, b, line, modules); err != nil {
		return err
	}
	if file := b.LocalState(); file != "" && b.Target.Store.Contains(file) {
		b.Target.Say("Warning: the state is in %s, and would be lost with %s.\nTo move it: bazel run %s -- init -migrate-state -backend-config=path=%s",
			b.Target.Show(file), target.StoreName, b.Target.Label, shell.Word(filepath.Join(b.Package, filepath.Base(file))))
	}
	if line.Command == "state push" {
		return backend.NoteBypassed(b.Target, nil)
	}
	if fsutil.Load(acceptedFile(b.Target)) == b.Identity(b.Current()) {
		return nil
	}
	others := backend.OtherStates(b, b.Current())
	if len(others) == 0 && !replacesRemoteBlock(b.Setup) {
		return nil
	}
	current, err := b.State(ctx)
	if err != nil {
		return err
	}
	if !current.IsEmpty() {
		return Accept(b)
	}
	if len(others) == 0 {
		others = probe(ctx, b, b.Configured())
	}
	return block(b, others)
}

// replacesRemoteBlock reports whether the backend attribute contradicts a block that may name a remote state.
func replacesRemoteBlock(s backend.Setup) bool {
	block := s.Configured()
	if s.Replacement == nil || block.Type == tfcli.Local || len(block.Config) == 0 {
		return false
	}
	return block.Type != s.Replacement.Type || !s.Replacement.Config.Includes(block.Config)
}

// probe returns the record of a backend if it has state. One that cannot be initialized may be a mere placeholder.
func probe(ctx context.Context, b *backend.Binding, other tfcli.Backend) []tfcli.Backend {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	r := *b.Runner
	r.Dir = filepath.Join(b.Target.Scratch, "probe")
	r.DataDir = filepath.Join(r.Dir, stage.DataFolder)
	name, text, err := tfcli.FormatOverride(other, b.Target.Tool)
	if err != nil {
		return nil
	}
	if fsutil.Save(filepath.Join(r.Dir, name), text) != nil || fsutil.Save(filepath.Join(r.DataDir, tfcli.SelectionFile), backend.Workspace(b.Target)) != nil {
		return nil
	}
	// This fails for the providers of the state, when the backend is ready.
	out, _ := r.Command(ctx, tfcli.Command("init").With(tfcli.Option("plugin-dir", b.Target.Store.EmptyMirror()))).CombinedOutput()
	record := tfcli.ReadInitializedBackend(filepath.Join(r.DataDir, tfcli.RecordFile))
	if !record.Found {
		return nil
	}
	if state, _ := r.PullState(ctx); state.IsEmpty() && !tfcli.Log(out).FoundEncryptedState() {
		return nil
	}
	return []tfcli.Backend{record.Backend}
}

func acceptedFile(t *target.Root) string { return t.Store.Binding("accepted", backend.Workspace(t)) }

// Accept notes that the backend is the right one for the workspace: it has the state, or the user has said so.
func Accept(b *backend.Binding) error {
	if err := fsutil.Save(acceptedFile(b.Target), b.Identity(b.Current())); err != nil {
		return err
	}
	return backend.NoteBypassed(b.Target, nil)
}

// block stops the run if there are other states, and has the next `init -migrate-state` take them as its source.
func block(b *backend.Binding, others []tfcli.Backend) error {
	if len(others) == 0 {
		return nil
	}
	t := b.Target
	if err := backend.NoteBypassed(t, others); err != nil {
		return err
	}
	if len(others) == 1 {
		if err := migration.CheckOwner(t, migration.NewSource(b, migration.Guessed, others[0], backend.Workspace(t))); err != nil {
			return fmt.Errorf("%w: the backend of %s is empty, and %w", backend.ErrBypassedState, t.Label, err)
		}
	}
	return backend.Bypassed(t, others)
}

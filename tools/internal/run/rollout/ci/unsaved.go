package ci

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/run/rollout/ci/record"
	"rules_tf_mirror/tools/internal/run/rollout/ci/sealed"
	"rules_tf_mirror/tools/internal/run/root/unsaved"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

const recoverCommand = "bazel run @rules_tf_mirror//tf:roots -- ci recover"

// ErrUnsaved says that the repository holds a state that its backend lacks.
var ErrUnsaved = errors.New("a backend has rejected a state")

// checkSaved stops a run while a state is unsaved, since a plan would create its resources again.
func checkSaved(ctx context.Context, remote record.Remote) error {
	refs, err := remote.UnsavedRefs(ctx)
	if err != nil || len(refs) == 0 {
		return err
	}
	return fmt.Errorf("%w, which is kept in %s. Set %s in your checkout, and run:\n%s",
		ErrUnsaved, strings.Join(refs, " and "), KeyVariable, recoverCommand)
}

// keepUnsaved encrypts the states that exist only on this runner. A re-run removes artifacts, so a ref keeps them too.
func (j Job) keepUnsaved(ctx context.Context) error {
	names := unsaved.Find(j.Workspace)
	if len(names) == 0 {
		return nil
	}
	if j.Key == "" {
		return fmt.Errorf("the states in %s exist only on this runner: %w", strings.Join(names, ", "), ErrNoKey)
	}
	var archive bytes.Buffer
	if err := sealed.Write(&archive, j.Key, j.Workspace, names); err != nil {
		return err
	}
	errArtifact := fsutil.Write(j.artifact(record.UnsavedFile), archive.Bytes(), 0o644)
	ref, errRef := j.Service.Writable(j.origin()).KeepUnsaved(ctx, archive.Bytes())
	switch {
	case errRef != nil && errArtifact != nil:
		return fmt.Errorf("the states in %s exist only on this runner: %w", strings.Join(names, ", "), errors.Join(errRef, errArtifact))
	case errRef != nil:
		return fmt.Errorf("%w, and no ref keeps it: %w\nNothing stops the next run from creating its resources again. Before any re-run, "+
			"download the artifact with %s, and run:\n%s %[3]s", ErrUnsaved, errRef, record.UnsavedFile, recoverCommand)
	}
	j.announce(fmt.Sprintf("**A backend has rejected a state.** It is kept in `%s`, and nothing is planned until it is recovered. "+
		"Set `%s` in your checkout, and run:\n\n    %s", ref, KeyVariable, recoverCommand))
	return nil
}

// Recover decrypts unsaved states into the workspace, and prints the commands that save them. It reads the refs, unless a file is given.
func (j Job) Recover(ctx context.Context, file string) error {
	if j.Key == "" {
		return ErrNoKey
	}
	if file != "" {
		archive, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		return j.restore(file, archive)
	}
	refs, err := j.origin().UnsavedRefs(ctx)
	if err != nil {
		return err
	}
	if len(refs) == 0 {
		j.Say("the repository holds no unsaved state")
	}
	for _, ref := range refs {
		archive, err := j.origin().ReadUnsaved(ctx, ref)
		if err != nil {
			return err
		}
		if err := j.restore(ref, archive); err != nil {
			return err
		}
		fmt.Fprintf(j.Stdout, "# Once these states are pushed, delete the encrypted copy, so that CI plans again:\ngit push origin %s\n",
			shellWord(":"+ref))
	}
	return nil
}

func (j Job) restore(source string, archive []byte) error {
	dir, err := sealed.Extract(bytes.NewReader(archive), j.Key)
	if err != nil {
		return fmt.Errorf("cannot decrypt %s with %s: %w", source, KeyVariable, err)
	}
	defer os.RemoveAll(dir)
	for _, name := range fsutil.ListFiles(dir) {
		from, to := filepath.Join(dir, name), filepath.Join(j.Workspace, name)
		if fsutil.Exists(to) && fsutil.Load(to) != fsutil.Load(from) {
			return fmt.Errorf("%s has another state than %s. Push or move that file, and run this command again", to, source)
		}
		if err := fsutil.CopyFile(from, to, 0o600); err != nil {
			return err
		}
		label := unsaved.Label(name)
		if label == "" {
			fmt.Fprintln(j.Stdout, "# The name of this file does not tell its root. Replace ROOT:")
			label = "ROOT"
		}
		fmt.Fprintf(j.Stdout, "bazel run %s -- state push %s && rm %[2]s\n", shellWord(label), shellWord(to))
	}
	return nil
}

// shellWord quotes a word of a command that the user is to paste.
func shellWord(word string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/:._@%+-"
	if strings.Trim(word, plain) == "" {
		return word
	}
	return "'" + strings.ReplaceAll(printable.Line(word), "'", `'\''`) + "'"
}

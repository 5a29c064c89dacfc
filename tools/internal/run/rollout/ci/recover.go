package ci

import (
	"bytes"
	"context"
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
		deletion := "git push origin " + shellWord(":"+ref)
		if ref == record.InLogRef {
			j.Say("a state is only in the log of the failed apply job. Save its JSON in a file, and write that to the backend with "+
				"`state push`. Then run: %s", deletion)
			continue
		}
		archive, err := j.origin().ReadUnsaved(ctx, ref)
		if err != nil {
			return err
		}
		if err := j.restore(ref, archive, deletion); err != nil {
			return err
		}
	}
	return nil
}

// restore prints one chain of commands, so that the last ones run only if every state is pushed.
func (j Job) restore(source string, archive []byte, last ...string) error {
	dir, err := sealed.Extract(bytes.NewReader(archive), j.Key)
	if err != nil {
		return fmt.Errorf("cannot decrypt %s with %s: %w", source, KeyVariable, err)
	}
	defer os.RemoveAll(dir)
	var commands []string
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
		commands = append(commands, fmt.Sprintf("bazel run %s -- state push %s && rm %[2]s", shellWord(label), shellWord(to)))
	}
	fmt.Fprintln(j.Stdout, strings.Join(append(commands, last...), " &&\n"))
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

package ci

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/shortcommand"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/sealed"
	"rules_tf_mirror/tools/internal/targets/run/root/unsaved"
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
		names, err := j.restore(file, archive)
		j.printCommands(names, nil)
		return err
	}
	refs, err := j.origin().UnsavedRefs(ctx)
	if err != nil {
		return err
	}
	if len(refs) == 0 {
		j.Say("the repository holds no unsaved state. A job that was killed cannot push one; in that case follow %s", killedJobSteps)
	}
	if i := slices.Index(refs, record.InLogRef); i >= 0 {
		j.Say("a state is only in the log of the failed apply job. Save its JSON in a file, and write that to the backend with "+
			"`state push`. Then run: %s", deletion(record.InLogRef))
		refs = slices.Delete(refs, i, i+1)
	}
	names, restored, err := j.restoreRefs(ctx, refs)
	j.printCommands(names, restored) // also after an error, since the file that is in the way may be one of these
	return err
}

// restoreRefs returns the files and the refs that it has restored before any error.
func (j Job) restoreRefs(ctx context.Context, refs []string) (names, restored []string, err error) {
	for _, ref := range refs {
		archive, err := j.origin().ReadUnsaved(ctx, ref)
		if err != nil {
			return names, restored, err
		}
		files, err := j.restore(ref, archive)
		if err != nil {
			return names, restored, err
		}
		names = append(names, files...)
		restored = append(restored, ref)
	}
	return names, restored, nil
}

// restore writes the states of an archive into the workspace, and returns their names.
func (j Job) restore(source string, archive []byte) ([]string, error) {
	dir, err := sealed.Extract(bytes.NewReader(archive), j.Key)
	if err != nil {
		return nil, fmt.Errorf("cannot decrypt %s with %s: %w", source, KeyVariable, err)
	}
	defer os.RemoveAll(dir)
	names := fsutil.ListFiles(dir)
	for _, name := range names {
		from, to := filepath.Join(dir, name), filepath.Join(j.Workspace, name)
		if fsutil.Exists(to) && fsutil.Load(to) != fsutil.Load(from) {
			return nil, fmt.Errorf("%s has another state than %s. Push or move that file, and run this command again", to, source)
		}
		if err := fsutil.CopyFile(from, to, 0o600); err != nil {
			return nil, err
		}
	}
	return names, nil
}

// refusedPush is needed when the commands are repeated, because `state push` raises the serial.
const refusedPush = "if `state push` finds a newer state in the backend, do not use -force. If you have already pushed that file, remove " +
	"it and go on with the next line. Otherwise another run has written the state: first import the resources that only the file has"

// printCommands prints one chain, so that the refs are deleted only if every state is pushed. Several refs may have the same file.
func (j Job) printCommands(names, refs []string) {
	var commands []string
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		commands = append(commands, j.pushCommand(name)+" && rm "+shellWord(filepath.Join(j.Workspace, name)))
	}
	if len(refs) > 0 {
		commands = append(commands, deletion(refs...))
	}
	if len(commands) > 0 {
		j.Say(refusedPush)
		fmt.Fprintln(j.Stdout, strings.Join(commands, " &&\n"))
	}
}

// pushCommand returns the command that writes a recovered file to its backend. The refs are shared, so it may be another pipeline's.
func (j Job) pushCommand(name string) string {
	push := "state push " + shellWord(filepath.Join(j.Workspace, name))
	if label := unsaved.Label(name); label != "" {
		return "bazel run " + shellWord(label) + " -- " + push
	}
	owner, isNamed := unsaved.DirectoryOf(name)
	switch {
	case !isNamed && j.Kind == Targets:
		fmt.Fprintln(j.Stdout, "# The name of this file does not tell its root. Replace ROOT:")
		return "bazel run ROOT -- " + push
	case !isNamed:
		fmt.Fprintln(j.Stdout, "# The name of this file does not tell its root. Replace DIRECTORY and PROGRAM, and set any TF_WORKSPACE:")
		return "(cd DIRECTORY && PROGRAM init && PROGRAM " + push + ")"
	}
	j.Say("for %s, first set the credentials and any TF_CLI_ARGS_init of its job", owner.Dir)
	program := shellWord(filepath.Join(j.Workspace, shortcommand.Dir, owner.Program))
	var steps []string
	if stack, _, isGenerated := strings.Cut("/"+owner.Dir, "/.terragrunt-stack/"); isGenerated {
		steps = append(steps, "cd "+shellWord(filepath.Join(j.Workspace, stack)), program+" stack generate")
	}
	if owner.Workspace != tfcli.DefaultWorkspace {
		steps = append(steps, "export TF_WORKSPACE="+shellWord(owner.Workspace))
	}
	steps = append(steps, "cd "+shellWord(filepath.Join(j.Workspace, owner.Dir)), program+" init", program+" "+push)
	return "(" + strings.Join(steps, " && ") + ")"
}

func deletion(refs ...string) string {
	command := "git push origin"
	for _, ref := range refs {
		command += " " + shellWord(":"+ref)
	}
	return command
}

// shellWord quotes a word of a command that the user is to paste.
func shellWord(word string) string { return shell.Word(printable.Line(word)) }

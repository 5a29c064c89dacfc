package ci

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/detached"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/sealed"
	"rules_tf_mirror/tools/internal/targets/run/root/unsaved"
)

// ErrUnsaved says that the repository holds a state that its backend lacks.
var ErrUnsaved = errors.New("a backend has rejected a state")

// checkSaved stops a run while a state is unsaved, since a plan would create its resources again.
func (j Job) checkSaved(ctx context.Context, remote record.Remote) error {
	refs, err := remote.UnsavedRefs(ctx)
	if err != nil || len(refs) == 0 {
		return err
	}
	return fmt.Errorf("%w, which is kept in %s. Set %s in your checkout, and run:\n%s",
		ErrUnsaved, strings.Join(refs, " and "), KeyVariable, j.Kind.command("recover"))
}

// ErrUnfinished says that an apply has not confirmed that its states are safe.
var ErrUnfinished = errors.New("the last apply has not confirmed that its states are saved")

const killedJobSteps = "docs/integrations/recovering.md#if-the-job-was-killed"

// checkFinished stops a run after a job that was killed, or could not push an unsaved state.
func checkFinished(ctx context.Context, store record.Store) error {
	if isApplying, err := store.IsApplying(ctx); err != nil || !isApplying {
		return err
	}
	return fmt.Errorf("%w, so a new plan could create its resources again. If that job is still running, wait for it. Otherwise check "+
		"its states as %s says, and then run:\n%s", ErrUnfinished, killedJobSteps, deletion(store.ApplyingRef()))
}

// confirmSaved ends an apply whose roots have all stopped, unless a state is still only on this runner.
func (j Job) confirmSaved(ctx context.Context, store record.Store, started record.Version) error {
	if j.keepUnsaved(ctx) != nil { // the step tries again, and reports the cause
		return fmt.Errorf("%w, because a state could not be pushed", ErrUnfinished)
	}
	if err := store.EndApply(ctx, started); err != nil {
		return fmt.Errorf("%w: %w\nNo state is lost, but nothing is planned until you run:\n%s",
			ErrUnfinished, err, deletion(store.ApplyingRef()))
	}
	return nil
}

// checkNoneLeft fails a job whose roots have succeeded in a checkout with an unsaved state, since the ref of that state stops later plans.
func (j Job) checkNoneLeft() error {
	names := unsaved.Find(j.Workspace)
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("%w: the checkout has %s. Set %s in your checkout, and run:\n%s",
		ErrUnsaved, strings.Join(names, " and "), KeyVariable, j.Kind.command("recover"))
}

// keepAtOnce pushes a state while other roots are still running, since the job may not live to see their end. It reports whether
// neither a file nor a ref tells of the state.
func (j Job) keepAtOnce(ctx context.Context, dir detached.Dir, started record.Version, state rollout.Unsaved) (isUntraced bool) {
	dir.Release() // the disk may be full, and Git needs room for a commit
	if state.File != "" {
		if content := j.load(state.File); content != "" && j.pushState(ctx, state.File, content) == nil {
			_ = dir.Note(noteOf(state.File, content)) // at worst, keepUnsaved pushes it again
		}
		return false // after a failure, keepUnsaved tries again and reports the cause
	}
	if state.Printed != nil && j.pushState(ctx, cmp.Or(state.Name, unsaved.Name(state.Label)), string(state.Printed)) == nil {
		return false
	}
	j.announce("**A state is only in this job's log.** Save its JSON in a file, and write that to the backend with `state push`.")
	return j.Service.Writable(j.origin()).MarkInLog(ctx, started) != nil
}

func (j Job) load(name string) string { return fsutil.Load(filepath.Join(j.Workspace, name)) }

func noteOf(name, content string) string { return filepath.ToSlash(name) + "\x00" + content }

func (j Job) pushState(ctx context.Context, name, content string) error {
	var archive bytes.Buffer
	if err := sealed.WriteFrom(&archive, j.Key, []string{name}, func(string) ([]byte, error) { return []byte(content), nil }); err != nil {
		return err
	}
	return j.pushArchive(ctx, archive.Bytes())
}

func (j Job) pushArchive(ctx context.Context, archive []byte) error {
	ref, err := j.Service.Writable(j.origin()).KeepUnsaved(ctx, archive)
	if err == nil {
		j.announce(fmt.Sprintf("**A backend has rejected a state.** It is kept in `%s`, and nothing is planned until it is recovered. "+
			"Set `%s` in your checkout, and run:\n\n    %s", ref, KeyVariable, j.Kind.command("recover")))
	}
	return err
}

// keepUnsaved encrypts the states that exist only on this runner. A re-run removes artifacts, so a ref keeps them too.
func (j Job) keepUnsaved(ctx context.Context) error {
	dir, err := j.sharedDir(ctx)
	if err != nil {
		return err
	}
	dir.Release()
	names := slices.DeleteFunc(unsaved.Find(j.Workspace), func(name string) bool { return dir.HasNote(noteOf(name, j.load(name))) })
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
	if j.areKept(ctx, names) { // an earlier job has left them in this checkout
		return nil
	}
	errRef := j.pushArchive(ctx, archive.Bytes())
	switch {
	case errRef != nil && errArtifact != nil:
		return fmt.Errorf("the states in %s exist only on this runner: %w", strings.Join(names, ", "), errors.Join(errRef, errArtifact))
	case errRef != nil:
		return fmt.Errorf("%w, and no ref keeps it: %w\nDo not re-run this job, since that deletes its artifacts. "+
			"Download the artifact with %s, and run:\n%s %[3]s", ErrUnsaved, errRef, record.UnsavedFile, j.Kind.command("recover"))
	}
	return nil
}

// areKept reports whether the refs already have these files as they are. A ref that cannot be read has none.
func (j Job) areKept(ctx context.Context, names []string) bool {
	missing := slices.Clone(names)
	refs, _ := j.origin().UnsavedRefs(ctx)
	for _, ref := range refs {
		archive, err := j.origin().ReadUnsaved(ctx, ref)
		if err != nil {
			continue
		}
		dir, err := sealed.Extract(bytes.NewReader(archive), j.Key)
		if err != nil {
			continue
		}
		defer os.RemoveAll(dir)
		missing = slices.DeleteFunc(missing, func(name string) bool {
			kept := fsutil.Load(filepath.Join(dir, name))
			return kept != "" && kept == j.load(name)
		})
	}
	return len(missing) == 0
}

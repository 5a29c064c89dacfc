package ci

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"time"

	"rules_tf_mirror/tools/internal/targets/run/rollout"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/detached"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
	"rules_tf_mirror/tools/internal/targets/run/rollout/schedule"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

const planAgain = "Run the whole pipeline again for the latest commit, and review the new plans"

// stopTimeout leaves one of the five minutes that GitHub gives a cancelled job for keeping unsaved states.
const stopTimeout = 4 * time.Minute

// ErrFailed says that the detached process has failed. It has printed the cause.
var ErrFailed = errors.New("the apply has not completed")

// sharedDir is in Git's directory, which every step of a job finds and no artifact includes.
func (j Job) sharedDir(ctx context.Context) (detached.Dir, error) {
	dir, err := j.git().Line(ctx, "rev-parse", "--absolute-git-dir")
	return detached.Dir(filepath.Join(dir, "tf-apply-"+j.Name)), err
}

// Apply starts a command that calls ApplyDetached, and shows its output. When ctx ends, it interrupts the apply and leaves the rest to
// Stop.
func (j Job) Apply(ctx context.Context, cmd *exec.Cmd) error {
	if j.Key == "" {
		return j.show(ErrNoKey)
	}
	dir, err := j.sharedDir(ctx)
	if err != nil {
		return err
	}
	code, err := dir.Run(ctx, cmd, j.Stdout)
	switch {
	case err != nil && ctx.Err() != nil:
		j.Say("interrupted; terraform is saving its states in the background. To wait for that, run: %s", j.Kind.command("stop"))
		return rollout.ErrInterrupted
	case err != nil:
		return err
	case code == 0:
		return dir.Remove()
	}
	if err := j.keepUnsaved(context.WithoutCancel(ctx)); err != nil {
		return j.show(err) // the directory stays, so that Stop tries again
	}
	return errors.Join(ErrFailed, dir.Remove())
}

// Stop interrupts an apply that a cancelled step has left, waits for it, and keeps its unsaved states. Without one it does nothing.
func (j Job) Stop(ctx context.Context) error {
	dir, err := j.sharedDir(ctx)
	if err != nil || !dir.Exists() {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	running := dir.Stop(limited, j.Stdout)
	if running != nil {
		running = fmt.Errorf("%w. If the runner ends it, a state may stay locked and lack the resources that the log shows", running)
	}
	// One root that hangs must not cost the states of the others.
	if err := errors.Join(running, j.keepUnsaved(context.WithoutCancel(ctx))); err != nil {
		return j.show(err)
	}
	return dir.Remove()
}

// ApplyDetached applies the encrypted plans if they are approved and current, and records that.
func (j Job) ApplyDetached(ctx context.Context) error {
	dir, err := j.sharedDir(ctx)
	if err != nil {
		return err
	}
	ctx, leave, err := dir.Enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	if err := dir.Reserve(); err != nil {
		return j.show(fmt.Errorf("nothing was applied, because there is no room for an unsaved state: %w", err))
	}
	return j.show(j.apply(ctx))
}

func (j Job) apply(ctx context.Context) error {
	p, err := j.unseal()
	if err != nil {
		return err
	}
	defer os.RemoveAll(p.dir)
	if err := j.checkPipeline(p.ticket); err != nil {
		return fmt.Errorf("nothing was applied: %w", err)
	}
	store := record.Store{Remote: j.Service.Writable(j.origin()), Name: p.Name}
	if p.Roots == 0 {
		if err := store.Check(ctx, p.Version); err != nil { // that apply may have changed what this commit describes
			return fmt.Errorf("%w. %s", err, planAgain)
		}
		j.announce("No plan has changes, so there is nothing to apply.")
		return nil
	}
	dir, err := j.sharedDir(ctx)
	if err != nil {
		return err
	}
	started, err := j.start(ctx, store, &p)
	if err != nil {
		return fmt.Errorf("nothing was applied: %w", err)
	}
	var hasUnsaved, hasUntraced atomic.Bool
	keep := func(state rollout.Unsaved) {
		hasUnsaved.Store(true)
		if j.keepAtOnce(context.WithoutCancel(ctx), dir, started, state) {
			hasUntraced.Store(true)
		}
	}
	var left summary.Remainder
	err = j.runInTime(ctx, Request{
		Verb: "apply", Patterns: p.Patterns, Ignore: p.Ignore, From: p.dir, Lease: dir.Lease(),
		OnUnsaved: keep, OnApplied: func(remainder summary.Remainder) { left = remainder },
		Located: p.Started.Located(),
	})
	result := p.Completed.Leaving(p.Started, left)
	errConfirm := fmt.Errorf("%w, because a state is only in this job's log", ErrUnfinished)
	if !hasUntraced.Load() {
		errConfirm = j.confirmSaved(context.WithoutCancel(ctx), store, started)
	}
	if err != nil {
		if errConfirm != nil {
			j.Say("warning: %v", errConfirm)
		}
		if len(left.Unfinished) > 0 { // otherwise the cause is unknown, and all selected roots stay pending
			j.recordIncomplete(context.WithoutCancel(ctx), store, started, result)
		}
		first := "Fix any error in the log. "
		if errors.Is(err, schedule.ErrIncomplete) {
			first = "Nothing has failed, but some roots need another round. "
		}
		if hasUnsaved.Load() {
			first = "First recover the unsaved state with `" + j.Kind.command("recover") + "`. " + first
		}
		j.announce("The apply is incomplete. " + first + planAgain + ".")
		return err
	}
	errRecord := j.recordComplete(context.WithoutCancel(ctx), store, started, result)
	return errors.Join(errRecord, j.checkNoneLeft(), errConfirm) // a job that stops later plans must not succeed
}

func (j Job) recordComplete(ctx context.Context, store record.Store, started record.Version, completed record.LastApply) error {
	if _, err := store.Swap(ctx, started, completed, "Applied "+completed.Commit); err != nil {
		return fmt.Errorf("all plans are applied, but that is not recorded, so the next run plans their roots again: %w", err)
	}
	j.announce(fmt.Sprintf("The plans of commit %s are applied.", completed.Commit))
	return nil
}

// recordIncomplete only warns of a failure, because the record of the start lists more roots as pending, and so is still true.
func (j Job) recordIncomplete(ctx context.Context, store record.Store, started record.Version, result record.LastApply) {
	if _, err := store.Swap(ctx, started, result, "Partly applied "+result.Commit); err != nil {
		j.Say("warning: the next run also plans the roots that were applied, because that is not recorded: %v", err)
	}
}

// runInTime interrupts the roots while they can still save their states.
func (j Job) runInTime(ctx context.Context, r Request) error {
	if deadline := j.Service.Deadline(); !deadline.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline)
		defer cancel()
	}
	err := j.Roots(ctx, r)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		j.announce("The apply was interrupted, because the job was about to time out. Give it a longer `timeout`.")
	}
	return err
}

// start checks that the plans may be applied, and records an incomplete apply, since the runner may vanish at any time from now on.
func (j Job) start(ctx context.Context, store record.Store, p *plans) (v record.Version, err error) {
	approval, err := j.Service.Approval(ctx, p.id)
	if err != nil {
		return v, err
	}
	p.Started.Approval = approval
	p.Completed.Approval = approval
	if err := j.checkCommit(ctx, store.Remote, p.ticket); err != nil {
		return v, err
	}
	if err := j.checkSaved(ctx, store.Remote); err != nil {
		return v, err
	}
	v, err = store.Swap(ctx, p.Version, p.Started, "Start to apply "+p.Started.Commit)
	if errors.Is(err, record.ErrOvertaken) {
		return v, fmt.Errorf("%w. %s", err, planAgain)
	}
	if err != nil {
		return v, fmt.Errorf("%w. Then run this job again", err)
	}
	j.Say("approved by %s", approval)
	if err := store.BeginApply(context.WithoutCancel(ctx), v); err != nil {
		return v, fmt.Errorf("cannot write %s: %w\n%s", store.ApplyingRef(), err, planAgain)
	}
	return v, nil
}

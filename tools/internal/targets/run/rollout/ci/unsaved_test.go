//go:build unix

package ci

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gofrs/flock"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/forge"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
)

const (
	stateFile = "stacks/my db/errored.prod@2.tfstate"
	state     = `{"password": "secret"}`
)

// TestMain is also the detached process. Its backend rejects a state, either at once or after an interrupt.
func TestMain(m *testing.M) {
	mode := os.Getenv("DETACHED_APPLY")
	if mode == "" {
		os.Exit(isolate.Run(m))
	}
	if mode == "root" {
		os.Exit(outliveParent(os.Args[1]))
	}
	j := Job{
		Workspace: ".", Artifacts: ".", Name: record.DefaultName, Environment: "production", Key: testKey,
		Stdout: os.Stdout, Say: func(string, ...any) {}, backoff: time.Millisecond,
		Service: forge.Detect(nil, forge.Options{Approved: idOf([]byte(fsutil.Load(plansFile)))}),
		Roots: func(ctx context.Context, r Request) error {
			if mode == "killed" {
				return startRoot(r.Lease)
			}
			if mode == "vanished" {
				os.Exit(1)
			}
			os.Stdout.WriteString("before the interrupt\n")
			if mode == "hang" && fsutil.Save("started", "1") == nil {
				<-ctx.Done()
				time.Sleep(200 * time.Millisecond) // so that a Stop that does not wait finds no state
			}
			os.Stdout.WriteString("after the interrupt\n")
			return errors.Join(errApply, fsutil.Save(stateFile, state))
		},
	}
	if j.ApplyDetached(context.Background()) != nil {
		os.Exit(1)
	}
}

func startRoot(lease string) error {
	cmd := detachedCommand(Job{}, "root")
	cmd.Args = append(cmd.Args, lease)
	return cmd.Run()
}

// outliveParent kills the detached process, as the kernel does when memory runs out, and then leaves an unsaved state.
func outliveParent(lease string) (code int) {
	lock := flock.New(lease)
	defer lock.Close()
	parent, err := os.FindProcess(os.Getppid())
	if err != nil || lock.RLock() != nil || parent.Kill() != nil {
		return 1
	}
	time.Sleep(300 * time.Millisecond) // so that an Apply that does not wait finds no state
	if fsutil.Save(stateFile, state) != nil {
		return 1
	}
	return 0
}

func detachedCommand(j Job, mode string) *exec.Cmd {
	self, _ := os.Executable()
	cmd := exec.Command(self)
	cmd.Dir = j.Workspace
	cmd.Env = append(os.Environ(), "DETACHED_APPLY="+mode)
	return cmd
}

// recovers checks that a new checkout gets the state, and returns the commands.
func (p *pipeline) recovers(file string) string {
	p.Helper()
	j := p.job()
	p.log.Reset()
	p.must(j.Recover(p.Context(), file))
	p.equal(fsutil.Load(filepath.Join(j.Workspace, stateFile)), state)
	return strings.ReplaceAll(p.log.String(), j.Workspace, "")
}

func TestCancelledApply(t *testing.T) {
	p := newPipeline(t)
	j := p.approved(p.plan())
	p.must(j.Stop(t.Context())) // a job that was cancelled before its apply
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		defer cancel()
		for ctx.Err() == nil && !fsutil.Exists(filepath.Join(j.Workspace, "started")) {
			time.Sleep(10 * time.Millisecond)
		}
	}()
	p.fails(j.Apply(ctx, detachedCommand(j, "hang")), rollout.ErrInterrupted)
	p.must(j.Stop(t.Context()))
	p.equal(strings.Count(p.log.String(), "before the interrupt"), 1)
	p.equal(strings.Count(p.log.String(), "after the interrupt"), 1)

	_, err := p.tryPlan(p.job(), Selection{})
	p.fails(err, ErrUnsaved)
	commands := p.recovers("")
	p.equal(strings.Contains(commands, "bazel run '//stacks/my db:prod' -- state push '/"+stateFile+"'"), true)
	p.sh("cd dev; bazel() { false; }; " + commands + "true")
	_, err = p.tryPlan(p.job(), Selection{})
	p.fails(err, ErrUnsaved)
	p.sh("cd dev; " + commands[strings.Index(commands, "git push"):])
	p.equal(p.plan().Recorded.Pending, []string{"//db:tf"})
}

func TestKilledApplyWaitsForItsRoots(t *testing.T) {
	p := newPipeline(t)
	j := p.approved(p.plan())
	p.fails(j.Apply(t.Context(), detachedCommand(j, "killed")), ErrFailed)
	_, err := p.tryPlan(p.job(), Selection{})
	p.fails(err, ErrUnsaved)
	p.recovers("")
}

// A runner that is lost, or a container that is stopped, leaves neither a state nor a report.
func TestVanishedApplyStopsItsPipeline(t *testing.T) {
	p := newPipeline(t)
	plans := p.plan()
	for range 2 { // a re-run is refused, and must not clear the stop
		j := p.approved(plans)
		p.fails(j.Apply(t.Context(), detachedCommand(j, "vanished")), ErrFailed)
		_, err := p.tryPlan(p.job(), Selection{})
		p.fails(err, ErrUnfinished)
	}
	other := p.job()
	other.Name = "other"
	_, err := p.tryPlan(other, Selection{})
	p.must(err)

	_, err = p.tryPlan(p.job(), Selection{})
	p.sh("cd dev; " + err.Error()[strings.Index(err.Error(), "git push"):])
	p.apply(p.plan(), errApply) // a failure that leaves every state saved stops nothing
	p.apply(p.plan(), nil)
	p.equal(p.sh("git -C origin for-each-ref refs/applying"), "")
}

func TestUnsavedStatesAreNeverReplaced(t *testing.T) {
	p := newPipeline(t)
	j := p.approved(p.plan())
	p.fails(j.Apply(t.Context(), detachedCommand(j, "fail")), ErrFailed)
	p.must(j.Stop(t.Context()))
	p.equal(p.sh("git -C origin for-each-ref --format='%(refname)' refs/unsaved"), "refs/unsaved/states")
	p.equal(strings.Contains(p.sh("git -C origin cat-file --batch-all-objects --batch"), "secret"), false)

	p.fails(j.Apply(t.Context(), detachedCommand(j, "fail")), ErrFailed) // refused, in a checkout that still has the file
	p.equal(p.sh("git -C origin for-each-ref --format='%(refname)' refs/unsaved"), "refs/unsaved/states")

	other := p.job()
	p.must(fsutil.Save(filepath.Join(other.Workspace, stateFile), state))
	p.must(fsutil.Save(filepath.Join(other.Workspace, "errored.top.tfstate"), "{}"))
	p.must(other.keepUnsaved(t.Context()))
	commands := p.recovers("")
	p.equal(strings.Count(commands, "git push origin"), 1)
	p.equal(strings.Count(commands, " :refs/unsaved/"), 2)
	p.equal(strings.Count(commands, "-- state push"), 2)
	p.equal(strings.Contains(commands, "bazel run //:top -- state push"), true)

	local := p.job()
	p.must(fsutil.Save(filepath.Join(local.Workspace, stateFile), "another state"))
	p.equal(local.Recover(t.Context(), "") != nil, true)
	p.equal(fsutil.Load(filepath.Join(local.Workspace, stateFile)), "another state")
}

// The plans lack the resources that only the unsaved state has, and would create them again.
func TestUnsavedStateBetweenPlanAndApply(t *testing.T) {
	p := newPipeline(t)
	plans := p.plan()
	other := p.job()
	p.must(fsutil.Save(filepath.Join(other.Workspace, stateFile), state))
	p.must(other.keepUnsaved(t.Context()))

	before := p.sh("git -C origin for-each-ref")
	p.fails(p.approved(plans).apply(t.Context()), ErrUnsaved)
	p.equal(p.sh("git -C origin for-each-ref"), before)

	p.sh("git -C origin update-ref -d refs/unsaved/states")
	p.apply(plans, nil)
}

func TestUnsavedStateWithoutRef(t *testing.T) {
	p := newPipeline(t)
	p.sh(`printf '#!/bin/sh\ncase $1 in refs/unsaved/*) exit 1; esac\n' >origin/hooks/update; chmod +x origin/hooks/update`)
	j := p.approved(p.plan())
	p.fails(j.Apply(t.Context(), detachedCommand(j, "fail")), ErrUnsaved)
	p.recovers(j.artifact(record.UnsavedFile))
	_, err := p.tryPlan(p.job(), Selection{})
	p.fails(err, ErrUnfinished)

	p.sh("rm origin/hooks/update")
	p.must(j.Stop(t.Context()))
	p.equal(strings.Contains(p.log.String(), "before the interrupt"), false)
	p.recovers("")
}

func TestRecoveryCanBeRepeated(t *testing.T) {
	p := newPipeline(t)
	for _, content := range []string{state, "a later state"} {
		j := p.job()
		p.must(fsutil.Save(filepath.Join(j.Workspace, stateFile), content))
		p.must(j.keepUnsaved(t.Context()))
	}
	local := p.job()
	var commands strings.Builder
	var advice []string
	local.Stdout = &commands
	local.Say = func(format string, _ ...any) { advice = append(advice, format) }
	for _, hasConflict := range []bool{true, false} { // both refs have the same file
		commands.Reset()
		p.equal(local.Recover(t.Context(), "") != nil, hasConflict)
		p.sh("cd dev; bazel() { true; }; " + commands.String())
	}
	p.equal(slices.Contains(advice, refusedPush), true)
	p.equal(p.sh("git -C origin for-each-ref refs/unsaved"), "")
}

// The job may end while other roots are running.
func TestStateIsKeptWhenItsRootFails(t *testing.T) {
	const label, file = "//stacks/my db:prod", "stacks/my db/errored.prod.tfstate"
	for name, c := range map[string]struct {
		state          rollout.Unsaved
		ref, recovered string
	}{
		"file":    {rollout.Unsaved{Label: label, File: file}, "refs/unsaved/states", state},
		"printed": {rollout.Unsaved{Label: label, Printed: []byte(state)}, "refs/unsaved/states", state},
		"garbled": {rollout.Unsaved{Label: label}, record.InLogRef, ""},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t)
			j := p.approved(p.plan())
			p.must(os.Mkdir(filepath.Join(j.Workspace, ".git/tf-apply-default"), 0o700))
			refs := func() string { return p.sh("git -C origin for-each-ref --format='%(refname)' refs/unsaved") }
			j.Roots = func(_ context.Context, r Request) error {
				if c.state.File != "" {
					p.must(fsutil.Save(filepath.Join(j.Workspace, file), state))
				}
				r.OnUnsaved(c.state)
				p.equal(refs(), c.ref)
				return errApply
			}
			p.fails(j.apply(t.Context()), errApply)
			p.must(j.keepUnsaved(t.Context()))
			p.equal(refs(), c.ref)

			local := p.job()
			_, err := p.tryPlan(local, Selection{})
			p.fails(err, ErrUnsaved)
			p.must(local.Recover(t.Context(), ""))
			p.equal(local.load(file), c.recovered)
		})
	}
}

func TestApplyEndsBeforeItsJob(t *testing.T) {
	p := newPipeline(t)
	plans := p.plan()
	j := p.approved(plans)
	j.Service = forge.Detect([]string{
		"GITLAB_CI=true", "CI_JOB_MANUAL=true", "PLANS_ID=" + idOf(plans.archive), "CI_COMMIT_BRANCH=main", "CI_JOB_TIMEOUT=3600",
		"CI_JOB_STARTED_AT=" + time.Now().Add(-55*time.Minute).Format(time.RFC3339),
	}, forge.Options{})
	j.Roots = func(ctx context.Context, _ Request) error { return ctx.Err() }
	p.fails(j.apply(t.Context()), context.DeadlineExceeded)
}

//go:build unix

package ci

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/forge"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

const testKey = "the key"

// pipeline is a real repository whose jobs each have a new clone. A function stands for //tf:roots; TestExample has the real one.
type pipeline struct {
	*testing.T
	top      string                    // has the repository origin, and the checkout dev
	states   map[string]string         // the roots that the code has, with their locations
	waiting  string                    // a root that gets no plan
	partial  string                    // a root that is planned with -target
	statuses map[string]summary.Status // of the plans, by label; the default is Planned
	log      *strings.Builder
}

func newPipeline(t *testing.T) *pipeline {
	testtools.Long(t) // each job starts Git many times
	t.Parallel()
	p := &pipeline{T: t, top: t.TempDir(), states: map[string]string{"//db:tf": "db"}, log: &strings.Builder{}}
	p.sh(`git init -q --bare -b main origin; git init -q -b main dev; cd dev; git remote add origin ../origin
		git config user.name test; git config user.email test@example.test; echo 1 >file; git add file`)
	p.commit()
	return p
}

func (p *pipeline) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *pipeline) equal(got, want any) {
	p.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		p.Fatalf("-want +got:\n%s", diff)
	}
}

func (p *pipeline) fails(err, want error) {
	p.Helper()
	if !errors.Is(err, want) {
		p.Fatalf("got %v, want %v", err, want)
	}
}

func (p *pipeline) sh(script string) string {
	p.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = p.top
	out, err := cmd.CombinedOutput()
	if err != nil {
		p.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (p *pipeline) commit() string {
	return p.sh("cd dev; echo x >>file; git commit -qam change; git push -qf origin main; git rev-parse HEAD")
}

// tag writes the record of earlier workflows.
func (p *pipeline) tag(message string) {
	p.sh(fmt.Sprintf(`cd dev; git push -qf origin "$(printf '%s' | git commit-tree "$(git mktree </dev/null)"):refs/tags/applied"`, message))
}

func (p *pipeline) job() Job {
	dir := p.TempDir()
	p.sh("git clone -q --no-local origin " + dir)
	return Job{
		Workspace: dir, Artifacts: dir, Name: record.DefaultName, Environment: "production", Key: testKey,
		Service: forge.Detect(nil, forge.Options{}), Stdout: p.log, Say: p.Logf, backoff: time.Millisecond,
	}
}

func address(location string) stateaddr.Address {
	return stateaddr.Address{Backend: "http", Location: location, Workspace: "default"}
}

// planned is the result of a plan job.
type planned struct {
	Request
	archive []byte
}

// locations returns the roots that the job has passed as "before".
func (r planned) locations() map[string]string {
	found := map[string]string{}
	for label, address := range r.Recorded.Roots.Addresses {
		found[label] = address.Location
	}
	return found
}

func (p *pipeline) tryPlan(j Job, s Selection) (result planned, err error) {
	s.Out = filepath.Join(j.Workspace, "plans")
	j.Roots = func(_ context.Context, r Request) error {
		result.Request = r
		now := deployment.Snapshot{Addresses: map[string]stateaddr.Address{}}
		var results []summary.Result
		for _, label := range slices.Sorted(maps.Keys(p.states)) {
			now.Addresses[label] = address(p.states[label])
			results = append(results, summary.Result{Label: label, Status: summary.Planned, State: now.Addresses[label]})
			results[len(results)-1].Partial = label == p.partial
			if label == p.waiting {
				results[len(results)-1].Status = summary.Waiting
			} else if status := p.statuses[label]; status != "" {
				results[len(results)-1].Status = status
			}
		}
		r.Recorded.Observe(r.Recorded.Roots, now)
		p.must(fsutil.SaveJSON(filepath.Join(r.Out, summary.JSONFile), summary.New(results, nil)))
		if summary.New(results, nil).Has(summary.Failed) {
			return errPlans
		}
		return nil
	}
	err = j.Plan(p.Context(), s)
	result.archive = []byte(fsutil.Load(j.artifact(plansFile)))
	return result, err
}

func (p *pipeline) plan() planned {
	p.Helper()
	result, err := p.tryPlan(p.job(), Selection{})
	p.must(err)
	return result
}

// approved returns a job that has downloaded plans, and has their approval.
func (p *pipeline) approved(plans planned) Job {
	j := p.job()
	p.must(os.WriteFile(j.artifact(plansFile), plans.archive, 0o600))
	j.Service = forge.Detect(nil, forge.Options{Approved: idOf(plans.archive)})
	j.Roots = func(context.Context, Request) error {
		p.Error("the plans are applied")
		return nil
	}
	return j
}

var errPlans = rollout.FailedError{Err: errors.New("some plans failed")}

var errApply = errors.New("some roots failed")

// apply runs an apply job in which //tf:roots has a result. If no unfinished root explains an error, the run has broken off.
func (p *pipeline) apply(plans planned, result error, unfinished ...string) {
	p.Helper()
	j := p.approved(plans)
	j.Roots = func(_ context.Context, r Request) error {
		p.equal(fsutil.Exists(filepath.Join(r.From, summary.JSONFile)), true)
		r.OnApplied(summary.Remainder{Unfinished: unfinished})
		return result
	}
	p.fails(j.apply(p.Context()), result)
}

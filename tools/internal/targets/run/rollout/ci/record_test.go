//go:build unix

package ci

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/forge"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/sealed"
)

func TestCompleteApplyIsTheNextBase(t *testing.T) {
	p := newPipeline(t)
	for want := ""; p.sh("git -C dev rev-list --count main") != "4"; p.commit() {
		plans := p.plan()
		p.equal(plans.Changed, want)
		p.apply(plans, nil)
		want = p.sh("git -C dev pull -q --tags origin main; git -C dev rev-parse HEAD")
	}
	p.equal(p.sh("git -C dev for-each-ref --format='%(refname)'"), "refs/heads/main\nrefs/remotes/origin/main")

	tagged, err := p.tryPlan(p.job(), Selection{Tags: []string{"prod"}})
	p.must(err)
	p.equal(tagged.Changed, "")
	p.apply(tagged, nil)
	p.equal(p.plan().Changed, "") // the other roots are behind

	p.apply(p.plan(), nil)
	p.sh("git -C dev reset -q --hard HEAD^; git -C dev push -qf origin main")
	rollback := p.plan()
	p.equal(rollback.Changed, "")
	p.equal(rollback.locations(), map[string]string{"//db:tf": "db"})
}

func TestTargetedRootStaysPending(t *testing.T) {
	p := newPipeline(t)
	p.partial = "//db:tf"
	p.apply(p.plan(), nil)
	p.equal(p.plan().Recorded.Pending, []string{"//db:tf"})
	p.equal(p.sh("git -C origin log --format=%s refs/applied/default | cut -d' ' -f1"), "Applied\nStart")
}

func TestIncompleteApplyForgetsNothing(t *testing.T) {
	p := newPipeline(t)
	p.states = map[string]string{"//gone:tf": "gone", "//migrated:tf": "old", "//waiting:tf": "left behind"}
	p.apply(p.plan(), nil)

	p.states = map[string]string{"//new:tf": "new", "//migrated:tf": "migrated", "//waiting:tf": "unchecked"}
	p.waiting = "//waiting:tf"
	p.commit()
	p.apply(p.plan(), errApply)

	delete(p.states, "//new:tf")
	for _, result := range []error{errApply, nil} {
		rerun := p.plan()
		p.equal(slices.Contains(rerun.Recorded.Pending, "//waiting:tf"), true)
		p.equal(rerun.locations(),
			map[string]string{"//gone:tf": "gone", "//new:tf": "new", "//migrated:tf": "migrated", "//waiting:tf": "left behind"})
		p.equal(rerun.Recorded.Located["//waiting:tf"], address("left behind"))
		p.apply(rerun, result)
	}
	p.equal(p.plan().locations(), p.states)
}

func TestRefusedPlans(t *testing.T) {
	p := newPipeline(t)
	first, second := p.plan(), p.plan()
	refuse := func(j Job, want error) {
		t.Helper()
		before := p.sh("git -C origin for-each-ref")
		p.fails(j.apply(t.Context()), want)
		p.equal(p.sh("git -C origin for-each-ref"), before)
	}
	j := p.approved(first)
	j.Service = forge.Detect(nil, forge.Options{Approved: idOf(second.archive)})
	refuse(j, forge.ErrNotApproved)
	j = p.approved(first)
	j.Key = "another key"
	refuse(j, sealed.ErrUnreadable)
	j = p.approved(first)
	j.Environment = "dev"
	refuse(j, ErrOtherPipeline)

	p.apply(second, errApply)
	refuse(p.approved(first), record.ErrOvertaken)
	refuse(p.approved(second), record.ErrOvertaken) // a re-run of the apply job alone

	third := p.plan()
	p.commit()
	refuse(p.approved(third), ErrOtherCommit)
}

func TestBranchMovesBeforeApproval(t *testing.T) {
	for name, c := range map[string]struct {
		script string
		want   error
	}{
		"revert":             {"git revert --no-edit HEAD", ErrSuperseded},
		"force push":         {"git reset --hard HEAD^", ErrSuperseded},
		"other code":         {"touch main.tf README.md; git add .; git commit -m code", ErrSuperseded},
		"prose of the plans": {"git rm planned.md; git commit -m prose", ErrSuperseded},
		"other prose":        {"touch README.md; git add .; git commit -m prose", nil},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t)
			p.apply(p.plan(), nil)
			p.sh("cd dev; touch planned.md; git add .")
			p.commit()
			j := p.approved(p.plan())
			p.sh("cd dev; " + c.script + "; git push -f origin main")
			if c.want == nil {
				j.Roots = func(context.Context, Request) error { return nil }
			}
			p.fails(j.apply(t.Context()), c.want)
		})
	}
}

func TestNothingToApplyAfterAnotherApply(t *testing.T) {
	p := newPipeline(t)
	change := p.plan()
	p.states = nil
	revert := p.plan()
	p.must(p.approved(revert).apply(t.Context()))
	p.apply(change, nil)
	p.fails(p.approved(revert).apply(t.Context()), record.ErrOvertaken)
}

func TestRecordThatCannotBeWritten(t *testing.T) {
	p := newPipeline(t)
	p.tag(p.commit())
	plans := p.plan()
	p.sh(`printf '#!/bin/sh\n[ "$1" != refs/tags/applied ]\n' >origin/hooks/update; chmod +x origin/hooks/update`)
	if err := p.approved(plans).apply(t.Context()); err == nil || errors.Is(err, record.ErrOvertaken) {
		t.Errorf("got %v, want the refusal of the push", err)
	}
	p.equal(p.sh("git -C origin for-each-ref refs/applied"), "")
}

// Another job swaps the record between this job's look at it and its push.
func TestRaceForTheRecord(t *testing.T) {
	p := newPipeline(t)
	p.apply(p.plan(), nil)
	j := p.approved(p.plan())
	p.intercept(j, "receive-pack", `git -C "$1" update-ref refs/applied/default refs/applied/default^`)
	p.fails(j.apply(t.Context()), record.ErrOvertaken)
}

// An apply that ends after a later one has started must not record that everything is applied.
func TestOverlappingApplies(t *testing.T) {
	p := newPipeline(t)
	j := p.approved(p.plan())
	j.Roots = func(context.Context, Request) error {
		_, err := p.tryPlan(p.job(), Selection{})
		p.fails(err, ErrUnfinished)
		p.sh("git -C origin update-ref -d refs/applying/default") // someone takes the running job for a killed one
		p.apply(p.plan(), errApply)
		return nil
	}
	p.fails(j.apply(t.Context()), record.ErrOvertaken)
	p.equal(p.plan().Recorded.Pending, []string{"//db:tf"})
}

func TestTagIsTakenOver(t *testing.T) {
	labels := map[string]string{"//db:tf": "", "//gone/it's:tf": ""}
	const body = `\n\n//db:tf\n//gone/it'\''s:tf\n`
	for name, c := range map[string]struct {
		write      func(p *pipeline, commit string)
		isComplete bool
		roots      map[string]string
	}{
		"on the commit": {func(p *pipeline, _ string) { p.sh("git -C dev push -q origin HEAD:refs/tags/applied") }, true, map[string]string{}},
		"annotated": {
			func(p *pipeline, _ string) { p.sh("cd dev; git tag -m text applied; git push -q origin applied") }, true, map[string]string{},
		},
		"in the subject": {func(p *pipeline, commit string) { p.tag(commit) }, true, map[string]string{}},
		"with roots":     {func(p *pipeline, commit string) { p.tag(commit + body) }, true, labels},
		"incomplete":     {func(p *pipeline, _ string) { p.tag("The apply is incomplete" + body) }, false, labels},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t)
			applied := p.commit()
			c.write(p, applied)
			p.commit()
			plans := p.plan()
			p.equal(plans.Changed == applied, c.isComplete)
			p.equal(plans.Changed == "", !c.isComplete)
			p.equal(plans.locations(), c.roots)

			p.apply(plans, errApply)
			p.equal(p.sh("git -C origin tag"), "") // so the earlier workflow would plan every root
			_, isRemembered := p.plan().locations()["//gone/it's:tf"]
			p.equal(isRemembered, len(c.roots) > 0)
		})
	}
}

func TestNamedRecordsAreSeparate(t *testing.T) {
	p := newPipeline(t)
	p.tag(p.commit())
	whole := p.plan()
	j := p.job()
	j.Name = "dev"
	dev, err := p.tryPlan(j, Selection{Patterns: []string{"//dev/..."}})
	p.must(err)
	p.fails(p.approved(dev).apply(t.Context()), ErrOtherPipeline)
	j = p.approved(dev)
	j.Name = "dev"
	j.Roots = func(context.Context, Request) error { return nil }
	p.must(j.apply(t.Context()))
	p.apply(whole, nil)
	p.equal(p.sh("git -C origin for-each-ref --format='%(refname)' refs/applied"), "refs/applied/default\nrefs/applied/dev")
}

func TestShortKeyGetsAWarning(t *testing.T) {
	p := newPipeline(t)
	for length, want := range map[int]int{31: 1, 32: 0} {
		j := p.job()
		j.Key = strings.Repeat("x", length)
		var said strings.Builder
		j.Say = func(format string, args ...any) { fmt.Fprintf(&said, format, args...) }
		_, err := p.tryPlan(j, Selection{})
		p.must(err)
		p.equal(strings.Count(said.String(), "warning: "+KeyVariable), want)
		p.equal(strings.Contains(said.String(), j.Key), false)
	}
}

func TestNoPlanWithoutRecordOrKey(t *testing.T) {
	p := newPipeline(t)
	refuse := func(j Job) {
		t.Helper()
		if result, err := p.tryPlan(j, Selection{}); err == nil || result.Verb != "" {
			t.Errorf("got %v and the request %+v, want only an error", err, result.Request)
		}
	}
	j := p.job()
	j.Key = ""
	refuse(j)
	j = p.job()
	p.sh("git -C " + j.Workspace + " remote set-url origin ../missing")
	refuse(j)
	for _, text := range []string{"{", "{}", `{"schema": 1, "commit": "--all"}`, `{"schema": 2, "commit": "` + strings.Repeat("a", 40) + `"}`} {
		p.sh(fmt.Sprintf(`cd dev; echo '%s' >record.json; git add .; git commit -qm bad; git push -qf origin HEAD:refs/applied/default`, text))
		refuse(p.job())
	}
}

// No commit shows drift or a new secret.
func TestAllPlansUnchangedRoots(t *testing.T) {
	p := newPipeline(t)
	p.apply(p.plan(), nil)
	plans, err := p.tryPlan(p.job(), Selection{All: true})
	p.must(err)
	p.equal(plans.Changed, "")
	p.apply(plans, nil)
	p.equal(p.plan().Changed, p.sh("git -C dev rev-parse HEAD"))
}

package root

import (
	"context"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/plancheck"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

const (
	noDeletion = `! grep -q '"delete"' "$1"`
	override   = "--override-check=policy"
)

// check sets the root's only plan check, a shell script.
func (p *project) check(script string) {
	p.Helper()
	p.must(os.MkdirAll(p.top+"/prod.runfiles", 0o755))
	testtools.WriteScript(p, p.top+"/prod.runfiles/policy", "#!/bin/sh\n"+script+"\n")
	p.PlanChecks = []usercheck.Check{{Name: "policy", Tool: "policy"}}
}

func TestPlanCheckBlocksEveryApply(t *testing.T) {
	withBoth(t, func(p *project) {
		p.check(noDeletion)
		p.want(0, "1 added", "apply", "-auto-approve", "-var=text=two")
		p.unchanged("-var=text=two")
		state := fsutil.Load("live/terraform.tfstate")
		p.stdin = "yes\n"
		p.stops(plancheck.ErrBlocked, "destroy")
		p.stops(plancheck.ErrBlocked, "apply", "-destroy", "-auto-approve")

		p.write("live/main.tf", "")
		p.stops(plancheck.ErrBlocked, "plan", "-out=file", "-detailed-exitcode")
		p.stops(plancheck.ErrBlocked, "plan", "-state=live/terraform.tfstate")
		p.stops(plancheck.ErrBlocked, "apply", "file")
		p.stops(plancheck.ErrBlocked, "apply", "-auto-approve")
		p.ok("plan", override)
		p.stops(plancheck.ErrBlocked, "apply") // an override counts for one command

		plan := p.step(step.Request{Action: step.Plan})
		for _, action := range []step.Action{step.Apply, step.PlanAndApply} {
			applied := p.step(step.Request{Action: action, Plan: plan.Plan, Record: plan.Record, Overrides: []string{"other"}})
			if !plan.Checks.Block() || !applied.Checks.Block() || !applied.NotStarted {
				p.Errorf("%s: %v, then %+v", action, plan.Checks, applied)
			}
		}
		if fsutil.Load("live/terraform.tfstate") != state {
			p.Fatal("the state has changed")
		}
		p.stdin = ""
		p.stops(plancheck.ErrBlocked, "plan")
		p.want(0, "1 destroyed", "apply", "-override-check", "policy")
	})
}

func TestPlanCheckAtApply(t *testing.T) {
	p := withTerraform(t)
	p.ok("plan")
	for _, script := range []string{"kill -SEGV $$", "exit 2"} { // the saved plan is older than these checks
		p.check(script)
		p.stops(plancheck.ErrBlocked, "apply")
	}
	p.check("kill -INT $PPID; exec sleep 60")
	p.stops(context.Canceled, "apply", override)
	p.check("kill -HUP $$; exit 2")
	if slices.Contains(process.StopSignals(), os.Signal(syscall.SIGHUP)) {
		p.stops(context.Canceled, "apply", override)
	} else { // under nohup, the check survives
		p.stops(plancheck.ErrBlocked, "apply")
	}
	p.PlanChecks[0].Tool = "missing"
	p.stops(plancheck.ErrBlocked, "apply")
	p.stops(plancheck.ErrOverride, "apply", "--override-check=other")
	p.Setenv("TF_CLI_ARGS_apply", override)
	p.stops(plancheck.ErrOverride, "apply")
	p.wantStates()
}

// The launcher asks in terraform's place, and a check can neither answer nor swallow the answer.
func TestPlanCheckApproval(t *testing.T) {
	withBoth(t, func(p *project) {
		p.check(`cat; ls -l "$1" >` + p.top + `/modes; rm "$1"`)
		p.PlanChecks = append(p.PlanChecks, usercheck.Check{Name: "second", Tool: "policy"})
		p.stdin = "no\n"
		p.stops(plancheck.ErrNotApproved, "apply")
		p.stdin = "yes\n"
		p.stops(plancheck.ErrNotApproved, "apply", "-input=false")
		p.wantStates()
		p.want(0, `"two"`, "apply", "-var=text=two", "-parallelism=2", "-no-color")
		p.want(0, "1 destroyed", "destroy", "-backup=-")
		p.stdin = ""
		p.want(0, "0 destroyed", "destroy")
		if modes := fsutil.Load(p.top + "/modes"); !strings.Contains(modes, "-rw-------") {
			p.Errorf("the modes are %q", modes)
		}
	})
}

func TestPlanJSONIsRemoved(t *testing.T) {
	p := withTerraform(t)
	p.check(`echo "$1" >` + p.top + `/path; exit 1`)
	p.stops(plancheck.ErrBlocked, "plan")
	if file := strings.TrimSpace(fsutil.Load(p.top + "/path")); file == "" || fsutil.Exists(file) {
		t.Errorf("%q is left", file)
	}
}

// An ephemeral value is not in the plan file that the launcher makes.
func TestPlanCheckWithEphemeralVariable(t *testing.T) {
	p := withTerraform(t)
	p.write("live/main.tf", counter+"variable \"token\" { ephemeral = true }\n")
	p.check("true")
	p.want(0, "1 added", "apply", "-auto-approve", "-var=token=secret")
}

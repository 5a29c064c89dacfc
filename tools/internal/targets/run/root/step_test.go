package root

import (
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gofrs/flock"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/upstream"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// step runs a step that must succeed.
func (p *project) step(request step.Request) (response step.Response) {
	p.Helper()
	p.stdin = encode(request)
	_, out, err := p.run(step.Command)
	out = strings.TrimSpace(out)
	if err != nil || json.Unmarshal([]byte(out[strings.LastIndex(out, "\n")+1:]), &response) != nil {
		p.Fatalf("%s: %v\n%s", request.Action, err, out)
	}
	return response
}

// receive gives var.text an output of another root. tests/roots has real upstream roots.
func (p *project) receive(value string, sensitive bool) {
	p.Setenv("TF_VAR_text", "0")
	p.runfile("net.json", encode(step.Response{Reading: &step.Reading{
		Outputs: tfcli.Outputs{"id": {Value: []byte(value), Sensitive: sensitive}}, Declared: []string{"id", "later"},
	}}))
	testtools.WriteScript(p, p.top+"/prod.runfiles/net", "#!/bin/sh\ncat \"$0.json\"\n")
	p.Upstream = []target.Upstream{{Label: "//net:tf", Launcher: "net", Variables: map[string]string{"text": "id"}}}
}

// The roots of one directory take turns during a run of //tf:roots. That is no other run.
func TestStepWaitsSilently(t *testing.T) {
	p := withTerraform(t)
	p.write("live/main.tf", "")
	p.step(step.Request{Action: step.Locate})
	var sibling *flock.Flock
	_ = filepath.WalkDir(p.top, func(name string, _ fs.DirEntry, _ error) error {
		if strings.HasSuffix(name, ".preparing") {
			sibling = flock.New(name)
		}
		return nil
	})
	if sibling == nil || sibling.Lock() != nil {
		t.Fatal("cannot hold the lease")
	}
	time.AfterFunc(2*time.Second, func() { _ = sibling.Close() })
	p.stdin = encode(step.Request{Action: step.Locate})
	if _, out, err := p.run(step.Command); err != nil || strings.Contains(out, "another run") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestSteps(t *testing.T) {
	withBoth(t, func(p *project) {
		p.write("live/main.tf", "variable \"text\" {\ntype = any\nsensitive = true\n}\n"+
			"output \"it\" {\nvalue = var.text\nsensitive = true\n}\n")
		if p.tool == provider.OpenTofu {
			p.Setenv("TF_ENCRYPTION", encryptionBody(`"sixteen characters"`))
		}
		const value = `{"for":["${a} %{b}\n\"",12345678901234567890,null]}`
		p.receive(value, true)
		plan := p.step(step.Request{Action: step.Plan})
		apply := step.Request{Action: step.Apply, Plan: plan.Plan, Record: plan.Record}
		if p.receive("1", true); p.step(apply).Stale != savedplan.EarlierRoot {
			p.Error("the plan is not stale")
		}
		p.wantStates()
		p.receive(value, true)
		p.step(apply)
		if got := p.step(step.Request{Action: step.Outputs}).Reading.Outputs["it"]; string(got.Value) != value || !got.Sensitive {
			p.Errorf("got %s, sensitive: %t", got.Value, got.Sensitive)
		}
	})
}

func TestFlagsOfStep(t *testing.T) {
	root := &target.Root{Environ: process.Env{"TF_CLI_ARGS_plan=-lock=true -show-sensitive -json"}}
	line, err := stepLine(root, step.Request{Action: step.Plan, Diff: true, Flags: []tfcli.Flag{tfcli.Option("lock", "false")}})
	if err != nil || !line.Disabled("lock") || line.Has("show-sensitive", "json") {
		t.Errorf("got %q, %v", line.Args(), err)
	}
}

// A step never does more than the same command of the plain tool would.
func TestNarrowingFlagsOfStep(t *testing.T) {
	targeted := savedplan.Description{Flags: savedplan.FlagsOf(tfcli.Command("plan").With(tfcli.Option("target", "a.b")), "")}
	twoExcluded := tfcli.Command("plan").With(tfcli.Option("exclude", "a.b"), tfcli.Option("exclude", "c.d"))
	excluding := savedplan.Description{Flags: savedplan.FlagsOf(twoExcluded, "")}
	for _, c := range []struct {
		variable string
		request  step.Request
		want     error
	}{
		{"TF_CLI_ARGS_destroy=-target=a.b", step.Request{Action: step.Plan, Destroy: true}, errUnsupported},
		{"TF_CLI_ARGS_destroy=-state=other.tfstate", step.Request{Action: step.Plan, Destroy: true}, errUnsupported},
		{"TF_CLI_ARGS_destroy=-target=a.b", step.Request{Action: step.Plan}, nil},
		{"TF_CLI_ARGS_destroy=-target='a.b", step.Request{Action: step.Plan}, nil},
		{"TF_CLI_ARGS_apply=-target=a.b", step.Request{Action: step.Apply}, errUnsupported},
		{"TF_CLI_ARGS_apply=-target=a.b", step.Request{Action: step.Apply, Record: targeted}, nil},
		{"TF_CLI_ARGS_apply=-exclude=a.b", step.Request{Action: step.Apply, Record: excluding}, nil},
		{"TF_CLI_ARGS_apply=-refresh-only", step.Request{Action: step.PlanAndApply}, errUnsupported},
		{"TF_CLI_ARGS_apply=-target=a.b", step.Request{Action: step.PlanAndApply, Destroy: true}, errUnsupported},
		{"TF_CLI_ARGS_apply=-refresh-only=false", step.Request{Action: step.Apply}, nil},
		{"TF_CLI_ARGS_apply=-var=token=new", step.Request{Action: step.Apply}, nil},
	} {
		if _, err := stepLine(&target.Root{Environ: process.Env{c.variable}}, c.request); !errors.Is(err, c.want) {
			t.Errorf("%s, %s: got %v, want %v", c.variable, c.request.Action, err, c.want)
		}
	}
}

// Beside a plan file, the tools pass over the value of a variable that had its default in the plan.
func TestVariablesOfApplyAndDestroyReachThePlan(t *testing.T) {
	withBoth(t, func(p *project) {
		p.write("live/prod.tfvars", `text = "two"`)
		p.Setenv("TF_CLI_ARGS_apply", "-var-file=prod.tfvars")
		p.Setenv("TF_CLI_ARGS_destroy", "-var=text=three")
		plan := p.step(step.Request{Action: step.Plan, Verb: "apply"})
		p.step(step.Request{Action: step.Apply, Verb: "apply", Plan: plan.Plan, Record: plan.Record})
		p.want(0, "two", "output")
		plan = p.step(step.Request{Action: step.Plan, Verb: "destroy", Destroy: true})
		if got := string(tfcli.PlannedVariables(plan.JSON)["text"]); got != `"three"` {
			p.Errorf("the destroy plan has %s", got)
		}
		p.step(step.Request{Action: step.Apply, Verb: "destroy", Destroy: true, Plan: plan.Plan, Record: plan.Record})
		p.wantStates()
	})
}

// Before 1.10, terraform refuses any variable beside a plan file.
func TestSameVariablesForPlanAndApply(t *testing.T) {
	p := newProject(t, provider.Terraform, testtools.OldestTerraform(t))
	p.Setenv("TF_CLI_ARGS_plan", "-var=text=two")
	p.Setenv("TF_CLI_ARGS_apply", "-var=text=two")
	plan := p.step(step.Request{Action: step.Plan})
	p.step(step.Request{Action: step.Apply, Plan: plan.Plan, Record: plan.Record})
	p.want(0, "two", "output")
}

func TestApplyThatDoesNotStart(t *testing.T) {
	p := withTerraform(t)
	plan := p.step(step.Request{Action: step.Plan})
	apply := step.Request{Action: step.Apply, Plan: plan.Plan, Archives: map[string]string{"function.zip": p.top + "/missing"}}
	if response := p.step(apply); !response.NotStarted {
		t.Errorf("got %+v", response)
	}
	p.wantStates()
}

func TestUpstreamOutputInFingerprint(t *testing.T) {
	p := withTerraform(t)
	p.receive(`"first"`, false)
	p.want(0, "first", "plan")
	p.receive(`"second"`, false)
	p.prompts()
	p.want(0, "second", "plan")
	p.ok("apply")
	p.Upstream[0].Variables["text"] = "later"
	p.stops(upstream.ErrWaiting, "plan")
	p.Upstream[0].Variables["text"] = "typo"
	p.stops(upstream.ErrNoOutput, "plan")
	p.ok("state", "list")
}

func TestDestroyWhoseUpstreamIsGone(t *testing.T) {
	p := withTerraform(t)
	p.receive(`"first"`, false)
	p.ok("apply", "-auto-approve")
	p.Upstream[0].Variables["text"] = "later"
	p.stops(upstream.ErrWaiting, "destroy", "-auto-approve")
	p.Upstream[0].Variables["text"] = "id"
	p.want(0, "1 destroyed", "destroy", "-auto-approve")
	p.Upstream[0].Variables["text"] = "later"
	p.ok("destroy", "-auto-approve")
	p.ok("apply", "-destroy")
	p.stops(upstream.ErrWaiting, "apply", "-auto-approve")
	p.Upstream[0].Variables["text"] = "typo"
	p.stops(upstream.ErrNoOutput, "destroy", "-auto-approve")
}

// The backend of a root in another account refuses this run. A terraform_remote_state may have its own credentials for it.
func TestStepWithUnreadableUpstream(t *testing.T) {
	p := withTerraform(t)
	p.receive("1", false)
	p.runfile("net.json", "unreadable")
	p.stdin = encode(step.Request{Action: step.Plan})
	if _, _, err := p.run(step.Command); err == nil {
		t.Error("it has planned without the value of tfvars_from")
	}
	after := []target.Upstream{{Label: "//net:tf", Launcher: "net", After: true}}
	p.Upstream = after
	plan := p.step(step.Request{Action: step.Plan})
	apply := step.Request{Action: step.Apply, Plan: plan.Plan, Record: plan.Record}
	p.receive("1", false)
	p.Upstream = after
	if p.step(apply).Stale != savedplan.EarlierRoot {
		t.Error("the plan is current, although it has not seen these outputs")
	}
	p.runfile("net.json", "unreadable")
	p.step(apply)
	p.wantStates("live/terraform.tfstate")
	p.stdin = encode(step.Request{Action: step.Plan, Destroy: true})
	if _, _, err := p.run(step.Command); err == nil {
		t.Error("it would destroy the dependent of a root that may be protected")
	}
}

package root

import (
	"encoding/json"
	"strings"
	"testing"

	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/rollout/step"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/run/root/upstream"
	"rules_tf_mirror/tools/internal/run/savedplan"
	"rules_tf_mirror/tools/internal/support/process"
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

package root

import (
	"os"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/runner"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// In each case, planning without the flag would change the resource.
func TestApplyKeepsFlags(t *testing.T) {
	withBoth(t, func(p *project) {
		p.plainApply("-var=text=prod")
		state := fsutil.Load("live/terraform.tfstate")

		p.ok("plan", "-var=text=next")
		p.write("live/notes.txt", "")
		p.stops(errLostFlags, "apply", "-auto-approve")
		p.ok("init")
		p.Setenv("TF_CLI_ARGS_apply", "-refresh=false")
		p.stops(errLostFlags, "apply", "-auto-approve")
		p.Setenv("TF_CLI_ARGS_apply", "")
		p.stops(errLostFlags, "apply", "-auto-approve", "-target=terraform_data.it")

		p.Setenv("TF_CLI_ARGS_plan", "-var=text=next")
		p.step(step.Request{Action: step.Plan})
		p.Setenv("TF_CLI_ARGS_plan", "")
		p.stops(errLostFlags, "apply", "-auto-approve")

		p.Setenv("TF_VAR_text", "prod")
		p.unchanged()
		p.must(os.Unsetenv("TF_VAR_text"))
		p.stops(errLostFlags, "apply", "-auto-approve")

		p.unchanged("-refresh-only")
		p.ok("apply", "-auto-approve")

		p.ok("plan", "-var=text=next", "-out=next.tfplan")
		p.stops(errLostFlags, "apply", "-auto-approve")

		p.unchanged("-var=text=prod")
		p.ok("apply", "-auto-approve")
		p.ok("apply", "-auto-approve")
		if fsutil.Load("live/terraform.tfstate") != state {
			p.Fatal("the state has changed")
		}
		p.plain("apply", "-auto-approve", "-var=text=other")
		p.stops(errLostFlags, "apply", "-auto-approve")

		p.step(step.Request{Action: step.Plan})
		p.want(0, "1 changed", "apply", "-auto-approve")
	})
}

func TestInvalidVariables(t *testing.T) {
	p := withTerraform(t)
	p.write("invalid.tfvars", "text = ")
	p.write("twice.tfvars", "text = 1\ntext = 2\n")
	p.write("invalid.tfvars.json", "{")
	for _, flag := range []string{
		"-var-file=missing.tfvars", "-var-file=invalid.tfvars", "-var-file=twice.tfvars", "-var-file=invalid.tfvars.json", "-var-file=live",
		"-var=text",
	} {
		p.ok("plan")
		p.stops(runner.ErrVariables, "plan", flag)
		p.stops(errLostFlags, "apply", "-auto-approve")
	}
	p.write("live/a.auto.tfvars", "text = ")
	p.stops(runner.ErrVariables, "plan")
	p.wantStates()

	p.write("live/a.auto.tfvars", "\ufefftext = \"saved on Windows\"\r\n")
	p.want(0, "saved on Windows", "plan")
}

// A change and its revert are planned side by side, and applied in order.
func TestEmptyPlanAfterAnotherApply(t *testing.T) {
	withBoth(t, func(p *project) {
		p.plainApply()
		check := step.Request{Action: step.Check, Record: p.step(step.Request{Action: step.Plan, ArchiveDir: p.TempDir()}).Record}
		if got := p.step(check).Stale; got != savedplan.None {
			p.Errorf("at once: %q", got)
		}
		p.plain("apply", "-auto-approve", "-var=text=mistake")
		if got := p.step(check).Stale; got != savedplan.NewerState {
			p.Errorf("afterwards: %q", got)
		}
	})
}

func TestStagedInputWithFixedTime(t *testing.T) {
	p := withTerraform(t)
	p.InPlace = new(false)
	p.write("live/main.tf", `output "version" { value = file("version.txt") }`)
	for _, version := range []string{"1.0.1", "1.0.2"} {
		p.write("live/version.txt", version)
		p.must(os.Chtimes("live/version.txt", time.Time{}, time.Unix(1e9, 0)))
		p.want(0, version, "apply", "-auto-approve")
	}
}

func TestOutputOfRootInAfter(t *testing.T) {
	p := withTerraform(t)
	after := func(value string) {
		p.receive(value, false)
		p.Upstream[0].After = true
		p.Upstream[0].Variables = nil
	}
	after(`"first"`)
	p.ok("plan")
	after(`"second"`)
	p.prompts()
	p.ok("plan")
	p.want(0, "1 added", "apply")
	p.runfile("net.json", "unreadable")
	p.unchanged()
}

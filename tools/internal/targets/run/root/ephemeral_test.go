package root

import (
	"errors"
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

// useToken adds an ephemeral variable, whose value is logged when the resource is created.
func (p *project) useToken() {
	p.Setenv("LOG", p.top+"/log")
	p.write("live/main.tf", `variable "token" {
  type      = string
  default   = "default"
  ephemeral = true
}
variable "size" { default = 1 }
resource "terraform_data" "it" {
  triggers_replace = var.size
  provisioner "local-exec" {
    command     = "echo $TOKEN ${var.size} >> $LOG"
    environment = { TOKEN = var.token }
  }
}`)
}

// wantNoFileWith checks that no file of the checkout has a text.
func (p *project) wantNoFileWith(text string) {
	p.Helper()
	for _, name := range fsutil.ListFiles(p.checkout) {
		if strings.Contains(fsutil.Load(p.checkout+"/"+name), text) {
			p.Errorf("%s has %q", name, text)
		}
	}
}

// Without -auto-approve, apply succeeds only with the saved plan.
func TestRenewedTokenKeepsThePlan(t *testing.T) {
	withBoth(t, func(p *project) {
		p.useToken()
		p.ok("plan", "-var=token=first-token")
		p.wantNoFileWith("first-token")
		if _, _, err := p.run("apply", "-auto-approve"); !errors.As(err, new(*missingError)) {
			p.Fatalf("without a value: %v", err)
		}
		p.ok("apply", "-var=token=second-token")
		p.logged("second-token 1")

		p.Setenv("TF_VAR_token", "old")
		p.ok("plan", "-var=size=2")
		p.stops(errLostFlags, "apply", "-auto-approve", "-var=token=new")
		p.Setenv("TF_VAR_token", "new")
		p.Setenv("TF_VAR_token_of_another_root", "new")
		p.ok("apply")
		p.logged("new 2")
		p.must(os.Unsetenv("TF_VAR_token"))

		p.write("live/local.auto.tfvars", "token = \"old\"\nsize = 3\n")
		p.ok("plan")
		p.write("live/local.auto.tfvars", "token = \"new\"\nsize = 3\n")
		p.ok("apply")
		p.logged("new 3")
		p.ok("plan")
		p.write("live/local.auto.tfvars", "token = \"new\"\nsize = 4\n")
		p.prompts()
	})
}

func TestRenewedTokenOfAnotherJob(t *testing.T) {
	withBoth(t, func(p *project) {
		p.useToken()
		p.Setenv("TF_CLI_ARGS_plan", "-var=token=plan-token")
		plan := p.step(step.Request{Action: step.Plan, ArchiveDir: p.TempDir()})
		if strings.Contains(encode(plan.Record)+string(plan.JSON), "plan-token") {
			p.Error("the response has the token")
		}
		apply := step.Request{Action: step.Apply, Plan: plan.Plan, Record: plan.Record}
		p.forget()
		if response := p.step(apply); !response.NotStarted || response.Refusal == "" {
			p.Errorf("without a value: %+v", response)
		}
		p.Setenv("TF_VAR_token", "apply-token")
		p.step(apply)
		p.logged("apply-token 1")
	})
}

// tofu lists it among the resources of a plan file.
func TestEphemeralResourceIsNoLoss(t *testing.T) {
	p := withTofu(t)
	p.useProviders("random")
	p.write("live/main.tf", counter+`ephemeral "random_password" "it" { length = 8 }
resource "terraform_data" "uses" {
  provisioner "local-exec" { command = "true ${ephemeral.random_password.it.result}" }
}`)
	if record := p.step(step.Request{Action: step.Plan}).Record; record.Losses != 0 {
		t.Errorf("%d losses", record.Losses)
	}
}

package root

import (
	"os"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/runner"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

const counted = `variable "n" { default = 0 }
resource "terraform_data" "db" { count = var.n }
`

// The plan without the variable would destroy the resource.
func TestApplyReplacesOlderPlan(t *testing.T) {
	p := withTerraform(t)
	p.write("live/main.tf", counted)
	p.want(0, "starts from an empty state", "apply", "-auto-approve", "-var=n=1")
	for _, fail := range []func(){
		func() { p.want(1, "1 to add", "apply", "-var=n=2") },
		func() { p.want(1, "Incorrect value type", "apply", "-auto-approve", "-var=n=many") },
		func() { p.stops(runner.ErrVariables, "apply", "-var-file=typo.tfvars") },
	} {
		p.want(0, "loses all resources", "plan")
		fail()
		p.stops(errLostFlags, "apply", "-auto-approve")
	}
	p.want(0, "1 added", "apply", "-auto-approve", "-var=n=2")
	p.want(0, "loses all resources", "apply", "-auto-approve")
}

func TestOwnWriteAfterPlan(t *testing.T) {
	p := withTerraform(t)
	p.write("live/more.tf", `resource "terraform_data" "more" {}`)
	for _, command := range [][]string{
		{"import", "terraform_data.more", "id"},
		{"taint", "terraform_data.more"},
		{"state", "mv", "terraform_data.more", "terraform_data.moved"},
		{"destroy", "-auto-approve"},
	} {
		p.write("live/a.auto.tfvars", `text = "`+command[0]+`"`)
		p.ok("plan")
		p.ok(command...)
		p.want(0, "to add", "apply", "-auto-approve")
	}

	p.ok("plan", "-var=text=next")
	p.ok("state", "rm", "-dry-run", "terraform_data.more")
	p.want(0, "1 changed", "apply")
	p.ok("plan", "-var=text=last")
	p.ok("state", "rm", "terraform_data.more")
	p.stops(errLostFlags, "apply", "-auto-approve")
}

func TestRetryAfterPartialApply(t *testing.T) {
	p := withTerraform(t)
	p.write("live/more.tf", `resource "terraform_data" "flaky" {
  depends_on = [terraform_data.it]
  provisioner "local-exec" { command = "test -e ../ready" }
}`)
	p.ok("plan")
	p.want(1, "it: Creation complete", "apply")
	p.write("ready", "")
	p.want(0, "1 added", "apply", "-auto-approve")
}

func TestChangeBySomeoneElse(t *testing.T) {
	withBoth(t, func(p *project) {
		if p.tool == provider.OpenTofu {
			p.Setenv("TF_ENCRYPTION", encryptionBody(`"sixteen characters"`))
		}
		p.want(0, "starts from an empty state", "plan")
		p.plainApply("-var=text=theirs")
		p.stops(errNewerState, "apply", "-auto-approve")
		p.ok("taint", "terraform_data.it") // it does not hide their change
		state := fsutil.Load("live/terraform.tfstate")
		p.stops(errNewerState, "apply", "-auto-approve")
		if fsutil.Load("live/terraform.tfstate") != state {
			p.Fatal("the state has changed")
		}
		p.stdin = "yes\n"
		p.want(0, "Enter a value", "apply")
		p.want(0, "loses all resources", "plan", "-replace=terraform_data.it")
	})
}

// Format generation 4 recorded no version of the state for a plan with changes.
func TestRecordWithoutStateVersion(t *testing.T) {
	p := withTerraform(t)
	p.ok("plan")
	const file = target.StoreName + "/live+prod/plans/default.planned"
	var record map[string]any
	fsutil.LoadJSON(file, &record)
	delete(record, "StateVersion")
	delete(record, "Prior")
	p.must(fsutil.SaveJSON(file, record))
	p.plainApply("-var=text=theirs")
	p.stops(errNewerState, "apply", "-auto-approve")
	p.must(os.Remove("live/terraform.tfstate"))
	p.want(0, "starts from an empty state", "apply")
}

// encryptionBody returns the body of an encryption block, with the cheapest key derivation that tofu accepts.
func encryptionBody(passphrase string) string {
	return `key_provider "pbkdf2" "it" {
  passphrase    = ` + passphrase + `
  iterations    = 200000
  hash_function = "sha256"
}
method "aes_gcm" "it" { keys = key_provider.pbkdf2.it }
state { method = method.aes_gcm.it }
plan { method = method.aes_gcm.it }
`
}

func TestWriteDuringOwnCommand(t *testing.T) {
	before := tfcli.State{Lineage: "a", Serial: 4, Outputs: tfcli.Outputs{"it": {}}}
	for name, c := range map[string]struct {
		code  int
		after tfcli.State
		isOwn bool
	}{
		"one write":      {0, tfcli.State{Lineage: "a", Serial: 5}, true},
		"two writes":     {0, tfcli.State{Lineage: "a", Serial: 6}, false},
		"other lineage":  {0, tfcli.State{Lineage: "b", Serial: 5}, false},
		"failed command": {1, tfcli.State{Lineage: "a", Serial: 5}, false},
	} {
		if got := explains(tfcli.Command("import"), session.Result{Code: c.code}, before, c.after); got != c.isOwn {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

// apply needs the version of the state to notice someone else's change.
func TestHostedPlanIsRecorded(t *testing.T) {
	p := withTerraform(t)
	p.useCloud()
	p.want(0, "1 to add", "plan")
	saved := savedplan.NewSlot(target.NewStore(p.checkout, p.Label).Plans(), "app").Read()
	if saved == nil || saved.Outcome != savedplan.Speculative || saved.StateVersion == "" {
		t.Errorf("saved: %+v", saved)
	}
	p.want(0, "1 added", "apply", "-auto-approve")
}

package planview

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// reader has an upstream root's password in resources whose old value is all that a plan shows.
const reader = `
data "terraform_remote_state" "db" {
  backend = "local"
  config  = { path = "db.tfstate" }
}
locals { password = data.terraform_remote_state.db.outputs.password }
resource "terraform_data" "gate" { input = data.terraform_remote_state.db.outputs.host }
resource "terraform_data" "user" {
  input      = INPUT
  depends_on = [terraform_data.gate]
}
resource "terraform_data" "removed" { input = [local.password, "u:${urlencode(local.password)}@db", base64encode(local.password), "kept"] }
`

// failApply rotates the password, and leaves a state in which only terraform_remote_state has the new one.
const failApply = `
	upstream password HUSH-new! host-one
	edit 's/outputs.host }/outputs.host\n triggers_replace = 1\n provisioner "local-exec" { command = "false" }\n}/; /"gate"/s/{ /{\n/'
	edit 's/"kept"] }/"kept", terraform_data.gate.id] }/'
	if "$0" apply -auto-approve >/dev/null 2>&1; then exit 1; fi
	grep -q HUSH-new terraform.tfstate
	edit '/"removed"/d'`

func TestOldUpstreamSecrets(t *testing.T) {
	const password, newPassword = "local.password", `"HUSH-new!"`
	for name, c := range map[string]struct{ input, change, secret, want string }{
		"failed apply":          {password, failApply, newPassword, `"kept"`},
		"failed apply, URL":     {`"pg://app:${urlencode(local.password)}@db"`, failApply, newPassword, `"kept"`},
		"failed apply, heredoc": {`"[db]\npassword=${local.password}\n"`, failApply, newPassword, `"kept"`},
		"failed apply, list":    {`[base64encode(local.password)]`, failApply, newPassword, `"kept"`},
		"detached":              {password, `echo 'resource "terraform_data" "user" { input = "none" }' >main.tf`, "", `"kept"`},
		"renamed output": {
			password, `upstream pw HUSH-new! host-two; edit 's/outputs.password/outputs.pw/; /"user"/,$d'`, newPassword, `"host-one" -> "host-two"`,
		},
		"other state": {
			password, `upstream password public host-one; mv db.tfstate other; edit 's/db.tfstate/other/; /"removed"/d'`, "", `"kept"`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), "sh", "-ec", `
				upstream() {
					echo '{"version": 4, "outputs": {"'$1'": {"type": "string", "sensitive": true, "value": "'$2'"},
						"host": {"type": "string", "value": "'$3'"}}}' >db.tfstate
				}
				edit() { sed "$1" main.tf >edited; mv edited main.tf; }
				printf %s "$1" >main.tf
				upstream password HUSH-old! host-one; "$0" apply -auto-approve >/dev/null
				`+c.change+`
				"$0" plan -no-color -out=plan`, testtools.Terraform(t), strings.Replace(reader, "INPUT", c.input, 1))
			cmd.Dir = t.TempDir()
			cmd.Env = append(os.Environ(), "CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE="+os.DevNull)
			log, err := cmd.CombinedOutput()
			if err != nil || !strings.Contains(string(log), "HUSH-old") {
				t.Fatalf("want a plan with the old password: %v\n%s", err, log)
			}
			planFile, _ := os.ReadFile(cmd.Dir + "/plan")
			secrets := NewSecrets()
			secrets.AddJSON([]byte(c.secret))
			secrets.AddPrevious(planFile, nil)
			public := secrets.Mask(Extract(string(log)))
			if regexp.MustCompile("HUSH|SFVTSC").MatchString(public) || !strings.Contains(public, c.want) {
				t.Errorf("want %s and no password:\n%s", c.want, public)
			}
		})
	}
}

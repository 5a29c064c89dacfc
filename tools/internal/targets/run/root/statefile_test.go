package root

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/statefile"
)

// No command on a state file contacts the backend. tofu's key comes from a variable file and a file outside the module.
// Like the plain tool, `state mv` and `state rm` take only an unencrypted file.
func TestStateFile(t *testing.T) {
	withBoth(t, func(p *project) {
		server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			p.Errorf("the backend got a %s request", r.Method)
		}))
		defer server.Close()
		p.useProviders("random")
		p.write("live/more.tf", `resource "random_pet" "more" { prefix = "pet" }`)
		p.VarFiles = []string{p.runfile("prod.tfvars", `text = "of prod"`)}
		if p.tool == provider.OpenTofu {
			p.write("key.txt", "sixteen characters")
			p.write("live/key.tf", `locals { key = "${file("../key.txt")}${var.text}" }`)
			p.write("live/encryption.tf", "terraform {\nencryption {\n"+encryptionBody("local.key")+"}\n}")
		}
		p.ok("apply", "-auto-approve")
		_, pulled, err := p.run("state", "pull")
		p.must(err, fsutil.Save("from.tfstate", pulled), fsutil.CopyFile("live/terraform.tfstate", "copy.tfstate", 0o600))
		live := fsutil.Load("live/terraform.tfstate")
		p.forget()
		p.write("live/backend.tf", backendBlock("http", ""))
		p.BackendConfig = tfcli.Settings{"address": server.URL}

		p.want(0, "of prod", "output", "-state=copy.tfstate", "it")
		p.want(0, `"pet"`, "state", "show", "-state=copy.tfstate", "random_pet.more")
		p.ok("state", "mv", "-state=from.tfstate", "-state-out=to.tfstate", "-backup=kept.json", "random_pet.more", "random_pet.moved")
		p.want(0, `"pet"`, "state", "show", "-state", "to.tfstate", "random_pet.moved")
		p.Setenv("TF_CLI_ARGS_state_rm", "-state=from.tfstate")
		p.ok("state", "rm", "terraform_data.it")
		p.want(1, "", "state", "list", "-state=from.tfstate", "terraform_data.it")
		p.stops(statefile.ErrNoFile, "state", "list", "-state=typo.tfstate")
		p.stops(statefile.ErrNoFile, "state", "rm", "-state=", "terraform_data.it")
		p.stops(backend.ErrContradiction, "taint", "-state=to.tfstate", "random_pet.moved")
		p.stops(backend.ErrContradiction, "taint", "-state-out=to.tfstate", "random_pet.more")

		p.BackendConfig = nil
		p.write("live/backend.tf", backendBlock("http", `address = "`+server.URL+`"`))
		p.want(0, "random_pet.moved", "state", "list", "-state=to.tfstate")
		p.stops(backend.ErrContradiction, "taint", "-state=to.tfstate", "random_pet.moved")

		backups, _ := filepath.Glob("from.tfstate.*.backup")
		if len(backups) != 1 || !fsutil.Exists("kept.json") || fsutil.Load("live/terraform.tfstate") != live {
			p.Errorf("the backups are %q, or another state has changed", backups)
		}
	})
}

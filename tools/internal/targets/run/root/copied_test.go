package root

import (
	"os"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
)

func TestCopiedLocalState(t *testing.T) {
	p := withTerraform(t)
	p.plainApply()
	p.write("original/main.tf", counter)
	p.write("original/BUILD", `tf_root_module(name = "tf", module = ":m")`)
	p.write("original/terraform.tfstate", fsutil.Load("live/terraform.tfstate"))
	p.stops(backend.ErrCopiedState, "destroy", "-auto-approve")
	p.ok("state", "list")
	p.must(os.Remove("original/terraform.tfstate"))
	p.unchanged()
}

// Terraform would offer to migrate every workspace of the local backend.
func TestDeclaredRootMovesToCloud(t *testing.T) {
	p := withTerraform(t)
	p.plainApply()
	p.write("live/terraform.tfstate.d/dev/terraform.tfstate", fsutil.Load("live/terraform.tfstate"))
	p.Workspace = "app"
	p.ok("workspace", "new", "app")
	p.ok("apply", "-auto-approve")
	p.useCloud()
	p.stops(backend.ErrMigration, "init") // not confirmed
	p.stdin = "yes\n"
	p.want(0, "not copied: default, dev.", "init")
	p.ok("init", "-reconfigure")
	for _, file := range []string{"terraform.tfstate", "terraform.tfstate.d/dev/terraform.tfstate", "terraform.tfstate.d/app/terraform.tfstate"} {
		if tfcli.ReadState("live/" + file).IsEmpty() {
			t.Errorf("%s is gone", file)
		}
	}
}

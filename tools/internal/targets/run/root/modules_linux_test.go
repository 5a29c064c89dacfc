package root

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"rules_tf_mirror/tools/internal/serve/inuse"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestStateIsReadBesideARunningApply(t *testing.T) {
	p := withTerraform(t)
	const output = "output \"word\" { value = \"applied\" }\n"
	p.write("live/main.tf", output+p.publish("m", map[string]string{"main.tf": counter, "script": "first"}))
	p.ok("apply", "-auto-approve")
	lock, err := os.Open("live/.terraform")
	p.must(err)
	defer lock.Close()
	p.must(unix.FcntlFlock(lock.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_RDLCK})) // which counts as another process's

	p.write("live/main.tf", output+p.publish("m", map[string]string{"main.tf": counter, "script": "second"}))
	p.want(0, "applied", "output")
	p.want(0, "module.m.", "state", "list")
	p.stops(inuse.ErrApplying, "plan")
	if got := fsutil.Load("live/.terraform/modules/m/script"); got != "first" {
		t.Errorf("the running apply reads the script %q", got)
	}
	p.must(lock.Close())
	p.ok("plan")
}

func TestApplyFindsTheFilesThatThePlanHasHashed(t *testing.T) {
	p := withTerraform(t)
	const hashes = `resource "terraform_data" "image" { input = [for f in fileset(path.module, "**") : filesha1(f)] }
`
	backend := "terraform {\n  backend \"local\" { path = \"../live.tfstate\" }\n}\n"
	p.write("live/main.tf", backend+hashes+p.publish("m", map[string]string{"main.tf": counter, "script": "first"}))
	saved := t.TempDir() + "/saved"
	p.ok("plan", "-out="+saved)
	p.must(os.RemoveAll("live/.terraform")) // as in a second job
	p.want(0, "2 added", "apply", saved)
}

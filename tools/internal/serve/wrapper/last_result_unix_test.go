//go:build unix

package wrapper_test

import (
	"strings"
	"testing"
)

func TestLastResultServesAStateAfterAPullOfANewerLockFile(t *testing.T) {
	w := terraformCheckout(t)
	w.write("out.tf", `output "it" { value = "applied" }`)
	w.want(0, "init", "init")
	w.want(0, "apply", "apply", "-auto-approve")
	w.write(".terraform.lock.hcl", strings.ReplaceAll(w.read(".terraform.lock.hcl"), older, "1.9.0"))
	w.git("add", "--force", ".terraform.lock.hcl")
	w.flags = append(w.flags, "--if-unchanged=outdated", "--watch=main.tf", "--unreadable=providers.json", "--word=terraform", "--word=output")
	w.wantIn(w.want(0, "hidden-output", "output", "it").Stdout, "applied")
	w.want(0, "hidden-state", "state", "list")
}

func TestLastResultServesAStateWithoutFetchingAProvider(t *testing.T) {
	b := onDemandBed(t)
	b.git("init", "--template=", b.home)
	b.write("out.tf", `output "it" { value = "applied" }`)
	b.want(0, "init", "init")
	b.want(0, "apply", "apply", "-auto-approve")
	b.git("add", "--force", ".terraform.lock.hcl")
	b.flags = append(b.flags, "--if-unchanged=outdated", "--watch=main.tf", "--unreadable=providers.json", "--word=terraform", "--word=output")
	b.wantIn(b.want(0, "output", "output", "it").Stdout, "applied")
	b.remove(b.home + "/external/demo_1.0.0")
	b.wantIn(b.want(0, "hidden-output", "output", "it").Stdout, "applied")
	b.wantIn(b.want(0, "hidden-state", "state", "pull").Stdout, "applied")
}

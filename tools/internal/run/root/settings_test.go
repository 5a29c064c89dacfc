package root

import (
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/run/root/backend"
)

// addLocalRoot makes the project a new root with a local backend.
func (p *project) addLocalRoot(dir, settings string) {
	p.runIn(dir)
	p.write(dir+"/main.tf", backendBlock("local", settings)+counter)
	p.rule("", "", "")
}

func TestDeletedRootStopsNoOther(t *testing.T) {
	p := withTerraform(t)
	p.addLocalRoot("written", `path = "`+p.top+`/written.tfstate"`)
	p.ok("apply", "-auto-approve")
	p.addLocalRoot("destroyed", "")
	p.ok("init", "-backend-config=path="+p.top+"/destroyed.tfstate")
	p.ok("apply", "-auto-approve")
	p.ok("destroy", "-auto-approve")
	p.must(os.RemoveAll("written"), os.RemoveAll("destroyed"))
	p.addLocalRoot("new", "")
	p.want(0, "1 to add", "plan")
}

func TestRenamedRootsWithBackendConfig(t *testing.T) {
	p := withTerraform(t)
	setting := func(dir string) string { return "-backend-config=path=" + p.top + "/" + dir + ".tfstate" }
	rename := func(dir string) {
		p.runIn(dir)
		p.Label = "//" + dir + ":renamed"
		p.rule("", "", "")
	}
	for _, dir := range []string{"a", "b"} {
		p.addLocalRoot(dir, "")
		p.ok("init", setting(dir))
		p.ok("apply", "-auto-approve")
	}
	rename("a")
	rename("b")
	message := p.stops(backend.ErrBypassedState, "plan")
	if own := strings.Index(message, "b.tfstate"); own < 0 || own > strings.Index(message, "a.tfstate") {
		t.Errorf("want both states, and that of the same package first:\n%s", message)
	}
	p.ok("init", setting("b"))
	p.unchanged()

	p.addLocalRoot("deployed", "")
	p.plainApply()
	p.must(os.RemoveAll("deployed/.terraform"))
	p.unchanged()

	p.addLocalRoot("new", "")
	if message := p.stops(backend.ErrBypassedState, "plan"); strings.Contains(message, "b.tfstate") {
		t.Errorf("the state of a present root is offered:\n%s", message)
	}
	p.must(os.Rename("deployed/terraform.tfstate", "a/terraform.tfstate")) // resources do not clear a target of the same package
	rename("a")
	p.stops(backend.ErrBypassedState, "plan")
	p.must(os.Remove("a/terraform.tfstate"))
	p.ok("init", setting("a"))
	p.runIn("new")
	p.want(0, "1 to add", "plan")
}

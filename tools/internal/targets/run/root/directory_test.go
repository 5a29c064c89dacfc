package root

import (
	"os"
	"testing"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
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

func TestRenamedRootKeepsItsSettings(t *testing.T) {
	p := withTerraform(t)
	p.addLocalRoot("a", "")
	p.deployAt("a")
	p.Label = "//a:renamed"
	p.rule("", "", "")
	p.unchanged("-var=text=a")
	p.addLocalRoot("new", "")
	p.want(0, "1 to add", "plan")
}

// deployAt applies a root to a state that only the target's init names.
func (p *project) deployAt(name string) {
	p.ok("init", "-reconfigure", p.stateSetting(name))
	p.ok("apply", "-auto-approve", "-var=text="+name)
}

func (p *project) stateSetting(name string) string {
	return "-backend-config=path=" + p.top + "/" + name + ".tfstate"
}

func (p *project) moveTo(dir string) {
	p.must(os.Rename(bazellabel.Package(p.Label), dir))
	p.runIn(dir)
}

func TestMovedRootKeepsItsSettings(t *testing.T) {
	for name, c := range map[string]struct {
		block         string
		before, after func(*project)
	}{
		"plain init for an editor": {before: func(p *project) { p.plain("init") }, after: func(p *project) {
			p.stops(backend.ErrBypassedState, "plan") // the plain tool has another state file now
			p.ok("init")
		}},
		"overridden setting":       {block: `path = "../dev.tfstate"`},
		"failed init":              {after: func(p *project) { p.want(1, "", "init", "-backend-config=missing.hcl") }},
		"init without the backend": {after: func(p *project) { p.ok("init", "-backend=false") }},
		"moved again":              {after: func(p *project) { p.ok("state", "list"); p.moveTo("third") }},
		"moved back":               {after: func(p *project) { p.ok("state", "list"); p.moveTo("app") }},
	} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			p.addLocalRoot("app", c.block)
			if c.before != nil {
				c.before(p)
			}
			p.deployAt("prod")
			p.moveTo("svc")
			if c.after != nil {
				c.after(p)
			}
			p.unchanged("-var=text=prod")
		})
	}
}

func TestSwappedDirectories(t *testing.T) {
	p := withTerraform(t)
	for _, dir := range []string{"a", "b"} {
		p.addLocalRoot(dir, "")
		p.deployAt(dir)
	}
	p.must(os.Rename("a", "swap"), os.Rename("b", "a"), os.Rename("swap", "b"))
	for dir, former := range map[string]string{"a": "b", "b": "a"} {
		p.runIn(dir)
		p.stops(backend.ErrMovedDirectory, "apply", "-auto-approve")
		p.want(1, "", "init", "-backend-config=missing.hcl")
		p.stops(backend.ErrMovedDirectory, "plan")
		p.ok("init", "-reconfigure", p.stateSetting(former))
		p.unchanged("-var=text=" + former)
	}
}

func TestRootsThatMoveTogetherKeepTheirWorkspaces(t *testing.T) {
	p := withTerraform(t)
	for _, selection := range [][2]string{{"a", "prod"}, {"b", "default"}} {
		p.addLocalRoot("infra/"+selection[0], `workspace_dir = "`+p.top+`/states"`)
		p.ok("workspace", "select", "-or-create", selection[1])
		p.ok("apply", "-auto-approve")
	}
	p.must(os.Rename("infra", "stacks"))
	for _, dir := range []string{"stacks/a", "stacks/b"} {
		p.runIn(dir)
		p.unchanged()
	}
}

func TestDirectoryReplacedByItsCopy(t *testing.T) {
	p := withTerraform(t)
	p.addLocalRoot("app", "")
	p.deployAt("prod")
	p.must(os.CopyFS("next", os.DirFS("app")))
	p.runIn("next")
	p.want(0, "1 to add", "plan") // the original still exists, so the copy takes nothing from it
	p.must(os.Rename("app", "app.bak"))
	p.moveTo("app")
	p.unchanged("-var=text=prod")
}

// After a switch of branches, the directory of the other root is left with its .terraform.
func TestUnrelatedRootGetsNoWorkspace(t *testing.T) {
	p := withTerraform(t)
	p.addLocalRoot("spike", "")
	p.ok("workspace", "new", "alice")
	p.must(os.Remove("spike/BUILD"), os.Remove("spike/main.tf"))
	p.addLocalRoot("net", "")
	p.want(0, "(workspace default)", "plan")
	if fsutil.Exists("net/.terraform/bazel-targets.json") {
		t.Error("a root without a choice has written the file")
	}
}

func TestMovedRootWithSettingsAndAWorkspace(t *testing.T) {
	p := withTerraform(t)
	p.addLocalRoot("app", "")
	p.ok("init", "-backend-config=workspace_dir=app/states")
	p.ok("workspace", "new", "prod")
	p.ok("apply", "-auto-approve")
	p.moveTo("svc")
	p.unchanged()
	p.wantStates("svc/states/prod/terraform.tfstate")
}

func TestMovedRootWhosePlaceIsTaken(t *testing.T) {
	p := withTerraform(t)
	p.addLocalRoot("app", "")
	p.deployAt("prod")
	p.moveTo("old")
	p.addLocalRoot("app", "")
	p.runIn("old")
	p.unchanged("-var=text=prod")
}

package root

import (
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/support/fsutil"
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

// deployAt applies a root to a state that only the target's init names.
func (p *project) deployAt(name string) {
	p.ok("init", "-reconfigure", p.stateSetting(name))
	p.ok("apply", "-auto-approve", "-var=text="+name)
}

func (p *project) stateSetting(name string) string {
	return "-backend-config=path=" + p.top + "/" + name + ".tfstate"
}

func (p *project) moveTo(dir string) {
	p.must(os.Rename(deployment.Package(p.Label), dir))
	p.runIn(dir)
}

// replaceByTriedCopy plans a copy of app, and puts it in the place of app, which stays as a backup.
func (p *project) replaceByTriedCopy() {
	p.must(os.CopyFS("next", os.DirFS("app")))
	p.runIn("next")
	p.ok("plan")
	p.must(os.Rename("app", "app.bak"))
	p.moveTo("app")
}

func TestMovedRootKeepsItsStop(t *testing.T) {
	for name, c := range map[string]struct {
		block         string
		before, after func(*project)
	}{
		"plain init for an editor": {before: func(p *project) { p.plain("init") }},
		"overridden setting":       {block: `path = "../dev.tfstate"`},
		"failed init":              {after: func(p *project) { p.want(1, "", "init", "-backend-config=missing.hcl") }},
		"init without the backend": {after: func(p *project) { p.ok("init", "-backend=false") }},
		"move that arrives with a pull": {block: `path = "../dev.tfstate"`, after: func(p *project) {
			p.must(os.Rename("svc", "old"), os.CopyFS("svc", os.DirFS("old")), os.RemoveAll("old"))
		}},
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
			p.stops(backend.ErrBypassedState, "apply", "-auto-approve")
			p.ok("init", "-reconfigure", p.stateSetting("prod"))
			p.unchanged("-var=text=prod")
		})
	}
}

func TestSwappedDirectories(t *testing.T) {
	p := withTerraform(t)
	if fsutil.DirectoryID(p.checkout) == "" {
		t.Skip("this file system does not record when a directory was created")
	}
	for _, dir := range []string{"a", "b"} {
		p.addLocalRoot(dir, "")
		p.deployAt(dir)
	}
	p.must(os.Rename("b", "old"), os.CopyFS("b", os.DirFS("old")), os.RemoveAll("old")) // as a checkout of another branch may do
	p.unchanged("-var=text=b")

	p.must(os.Rename("a", "swap"), os.Rename("b", "a"), os.Rename("swap", "b"))
	for dir, former := range map[string]string{"a": "b", "b": "a"} {
		p.runIn(dir)
		message := p.stops(backend.ErrBypassedState, "apply", "-auto-approve")
		if !strings.Contains(message, "/"+former+".tfstate") || strings.Contains(message, "/"+dir+".tfstate") {
			t.Errorf("want only the state of %s:\n%s", former, message)
		}
		p.ok("init", p.stateSetting(former))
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
	p.runIn("stacks/a")
	p.stops(backend.ErrInheritedWorkspace, "apply", "-auto-approve")
	p.unchanged()
	p.runIn("stacks/b")
	p.unchanged()
}

// The directory is another one then, but nothing shows that it is another root's.
func TestDirectoryReplacedByItsCopy(t *testing.T) {
	for name, replace := range map[string]func(*project){
		"beside a backup": func(p *project) { p.must(os.Rename("app", "app.bak"), os.CopyFS("app", os.DirFS("app.bak"))) },
		"after a trial": func(p *project) {
			p.must(os.CopyFS("next", os.DirFS("app")))
			p.runIn("next")
			p.ok("init", "-backend=false")
			p.must(os.RemoveAll("app"))
			p.moveTo("app")
		},
		"after a trial, beside a backup": (*project).replaceByTriedCopy,
	} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			if fsutil.DirectoryID(p.checkout) == "" {
				t.Skip("this file system does not record when a directory was created")
			}
			p.addLocalRoot("app", "")
			p.deployAt("prod")
			replace(p)
			p.stops(backend.ErrBypassedState, "apply", "-auto-approve")
			p.ok("init", p.stateSetting("prod"))
			p.unchanged("-var=text=prod")
		})
	}
}

// A URL with a query has no known address.
func TestMovedRootWithUnknownAddress(t *testing.T) {
	p := withTerraform(t)
	server := p.serveStates()
	p.write("live/backend.tf", backendBlock("http", `address = "`+server+`/dev?a=1"`))
	p.rule("", "", "")
	p.ok("init")
	p.moveTo("app")
	p.write("app/backend.tf", backendBlock("http", `address = "`+server+`/dev?a=2"`))
	p.want(0, "1 to add", "plan")
	setting := "-backend-config=address=" + server + "/prod?a=1"
	p.ok("init", "-reconfigure", setting)
	p.ok("apply", "-auto-approve")
	p.moveTo("svc")
	p.stops(backend.ErrBypassedState, "plan")
	p.ok("init", setting)
	p.unchanged()
}

// Nothing tells a copy beside its backup from another root that has taken over the name.
func TestDirectoryInTheNameOfAnother(t *testing.T) {
	for workspace, trial := range map[string][]string{"default": {"apply", "-auto-approve"}, "prod": {"plan"}} {
		t.Run(workspace, func(t *testing.T) {
			p := withTerraform(t)
			if fsutil.DirectoryID(p.checkout) == "" {
				t.Skip("this file system does not record when a directory was created")
			}
			states := `workspace_dir = "` + p.top + `/states"`
			p.addLocalRoot("app", states)
			p.ok("workspace", "new", "prod")
			p.ok("apply", "-auto-approve")
			p.addLocalRoot("next", states)
			p.ok(trial...)
			p.must(os.Rename("app", "old"))
			p.moveTo("app")
			p.stops(backend.ErrInheritedWorkspace, "apply", "-auto-approve")
			p.want(1, "", "workspace", "select", "typo")
			p.stops(backend.ErrInheritedWorkspace, "apply", "-auto-approve")
			p.ok("workspace", "select", workspace)
			p.unchanged()
			p.runIn("old")
			p.stops(backend.ErrInheritedWorkspace, "plan")
			p.unchanged()
		})
	}
}

func TestMovedRootWithSettingsAndAWorkspace(t *testing.T) {
	for name, move := range map[string]func(*project){
		"moved":                func(p *project) { p.moveTo("svc") },
		"replaced by its copy": (*project).replaceByTriedCopy,
	} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			if fsutil.DirectoryID(p.checkout) == "" {
				t.Skip("this file system does not record when a directory was created")
			}
			setting := "-backend-config=workspace_dir=" + p.top + "/states"
			p.addLocalRoot("app", "")
			p.ok("init", setting)
			p.ok("workspace", "new", "prod")
			p.ok("apply", "-auto-approve")
			move(p)
			p.stops(backend.ErrInheritedWorkspace, "apply", "-auto-approve")
			p.stops(backend.ErrBypassedState, "workspace", "select", "prod")
			p.ok("init", setting)
			p.ok("workspace", "select", "prod")
			p.unchanged()
		})
	}
}

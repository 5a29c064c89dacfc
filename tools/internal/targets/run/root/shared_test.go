package root

import (
	"os"
	"os/exec"
	"sync/atomic"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
)

// byWorkspace is a block whose roots a selected workspace may tell apart.
var byWorkspace = backendBlock("local", `workspace_dir = "../states"`+"\n"+`path = "../default.tfstate"`)

// addRoot makes the project a new root.
func (p *project) addRoot(dir, configuration string) {
	p.runIn(dir)
	p.write(dir+"/main.tf", configuration)
	p.rule("", "", "")
}

func TestCopyWithTheKeyOfItsOriginal(t *testing.T) {
	p := withTerraform(t)
	block := backendBlock("local", `path = "../shared.tfstate"`)
	p.addRoot("live", block+counter)
	p.sync()
	p.ok("apply", "-auto-approve")

	p.addRoot("copy", block+counter)
	p.ok("apply", "-auto-approve") // it changes nothing
	p.write("copy/main.tf", block+keyed("1"))
	p.stops(backend.ErrSharedState, "plan")
	p.sync()
	p.stops(backend.ErrSharedState, "apply", "-auto-approve")
	p.stops(backend.ErrSharedState, "destroy", "-auto-approve")

	p.runIn("live")
	p.forget()
	p.want(0, "1 changed", "apply", "-auto-approve", "-var=text=two")
	p.must(os.Remove("tf_inventory.json"))
	p.stops(backend.ErrSharedState, "plan")
}

func TestNewRootsWithOneKey(t *testing.T) {
	p := withTerraform(t)
	p.addRoot("live", byWorkspace+counter)
	p.addRoot("copy", byWorkspace+keyed("1"))
	p.sync()
	for _, dir := range []string{"live", "copy"} {
		p.runIn(dir)
		p.stops(backend.ErrSharedState, "apply", "-auto-approve")
	}
}

func TestSyncedRootReadsNoOtherBuildFile(t *testing.T) {
	p := withTerraform(t)
	p.addRoot("other", backendBlock("local", "")+counter)
	p.addRoot("live", byWorkspace+counter)
	p.sync()
	p.ok("apply", "-auto-approve")
	p.must(os.Remove("other/BUILD"), exec.Command("mkfifo", "other/BUILD.bazel").Run())
	openPipe := func() (*os.File, error) { return os.OpenFile(p.checkout+"/other/BUILD.bazel", os.O_WRONLY, 0) }
	var reads atomic.Int32
	go func() { // opening the pipe waits for a reader
		for pipe, err := openPipe(); err == nil; pipe, err = openPipe() {
			reads.Add(1)
			pipe.Close()
		}
	}()
	p.want(0, "1 changed", "apply", "-auto-approve", "-var=text=two")
	if n := reads.Load(); n > 0 {
		t.Errorf("the other BUILD file was read %d times", n)
	}
}

func TestCopyWhoseAddressTheShellCompletes(t *testing.T) {
	p := withTerraform(t)
	url := p.serveStates()
	p.write("live/backend.tf", backendBlock("http", ""))
	p.rule("", "", "")
	p.plain("init", "-backend-config=address="+url+"/live")
	p.plain("apply", "-auto-approve")
	p.must(os.CopyFS("copy", os.DirFS("live")))
	p.runIn("copy")
	p.stops(backend.ErrSharedState, "plan", "-var=text=copy")
	p.ok("init", "-reconfigure", "-backend-config=address="+url+"/copy")
	p.ok("apply", "-auto-approve", "-var=text=copy")
}

// The user selects a workspace for each run, so the code cannot tell whether two roots with one key have one state.
func TestRootsThatMayShareAState(t *testing.T) {
	for name, block := range map[string]string{"one key": byWorkspace, "one workspace_dir": backendBlock("local", `workspace_dir = "../states"`)} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			p.Setenv("TF_WORKSPACE", "prod")
			p.addRoot("live", block+counter+keyed("1"))
			p.sync()
			p.ok("apply", "-auto-approve")
			p.addRoot("copy", block+counter+keyed("2"))
			p.sync()
			p.want(0, "//live:prod", "plan") // in a warning
			p.write("copy/main.tf", block+`resource "terraform_data" "other" {}`)
			p.stops(backend.ErrSharedState, "apply", "-auto-approve")
			p.stdin = encode(step.Request{Action: step.Plan, Shared: t.TempDir()})
			p.stops(backend.ErrSharedState, step.Command)
			p.runIn("live")
			p.want(0, "2 destroyed", "destroy", "-auto-approve")
		})
	}
}

func TestRootThatIsInitializedElsewhere(t *testing.T) {
	p := withTerraform(t)
	p.write("live/main.tf", backendBlock("local", `path = "../dev.tfstate"`)+counter)
	p.rule("", "", "")
	p.must(os.CopyFS("dev", os.DirFS("live")))
	p.runIn("dev")
	p.plainApply()
	p.stops(backend.ErrSharedState, "plan", "-var=text=two")
	p.runIn("live")
	p.ok("init", "-backend-config=path=../prod.tfstate")
	p.runIn("dev")
	p.want(0, "1 to change", "plan", "-var=text=two")
}

// The roots of one run of //tf:roots share one evaluation of the checkout.
func TestSurveyOfManyRoots(t *testing.T) {
	p := withTerraform(t)
	p.rule("", "", "")
	shared := t.TempDir()
	p.stdin = encode(step.Request{Action: step.Plan, Shared: shared})
	p.ok(step.Command)
	if !fsutil.Exists(shared + "/survey.json") {
		t.Error("the evaluation is not shared")
	}
}

func TestCopyOfRootThatHasSwitched(t *testing.T) {
	p := withTerraform(t)
	p.addRoot("live", byWorkspace+counter+keyed("1"))
	p.sync()
	p.ok("apply", "-auto-approve")
	p.ok("workspace", "new", "scratch")
	p.addRoot("copy", byWorkspace+counter)
	p.stops(backend.ErrSharedState, "apply", "-auto-approve")
	p.write("live/BUILD", `tf_root_module(name = "prod", module = ":m", workspace = "scratch")`)
	p.want(0, "1 to destroy", "plan")
}

func TestCopyOfAURLWithAQuery(t *testing.T) {
	p := withTerraform(t)
	block := backendBlock("http", `address = "`+p.serveStates()+`/s?key=db"`)
	p.addRoot("live", block+counter+keyed("1"))
	p.sync()
	p.ok("apply", "-auto-approve")
	p.addRoot("copy", block+counter)
	p.sync()
	p.stops(backend.ErrSharedState, "apply", "-auto-approve")
	p.stdin = encode(step.Request{Action: step.Plan, Shared: t.TempDir()})
	p.stops(backend.ErrSharedState, step.Command)
}

func TestNoMigrationIsAdvisedFromTheURLOfAnotherRoot(t *testing.T) {
	p := withTerraform(t)
	server := p.serveStates()
	block := func(name string) string { return backendBlock("http", `address = "`+server+"/"+name+`?a=1"`) }
	p.write("live/main.tf", block("live")+counter)
	p.rule("", "", "")
	p.ok("apply", "-auto-approve")
	p.runIn("copy")
	p.write("copy/main.tf", block("live")+keyed("1"))
	p.rule("", "", "")
	p.stops(backend.ErrSharedState, "plan")
	p.write("copy/main.tf", block("copy")+keyed("1"))
	p.stops(backend.ErrOtherOwner, "plan")
	p.ok("init", "-reconfigure")
	p.want(0, "1 to add, 0 to change, 0 to destroy", "plan")
}

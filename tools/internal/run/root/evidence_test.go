package root

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"

	"rules_tf_mirror/tools/internal/run/rollout/step"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/run/root/migration"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Other runs write to both states right after the copy.
func TestOvertakenMigration(t *testing.T) {
	p := withTerraform(t)
	var mutex sync.Mutex
	states := map[string]string{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mutex.Lock()
		defer mutex.Unlock()
		text, exists := states[r.URL.Path]
		switch body, _ := io.ReadAll(r.Body); {
		case r.Method == http.MethodPost && r.URL.Path == "/new" && !exists:
			states["/old"] = strings.ReplaceAll(states["/old"], `"one"`, `"two"`)
			states["/new"] = strings.Replace(string(body), `"name": "it"`, `"name": "of_other_run"`, 1)
		case r.Method == http.MethodPost:
			states[r.URL.Path] = string(body)
		case exists:
			_, _ = io.WriteString(w, text)
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	p.write("live/backend.tf", backendBlock("http", ""))
	p.rule("address", server.URL+"/old", "")
	p.ok("apply", "-auto-approve")
	p.rule("address", server.URL+"/new", "")
	migrate := []string{"init", "-force-copy", "-from=http:" + server.URL + "/old"}
	p.stops(migration.ErrUnconfirmed, migrate...)
	p.stops(backend.ErrMigration, migrate...)

	// The steps that both errors print.
	p.rule("address", server.URL+"/old", "")
	code, old, err := p.run("state", "pull")
	if code != 0 || err != nil {
		t.Fatal(code, err, old)
	}
	p.write("old.tfstate", old[strings.Index(old, "{"):])
	p.rule("address", server.URL+"/new", "")
	p.ok("init", "-reconfigure")
	p.want(0, "of_other_run", "state", "pull")
	p.ok("state", "push", "-force", "old.tfstate")
	p.unchanged("-var=text=two")
}

func TestUnreadableFormerState(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock("http", `address = "`+p.serveStates()+`/old"`))
	p.rule("", "", "")
	p.commit()
	p.write("live/backend.tf", backendBlock("local", ""))
	p.stops(backend.ErrBypassedState, "plan")
	p.commit()
	p.want(0, "abandoned_states", "plan")
	p.Setenv("TF_WORKSPACE", "pr-123")
	p.want(0, "abandoned_states", "plan")
}

func TestDeletedRootIsContinuedOnlyInOneChange(t *testing.T) {
	const legacy = `tf_root_module(name = "legacy", module = ":m", backend_config = {"path": "../legacy.tfstate"})` + "\n"
	for name, hasCoexisted := range map[string]bool{"side by side": true, "at once": false} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			p.write("live/backend.tf", backendBlock("local", ""))
			p.write("legacy.tfstate", `{"version": 4, "serial": 3, "lineage": "x", "resources": [
				{"mode": "managed", "type": "terraform_data", "name": "it", "instances": [{"attributes": {"id": "1"}}]}]}`)
			p.rule("path", "../prod.tfstate", "")
			own := fsutil.Load("live/BUILD")
			p.write("live/BUILD", legacy)
			p.commit()
			if hasCoexisted {
				p.write("live/BUILD", legacy+own)
				p.commit()
			}
			p.write("live/BUILD", own)
			p.commit()
			if hasCoexisted {
				p.want(0, "1 to add", "plan")
			} else {
				p.stops(backend.ErrBypassedState, "plan")
			}
		})
	}
}

func TestTeardownBesidePossibleTwin(t *testing.T) {
	p := withTerraform(t)
	block := backendBlock("local", `workspace_dir = "../states"`+"\n"+`path = "../default.tfstate"`)
	p.write("live/main.tf", block+counter)
	p.rule("", "", "")
	p.commit()
	p.must(os.CopyFS("dev", os.DirFS("live")))
	p.runIn("dev")
	for _, workspace := range []string{"dev", "qa"} {
		p.must(os.MkdirAll("states/"+workspace, 0o755))
		p.Setenv("TF_WORKSPACE", workspace)
		p.ok("plan")
		p.ok("apply")
	}
	p.Setenv("TF_WORKSPACE", "dev")
	p.want(0, "1 destroyed", "destroy", "-auto-approve")

	p.commit()
	p.forget()
	p.Setenv("TF_WORKSPACE", "qa")
	p.write("dev/main.tf", block)
	p.want(0, "//live:prod", "plan") // in a warning
}

func TestTwinThatUsesAnotherState(t *testing.T) {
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
func TestTwinSearchOfManyRoots(t *testing.T) {
	p := withTerraform(t)
	block := backendBlock("local", `workspace_dir = "../states"`+"\n"+`path = "../default.tfstate"`)
	p.Setenv("TF_WORKSPACE", "prod")
	p.write("live/main.tf", block+counter)
	p.rule("", "", "")
	p.plainApply()
	p.runIn("copy")
	p.write("copy/main.tf", block+keyed("1"))
	p.rule("", "", "")
	shared := t.TempDir()
	p.stdin = encode(step.Request{Action: step.Plan, Shared: shared})
	p.stops(backend.ErrSharedState, step.Command)
	if !fsutil.Exists(shared + "/outlines.json") {
		t.Error("the evaluation is not shared")
	}
}

func TestCopyOfRootThatHasSwitched(t *testing.T) {
	block := backendBlock("local", `workspace_dir = "../states"`+"\n"+`path = "../a.tfstate"`)
	start := func(t *testing.T, command ...string) *project {
		p := withTerraform(t)
		p.write("live/main.tf", block+counter+keyed("1"))
		p.rule("", "", "")
		p.ok("apply", "-auto-approve")
		p.commit()
		p.ok(command...)
		p.runIn("copy")
		p.write("copy/main.tf", block+counter)
		p.rule("", "", "")
		p.stops(backend.ErrSharedState, "apply", "-auto-approve")
		return p
	}
	t.Run("workspace", func(t *testing.T) {
		p := start(t, "workspace", "new", "scratch")
		p.commit()
		p.write("copy/main.tf", block+`resource "terraform_data" "other" {}`)
		p.stops(backend.ErrSharedState, "apply", "-auto-approve")
		p.write("live/BUILD", `tf_root_module(name = "prod", module = ":m", workspace = "scratch")`)
		p.want(0, "2 to destroy", "plan")
	})
	t.Run("settings", func(t *testing.T) {
		p := start(t, "init", "-reconfigure", "-backend-config=path=../b.tfstate")
		p.write("live/BUILD", `tf_root_module(name = "prod", module = ":m", backend_config = {"path": "../b.tfstate"})`)
		p.want(0, "1 to destroy", "plan")
	})
}

// possibleTwins is a block whose roots a selected workspace may tell apart.
var possibleTwins = backendBlock("local", `workspace_dir = "../states"`+"\n"+`path = "../default.tfstate"`)

func TestNewRootRepairsItsFailedApply(t *testing.T) {
	p := withTerraform(t)
	p.write("live/main.tf", possibleTwins+counter)
	p.rule("", "", "")
	p.commit()
	p.runIn("staging")
	p.write("staging/main.tf", possibleTwins+"resource \"terraform_data\" \"it\" {\nprovisioner \"local-exec\" { command = \"false\" }\n}\n")
	p.rule("", "", "")
	p.ok("workspace", "new", "staging")
	p.want(1, "", "apply", "-auto-approve")
	p.want(0, "1 destroyed", "destroy", "-auto-approve")
}

func TestCopyOfRootThatHasMoved(t *testing.T) {
	p := withTerraform(t)
	p.Setenv("TF_WORKSPACE", "prod")
	p.write("live/main.tf", possibleTwins+counter+keyed("1"))
	p.rule("", "", "")
	p.plainApply()
	p.commit()
	p.moveTo("app")
	p.runIn("copy")
	p.write("copy/main.tf", possibleTwins+counter)
	p.rule("", "", "")
	p.stops(backend.ErrSharedState, "apply", "-auto-approve")
}

func TestCopyWhoseOutlineDoesNotShowItsState(t *testing.T) {
	for name, block := range map[string]func(*project) string{
		"URL with a query": func(p *project) string { return backendBlock("http", `address = "`+p.serveStates()+`/s?key=db"`) },
		"directory of workspaces": func(p *project) string {
			p.Setenv("TF_WORKSPACE", "prod")
			return backendBlock("local", `workspace_dir = "../states"`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			block := block(p)
			p.write("live/main.tf", block+counter+keyed("1"))
			p.rule("", "", "")
			p.ok("apply", "-auto-approve")
			p.commit()
			p.runIn("copy")
			p.write("copy/main.tf", block+counter)
			p.rule("", "", "")
			p.stops(backend.ErrSharedState, "apply", "-auto-approve")
			p.runIn("live")
			p.unchanged()
			p.runIn("copy")
			if name == "URL with a query" { // which leaves no doubt, also once the copy is no longer new
				p.commit()
			}
			p.stdin = encode(step.Request{Action: step.Plan, Shared: t.TempDir()})
			p.stops(backend.ErrSharedState, step.Command)
		})
	}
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

func TestRefusedPlanClaimsNoState(t *testing.T) {
	p := withTerraform(t)
	for dir, resources := range map[string]string{"live": counter, "copy": keyed("1")} {
		p.runIn(dir)
		p.write(dir+"/main.tf", possibleTwins+resources)
		p.rule("", "", "")
		p.ok("plan", "-out="+dir+".tfplan")
	}
	p.runIn("live")
	p.ok("apply", "live.tfplan")
	p.runIn("copy")
	p.want(1, "", "apply", "copy.tfplan")
	p.stops(backend.ErrSharedState, "apply", "-auto-approve")
}

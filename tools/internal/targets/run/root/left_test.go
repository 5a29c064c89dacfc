package root

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/neighbors"
)

// rule writes the target's BUILD file, with a setting of backend_config unless that is empty.
func (p *project) rule(setting, value, attributes string) {
	p.BackendConfig = nil
	if setting != "" {
		p.BackendConfig = tfcli.Settings{setting: value}
		attributes += fmt.Sprintf("backend_config = {%q: %q}", setting, value)
	}
	text := fmt.Sprintf("tf_root_module(name = %q, module = \":m\", %s)\n", bazellabel.Name(p.Label), attributes)
	p.write(bazellabel.Package(p.Label)+"/BUILD", text)
}

func (p *project) git(args ...string) {
	p.Helper()
	_, err := git.Runner{Dir: p.checkout}.Run(p.Context(), args...)
	p.must(err)
}

func (p *project) commit() {
	p.write(".gitignore", "*.tfstate*\n.terraform/\n")
	p.git("init", "-q")
	p.git("add", "-A")
	p.git("commit", "-qm", "change")
}

// serveStates starts an http backend, and returns its address.
func (p *project) serveStates() string {
	var states sync.Map
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			text, _ := io.ReadAll(r.Body)
			states.Store(r.URL.Path, text)
		} else if text, ok := states.Load(r.URL.Path); ok {
			_, _ = w.Write(text.([]byte))
		} else {
			http.NotFound(w, r)
		}
	}))
	p.Cleanup(server.Close)
	return server.URL
}

// sync updates the inventory as sync does for hand-written rules.
func (p *project) sync() {
	p.Helper()
	old, _, err := inventory.Read(p.checkout)
	p.must(err)
	evaluator := deployment.NewEvaluator(p.checkout, p.tool)
	evaluated := evaluator.EvaluateAll(neighbors.Written(p.checkout))
	var roots []inventory.Root
	for _, e := range inventory.Of(evaluated).Roots {
		roots = append(roots, inventory.Root{Entry: e, HasRule: true})
	}
	outcome := inventory.Unsynced(roots)
	outcome.Shared = evaluator.FindShared(evaluated, nil)
	p.write(inventory.FileName, string(inventory.CompareAll(old, roots).Record(outcome).Format()))
}

func TestEditedKeyInFreshCheckout(t *testing.T) {
	p := withTerraform(t)
	url := p.serveStates()
	p.write("live/backend.tf", backendBlock("http", ""))
	p.rule("address", url+"/unused", "")
	p.sync()
	p.rule("address", url+"/old", "") // corrected before the first apply
	p.sync()
	p.ok("apply", "-auto-approve")

	p.rule("address", url+"/new", "")
	p.forget()
	p.stdin = encode(step.Request{Action: step.Plan})
	_, out, err := p.run(step.Command)
	if want := encode(step.Response{Failed: true, Explained: []string{url + "/old"}}); err == nil || !strings.Contains(out, want) {
		t.Errorf("the step has ended with %v, and printed:\n%s\nwant %s", err, out, want)
	}
	p.stdin = ""
	p.stops(backend.ErrBypassedState, "plan", "-out=refused.tfplan")
	if fsutil.Exists("refused.tfplan") {
		t.Error("the refused plan is left")
	}
	p.rule("address", url+"/old", "") // as --moved would
	p.ok("plan", "-detailed-exitcode")
	p.rule("address", url+"/new", "")
	p.forget()
	p.sync()
	p.moveTo("moved")
	p.stops(backend.ErrBypassedState, "plan")
	p.sync()
	from := "-from=http:" + url + "/old"
	if message := p.stops(backend.ErrBypassedState, "apply", "-auto-approve"); !strings.Contains(message, from) {
		t.Error(message)
	}
	p.rule("address", url+"/new", fmt.Sprintf("abandoned_states = [%q], ", url+"/old"))
	p.ok("plan")

	p.rule("address", url+"/new", "")
	p.ok("init", "-force-copy", from)
	p.ok("destroy", "-auto-approve")
	p.want(0, "1 to add", "plan") // the former state is a stale copy now
}

// Without an inventory, the rules of the last commit take its place.
func TestRewrittenAndRenamedRoot(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock("local", ""))
	p.write("live/main.tf", `resource "terraform_data" "it" { count = 1 }`)
	p.rule("path", "../old.tfstate", "")
	p.ok("apply", "-auto-approve")
	p.commit()
	p.must(os.RemoveAll("live"))
	p.runIn("web")
	p.Label = "//web:production"
	p.write("web/main.tf", backendBlock("local", "")+`resource "terraform_data" "unrelated" {}`)
	p.rule("path", "../new.tfstate", "")
	p.want(0, "old.tfstate", "plan") // in a warning
	p.write("web/main.tf", backendBlock("local", "")+`resource "terraform_data" "it" { for_each = toset(["a]"]) }`)
	p.stops(backend.ErrBypassedState, "plan")
	p.stops(backend.ErrBypassedState, "apply", "-auto-approve")
}

func TestUnreadableLeftState(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock("http", `address = "`+p.serveStates()+`/old"`))
	p.rule("", "", "")
	p.sync()
	p.write("live/backend.tf", backendBlock("local", ""))
	p.stops(backend.ErrBypassedState, "plan")
	p.sync()
	p.stops(backend.ErrBypassedState, "plan")
	p.Setenv("TF_WORKSPACE", "pr-123")
	p.want(0, "abandoned_states", "plan")
}

func TestLocalStateAfterAPulledMove(t *testing.T) {
	p := withTerraform(t)
	p.addLocalRoot("live", "")
	p.sync()
	p.ok("apply", "-auto-approve")
	p.moveTo("web")
	p.sync()
	p.unchanged()
	p.must(os.Mkdir("live", 0o755), os.Rename("web/terraform.tfstate", "live/terraform.tfstate"))
	p.stops(backend.ErrBypassedState, "apply", "-auto-approve")
}

// The state has come along, and the variables that name its resources have not.
func TestMoveWithoutTheGeneratedVariables(t *testing.T) {
	p := withTerraform(t)
	generate := func(name string) {
		p.Values = p.runfile(name+".json", fmt.Sprintf(`{"text": %q}`, name))
		p.write(name+"/BUILD", "# Environment prod of tf:environments, which sets tfvars.\n"+
			fmt.Sprintf(`tf_root_module(name = "prod", module = ":m", tfvars = {"text": %q})`, name))
		p.sync()
	}
	p.write("live/main.tf", backendBlock("local", "")+counter+keyed("var.text"))
	generate("live")
	p.ok("apply", "-auto-approve")
	p.moveTo("web")
	generate("web")
	if message := p.stops(backend.ErrBypassedState, "apply", "-auto-approve"); !strings.Contains(message, "--moved=//live:prod=//web:prod") {
		t.Error(message)
	}
}

func TestEditedEntrySendsNothingToAnotherServer(t *testing.T) {
	p := withTerraform(t)
	var requests atomic.Int32
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	defer other.Close()
	url := p.serveStates()
	p.write("live/backend.tf", backendBlock("http", `username = "a"`+"\n"+`password = "made-up"`))
	p.rule("address", url+"/old", "")
	p.sync()
	p.rule("address", url+"/new", "")
	p.sync()
	p.write(inventory.FileName, strings.ReplaceAll(fsutil.Load(inventory.FileName), url+"/old", other.URL+"/old"))
	p.stops(backend.ErrBypassedState, "plan")
	if n := requests.Load(); n > 0 {
		t.Errorf("the other server got %d requests", n)
	}
}

func TestPlanWithABrokenInventory(t *testing.T) {
	p := withTerraform(t)
	p.rule("", "", "")
	p.write(inventory.FileName, "{")
	p.stops(inventory.ErrInvalid, "apply", "-auto-approve")
	p.plainApply()
	p.want(0, inventory.FileName, "plan", "-var=text=two") // in a warning
}

func TestContestedRootStops(t *testing.T) {
	p := withTerraform(t)
	p.rule("", "", "")
	contested := inventory.Inventory{Roots: []inventory.Entry{{Label: "//db:prod", ClaimedBy: []string{"//cache:prod", p.Label}}}}
	p.write(inventory.FileName, string(contested.Format()))
	p.stops(backend.ErrSharedState, "plan")
	p.stops(backend.ErrSharedState, "apply", "-auto-approve")
}

func TestCopiedEncryptedState(t *testing.T) {
	p := withTofu(t)
	p.write("live/encryption.tf", encryption)
	p.Values = p.runfile("values.json", `{"phrase": "nothing that is secret"}`)
	p.rule("", "", "")
	p.ok("apply", "-auto-approve")
	copied := fsutil.Load("live/terraform.tfstate")
	p.ok("apply", "-auto-approve", "-var=text=two")
	p.must(os.CopyFS("copy", os.DirFS("live")))
	p.write("copy/terraform.tfstate", copied)
	p.runIn("copy")
	p.stops(backend.ErrCopiedState, "plan")
}

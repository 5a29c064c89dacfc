package root

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// rule writes the target's BUILD file, with a setting of backend_config unless that is empty.
func (p *project) rule(setting, value, attributes string) {
	p.BackendConfig = nil
	if setting != "" {
		p.BackendConfig = tfcli.Settings{setting: value}
		attributes += fmt.Sprintf("backend_config = {%q: %q}", setting, value)
	}
	text := fmt.Sprintf("tf_root_module(name = %q, module = \":m\", %s)\n", deployment.Name(p.Label), attributes)
	p.write(deployment.Package(p.Label)+"/BUILD", text)
}

func (p *project) git(args ...string) {
	p.Helper()
	_, err := git.Runner{Dir: p.checkout, Flags: []string{"-c", "user.name=a", "-c", "user.email=a"}}.Run(p.Context(), args...)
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

func TestEditedKeyInFreshCheckout(t *testing.T) {
	p := withTerraform(t)
	url := p.serveStates()
	p.write("live/backend.tf", backendBlock("http", ""))
	p.rule("address", url+"/unused", "")
	p.commit()
	p.rule("address", url+"/old", "")
	p.ok("apply", "-auto-approve")
	p.commit()

	p.rule("address", url+"/new", "")
	p.forget()
	p.stops(backend.ErrBypassedState, "plan", "-out=refused.tfplan")
	if fsutil.Exists("refused.tfplan") {
		t.Error("the refused plan is left")
	}
	p.commit()
	p.must(os.Rename("live", "moved"))
	p.runIn("moved")
	p.must(os.Remove("moved/BUILD"))
	p.commit()
	p.rule("address", url+"/new", "")
	p.commit()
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

func TestRewrittenAndRenamedRoot(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock("local", ""))
	p.rule("path", "../old.tfstate", "")
	p.ok("apply", "-auto-approve")
	p.commit()
	p.must(os.RemoveAll("live"))
	p.runIn("web")
	p.Label = "//web:production"
	p.write("web/main.tf", backendBlock("local", "")+`resource "terraform_data" "unrelated" {}`)
	p.rule("path", "../new.tfstate", "")
	p.ok("plan")
	p.write("web/main.tf", backendBlock("local", "")+"locals {\na = 1\nb = 2\n}\n"+`resource "terraform_data" "it" {}`)
	p.stops(backend.ErrBypassedState, "plan")
}

func TestCopyWithTheKeyOfItsOriginal(t *testing.T) {
	p := withTerraform(t)
	block := backendBlock("local", `path = "../shared.tfstate"`)
	p.write("live/backend.tf", block)
	p.rule("", "", "")
	p.ok("apply", "-auto-approve")

	p.runIn("copy")
	p.write("copy/main.tf", block+counter)
	p.rule("", "", "")
	p.ok("apply", "-auto-approve") // it changes nothing
	p.write("copy/main.tf", block+keyed("1"))
	p.stops(backend.ErrSharedState, "plan")
	p.stops(backend.ErrSharedState, "apply", "-auto-approve")
	p.stops(backend.ErrSharedState, "destroy", "-auto-approve")

	p.runIn("live")
	p.want(0, "1 changed", "apply", "-auto-approve", "-var=text=two")
	p.forget()
	p.unchanged("-var=text=two")
	p.stops(backend.ErrSharedState, "plan")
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
func TestPossibleTwin(t *testing.T) {
	p := withTerraform(t)
	block := backendBlock("local", `workspace_dir = "../states"`+"\n"+`path = "../default.tfstate"`)
	p.Setenv("TF_WORKSPACE", "prod")
	p.write("live/main.tf", block+counter+keyed("1"))
	p.rule("", "", "")
	p.ok("apply", "-auto-approve")
	p.commit()
	p.must(os.CopyFS("copy", os.DirFS("live")))
	p.forget()
	p.write("live/main.tf", block+counter+keyed("2"))
	p.want(0, "1 destroyed", "apply", "-auto-approve")
	p.runIn("copy")
	p.stops(backend.ErrSharedState, "apply", "-auto-approve")
	p.commit()
	p.write("copy/main.tf", block+`resource "terraform_data" "other" {}`)
	p.stops(backend.ErrSharedState, "plan")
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

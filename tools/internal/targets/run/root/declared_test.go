package root

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
)

func TestDeclaredSettings(t *testing.T) {
	withBoth(t, func(p *project) {
		p.write("live/backend.tf", backendBlock("local", ""))
		p.plain("init", "-backend-config=path=other.tfstate")
		p.plain("apply", "-auto-approve")
		p.plain("plan", "-var=text=two", "-out=../other.tfplan")
		p.plain("workspace", "new", "other")
		other := fsutil.Load("live/other.tfstate")

		p.BackendFiles = []string{p.runfile("prod.tfbackend", "\ufeffpath = \"prod.tfstate\"\r\n")}
		p.want(0, "State: local live/prod.tfstate (workspace default)", "apply", "-auto-approve")
		p.stops(backend.ErrContradiction, "apply", "other.tfplan")
		p.stops(backend.ErrContradiction, "apply", "-auto-approve", "-state=live/other.tfstate")
		p.stops(backend.ErrContradiction, "init", "-reconfigure", "-backend-config=path=other.tfstate")
		p.stops(backend.ErrContradiction, "workspace", "select", "other")
		for name, value := range map[string]string{"TF_WORKSPACE": "other", "TF_CLI_ARGS_init": "-backend-config=path=other.tfstate"} {
			p.Setenv(name, value)
			p.stops(backend.ErrContradiction, "plan")
			p.Setenv(name, "")
		}

		// backend_config wins, and an edit migrates nothing.
		p.BackendConfig = tfcli.Settings{"path": "moved.tfstate"}
		p.Setenv("TF_CLI_ARGS_init", "-force-copy")
		p.stops(session.ErrInit, "apply", "-auto-approve")
		p.wantStates("live/other.tfstate", "live/prod.tfstate")
		p.ok("init", "-migrate-state", "-force-copy")
		p.forget()
		p.unchanged()
		if fsutil.Load("live/other.tfstate") != other {
			p.Error("the plain tool's state has changed")
		}
	})
}

func TestDeclaredWorkspace(t *testing.T) {
	for name, block := range map[string]string{"implicit": "", "block": backendBlock("local", "")} {
		t.Run(name, func(t *testing.T) {
			withBoth(t, func(p *project) {
				p.write("live/backend.tf", block)
				for _, name := range []string{"dev", "prod"} { // init treats a backend with only the default workspace differently
					p.Label = "//live:" + name
					p.Workspace = name
					p.Setenv("TF_WORKSPACE", name)
					if message := p.stops(backend.ErrWorkspaceGone, "plan"); !strings.Contains(message, "workspace new "+name) {
						p.Error(message)
					}
					if fsutil.Exists("live/terraform.tfstate.d/" + name) {
						p.Fatal("the workspace was created")
					}
					p.ok("workspace", "new", name)
					p.want(0, "1 added", "apply", "-auto-approve")
				}
				p.must(os.Unsetenv("TF_WORKSPACE"))
				p.forget()
				p.unchanged()

				p.Workspace = "dev"
				p.stops(backend.ErrWorkspaceConflict, "plan")
				p.ok("workspace", "select", "-or-create", "dev")
				p.unchanged()
				p.wantStates("live/terraform.tfstate.d/dev/terraform.tfstate", "live/terraform.tfstate.d/prod/terraform.tfstate")

				p.Workspace = "qa"
				p.ok("workspace", "select", "-or-create", "qa")
				if !fsutil.Exists("live/terraform.tfstate.d/qa") {
					p.Error("the workspace was not created")
				}
			})
		})
	}
}

// A root that has followed the plain tool's workspace does not leave it unnoticed.
func TestNewlyDeclared(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock("local", ""))
	p.plain("init")
	p.plain("workspace", "new", "prod")
	p.ok("apply", "-auto-approve")
	p.BackendConfig = tfcli.Settings{"path": "terraform.tfstate"}
	p.ok("workspace", "list")
	p.stops(backend.ErrWorkspaceConflict, "apply", "-auto-approve")
	p.Workspace = "prod"
	p.unchanged()
}

// A URL with a query is an unknown address.
func TestPlanOfUnknownState(t *testing.T) {
	p := withTerraform(t)
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	p.write("live/backend.tf", backendBlock("http", ""))
	for _, name := range []string{"dev", "prod"} {
		p.Label = "//live:" + name
		p.BackendConfig = tfcli.Settings{"address": server.URL + "/state?name=" + name}
		p.ok("plan", "-out="+name+".tfplan")
	}
	p.stops(backend.ErrContradiction, "apply", "dev.tfplan")
	p.ok("apply", "prod.tfplan")
}

func TestDeclaredAndStaged(t *testing.T) {
	p := withTerraform(t)
	p.Label = "//envs:prod"
	p.BackendConfig = tfcli.Settings{"path": "prod.tfstate"}
	if _, _, err := p.run("plan"); err == nil {
		t.Error("backend_config is ignored without a backend block")
	}
	p.write("live/backend.tf", backendBlock("local", ""))
	p.ok("plan")
	p.want(0, "1 added", "apply")
	p.forget()
	p.unchanged()
	p.wantStates("envs/prod.tfstate")
}

func TestCheckoutBehindLink(t *testing.T) {
	p := withTerraform(t)
	p.write("live/main.tf", keyed("abspath(path.module)"))
	link := p.top + "/link"
	p.must(os.Symlink(p.checkout, link))
	p.Chdir(link + "/live")
	p.plainInShell("apply", "-auto-approve")
	p.stops(session.ErrOtherSpelling, "apply", "-auto-approve")
	p.Setenv("TFMIRROR_CHECKOUT", link)
	p.unchanged()
	p.Setenv("TFMIRROR_CHECKOUT", p.checkout)
	p.want(0, "1 destroyed", "apply", "-auto-approve")
	p.Setenv("TFMIRROR_CHECKOUT", "")
	p.unchanged()
}

// plainInShell runs the tool itself in the test's working directory, as that is spelled.
func (p *project) plainInShell(args ...string) {
	p.Helper()
	if out, err := exec.CommandContext(p.Context(), p.program, args...).CombinedOutput(); err != nil {
		p.Fatalf("plain %q: %v\n%s", args, err, out)
	}
}

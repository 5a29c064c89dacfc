package root

import (
	"archive/tar"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"strings"
	"sync"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

func TestGeneratedImportConfiguration(t *testing.T) {
	p := withTerraform(t)
	p.useProviders("random")
	p.write("live/main.tf", "provider \"random\" {}\nimport {\nto = random_integer.n\nid = \"4,1,9\"\n}\n")
	p.ok("plan", "-generate-config-out=live/imported.tf")
	p.want(0, "1 imported", "apply", "-auto-approve")
	p.wantStates("live/terraform.tfstate")
}

// A saved plan that was applied in part is not applied again.
func TestPartlyAppliedPlan(t *testing.T) {
	p := withTerraform(t)
	p.write("live/main.tf", "resource terraform_data bad {\nprovisioner \"local-exec\" { command = \"echo ran >> ../runs; false\" }\n}\n")
	p.ok("plan")
	p.want(1, "local-exec", "apply")
	if code, _, err := p.run("apply", "-input=false"); code == 0 && err == nil {
		t.Error("the second apply succeeds")
	}
	if runs := fsutil.Load("runs"); runs != "ran\n" {
		t.Errorf("the provisioner wrote %q, want one line", runs)
	}
}

// A plan that refers to a built file is applied in a checkout where nothing has run.
func TestBuiltFileInFreshCheckout(t *testing.T) {
	p := withTerraform(t)
	p.Deps = map[string]any{"zip": p.runfile("_main/lambda/fn.zip", "code")}
	p.Values = p.runfile("prod.tfvars.json", `{"zip": "../lambda/fn.zip"}`)
	p.write("live/main.tf",
		"variable zip {}\nresource terraform_data fn {\nprovisioner \"local-exec\" { command = \"grep code ${var.zip}\" }\n}")
	p.ok("plan", "-out=ci.tfplan")
	p.forget()
	p.want(0, "1 added", "apply", "ci.tfplan")
	p.unchanged()
}

func TestTofuFileReplacesTerraformFile(t *testing.T) {
	p := withTofu(t)
	p.write("live/main.tf", backendBlock("local", `path = "hidden.tfstate"`)+`resource "absent_thing" "it" {}`)
	p.write("live/main.tofu", counter)
	p.plainApply()
	p.unchanged()
}

// The path of Consul is a key, which is not resolved like the path of the local backend.
func TestConsulPathIsAKey(t *testing.T) {
	p := withTerraform(t)
	var requested sync.Map
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requested.Store(r.URL.Path, true)
		w.Header().Set("X-Consul-Index", "1")
		w.Header().Set("X-Consul-LastContact", "0")
		w.WriteHeader(http.StatusNotFound)
	}))
	defer server.Close()
	p.write("live/backend.tf", backendBlock("consul", fmt.Sprintf("address = %q\nlock = false", server.Listener.Addr())))
	p.InPlace = new(false)
	p.ok("init", "-backend-config=path=team/prod")
	requested.Clear()
	p.want(0, "1 to add", "plan")
	if _, ok := requested.Load("/v1/kv/team/prod"); !ok {
		t.Error("the plan did not read the key team/prod")
	}
}

// A remote run gets the content of files, not links. It is speculative: a workspace with a VCS connection allows no other.
func TestRemoteRunUpload(t *testing.T) {
	for name, block := range map[string]string{"cloud": "cloud", "remote": `backend "remote"`} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			var uploaded sync.Map
			server := httptest.NewServer(remoteRunHandler(&uploaded))
			defer server.Close()
			host := server.Listener.Addr().String()
			p.must(fsutil.Save(p.top+"/cli.tfrc", fmt.Sprintf(`credentials %q { token = "test" }
host %[1]q { services = { "tfe.v2" = %[2]q, "tfe.v2.1" = %[2]q } }`, host, server.URL+"/api/v2/")))
			p.write("live/backend.tf", fmt.Sprintf("terraform {\n%s {\nhostname = %q\norganization = \"acme\"\nworkspaces { name = \"app\" }\n}\n}",
				block, host))
			p.want(1, "no-runs-here", "plan")
			if got, _ := uploaded.Load("main.tf"); got != counter {
				t.Errorf("uploaded main.tf: %q", got)
			}
		})
	}
}

// remoteRunHandler is HCP Terraform up to the start of a run. It stores the uploaded files by name.
func remoteRunHandler(uploaded *sync.Map) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("TFP-API-Version", "2.6")
		switch path.Base(r.URL.Path) {
		case "ping":
		case "entitlement-set":
			fmt.Fprint(w, `{"data": {"type": "entitlement-sets", "id": "org-1", "attributes": {"operations": true}}}`)
		case "app", "ws-1":
			fmt.Fprint(w, `{"data": {"type": "workspaces", "id": "ws-1", "attributes": {"name": "app", "terraform-version": "latest",
				"operations": true, "execution-mode": "remote", "permissions": {"can-queue-run": true}, "vcs-repo": {"identifier": "a/b"}}}}`)
		case "vars", "all-vars":
			fmt.Fprint(w, `{"data": []}`)
		case "configuration-versions", "cv-1":
			fmt.Fprintf(w, `{"data": {"type": "configuration-versions", "id": "cv-1",
				"attributes": {"status": "uploaded", "upload-url": "http://%s/upload"}}}`, r.Host)
		case "upload":
			if err := readUpload(r.Body, uploaded); err != io.EOF {
				http.Error(w, err.Error(), http.StatusBadRequest)
			}
		case "runs":
			http.Error(w, `{"errors": [{"title": "no-runs-here"}]}`, http.StatusUnprocessableEntity)
		default:
			http.NotFound(w, r)
		}
	}
}

// readUpload stores the files of a tar.gz until an error, which is io.EOF at its end.
func readUpload(body io.Reader, files *sync.Map) error {
	unzipped, err := gzip.NewReader(body)
	if err != nil {
		return err
	}
	for archive := tar.NewReader(unzipped); ; {
		header, err := archive.Next()
		if err != nil {
			return err
		}
		var content strings.Builder
		if _, err := io.Copy(&content, archive); err != nil {
			return err
		}
		files.Store(header.Name, content.String())
	}
}

// The attribute replaces the block, so a setting such as a lock must not vanish unnoticed.
func TestAttributeDropsSettingOfBlock(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock("local", `workspace_dir = "others"`))
	p.useLocal("prod.tfstate")
	p.want(0, "workspace_dir", "plan")
}

// Terraform does not lock its plugin cache, so roots that run in parallel must not write to it.
func TestPluginCacheIsNotWritten(t *testing.T) {
	p := withTerraform(t)
	p.useProviders("random")
	p.write("live/main.tf", `resource "random_pet" "it" {}`)
	cache := t.TempDir()
	t.Setenv("TF_PLUGIN_CACHE_DIR", cache)
	p.want(0, "1 to add", "plan")
	if entries, err := os.ReadDir(cache); err != nil || len(entries) > 0 {
		t.Errorf("the cache has %v, %v", entries, err)
	}
}

// A file in the place of the directory stops the superuser too, unlike missing permissions.
func TestUnwritableCheckout(t *testing.T) {
	p := withTerraform(t)
	p.write(target.StoreName, "")
	if _, _, err := p.run("plan"); err == nil || !strings.Contains(err.Error(), "writable checkout") {
		t.Errorf("want an error that names the fix, got %v", err)
	}
}

package module_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/support/debuglog/debuglogtest"
)

// A repository that a host block names is neither recorded nor printed, and its recorded commit can be fetched.
func TestRepositoryBehindHostBlock(t *testing.T) {
	debuglogtest.Forbid(t, "s3cret")
	const name = "registry.acme.dev/acme/net/aws"
	w := moduletest.New(t, provider.OpenTofu)
	home := t.TempDir()
	block := `host "registry.acme.dev" { services = { "modules.v1" = "https://proxy.acme.dev/v1/modules/" } }`
	if err := os.WriteFile(filepath.Join(home, ".tofurc"), []byte(block), 0o644); err != nil {
		t.Fatal(err)
	}
	w.Environ = []string{"HOME=" + home}
	published := w.Host("proxy.acme.dev").Module("acme/net/aws")
	for version, host := range map[string]string{"1.0.0": "github.com", "2.0.0": "git.acme.dev"} {
		repository := w.Host(host).Repository("s3cret/net")
		commit := repository.Commit(registry.Files{"main.tf": ""})
		repository.Tag("v1", commit)
		published.Version(version, "git::"+repository.URL()+"?ref=v1")
		recorded := w.Package(name + " " + version)
		if !recorded.LacksURL() || recorded.Commit != commit {
			t.Errorf("%s: recorded %+v", host, recorded)
		}
		repository.Tag("v1", repository.Commit(registry.Files{"main.tf": "# moved"}))
		file, err := module.Fetch(t.Context(), w.Source, w.Tool, name+"/"+version, recorded, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		if err := module.Install(file.Path, recorded, filepath.Join(t.TempDir(), "net")); err != nil {
			t.Errorf("%s: %v", host, err)
		}
	}
	for _, location := range []string{"git::https://git.acme.dev/s3cret/gone.git", "https://git.acme.dev/s3cret/page"} {
		published.Version("3.0.0", location)
		if err := w.Resolve([]string{name + " 3.0.0"}).Answers[0].Err; err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %v", location, err)
		}
	}
}

// The lockfile may have been edited, so Git goes where the registry says.
func TestRecordedRepositoryIsNotContacted(t *testing.T) {
	const name = "registry.acme.dev/acme/net/aws"
	w := moduletest.New(t, provider.OpenTofu)
	repository := w.Host("git.acme.dev").Repository("acme/net")
	repository.Tag("v1", repository.Commit(registry.Files{"main.tf": ""}))
	w.Host("registry.acme.dev").Module("acme/net/aws").Version("1.0.0", "git::"+repository.URL()+"?ref=v1")
	recorded := w.Package(name + " 1.0.0")
	recorded.Repository = w.Host("other.acme.dev").Repository("acme/empty").URL()
	file, err := module.Fetch(t.Context(), w.Source, w.Tool, name+"/1.0.0", recorded, t.TempDir())
	if err != nil || file.SHA256 != recorded.SHA256 {
		t.Fatalf("%+v, %v", file, err)
	}
	for _, request := range w.Requests() {
		if request.Host == "other.acme.dev" {
			t.Errorf("requested %+v", request)
		}
	}
}

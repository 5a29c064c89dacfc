package e2e

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/workspace"
)

// A network mirror, and a filesystem mirror that terraform itself wrote into the workspace. The registries are never
// asked. A mirror has no signatures, which a warning says.
func TestMirrors(t *testing.T) {
	t.Parallel()
	terraform := terraformWithRegistry(t)
	p := newProject(t, workspace.Module{
		Mirror: []string{"acme/random:~> 3.1.0", "registry.acme.dev/acme/widget:~> 1.4"},
		Attrs:  []string{fmt.Sprintf("platforms = [%q]", hostPlatform())},
		Deps: []string{
			`tf.source(filesystem_mirror = "//third_party/providers:BUILD.bazel", include = ["registry.acme.dev/*/*"])`,
			`tf.source(network_mirror = "https://mirror.example.com/providers/", exclude = ["registry.acme.dev/*/*"])`,
		},
	})
	p.reg.Host("mirror.example.com").Mirror("/providers/", p.reg.Host(terraformHost).Provider("acme/random"))
	p.write("third_party/providers/BUILD.bazel", "")
	p.write("third_party/main.tf", requiring([2]string{"registry.acme.dev/acme/widget", "1.4.0"}))
	p.tool(terraform, p.ws.Path("third_party"), p.reg.Env(),
		"providers", "mirror", "-platform="+hostPlatform(), "providers")

	p.reg.Reset()
	result := p.pass("build", mirror)
	p.wantRequests(map[string]int{registry.EndpointIndex: 1, registry.EndpointArchives: 1, registry.EndpointZip: 1})
	for _, version := range []string{"registry.acme.dev/acme/widget/1.4.0", "registry.terraform.io/acme/random/3.1.3"} {
		if tier := p.facts()["verified/"+version]["tier"]; tier != "checksum" {
			t.Errorf("the tier of %s is %v, want checksum", version, tier)
		}
	}
	if n := strings.Count(result.Stderr, "a checksum but no signature"); n != 2 {
		t.Errorf("%d warnings about missing signatures, want 2: %s", n, result)
	}
	if strings.Contains(p.lockfile(), p.scratch) {
		t.Errorf("the lockfile has a path of this machine:\n%s", p.lockfile())
	}
	p.pass("build", "--lockfile_mode=error", mirror)
	p.wantSilence()

	p.setAttribute("provider_locks_strict = True")
	p.fail([]string{`exceptions = {"registry.acme.dev/acme/widget": ["checksum"]}`}, "build", mirror)
}

// A site where only an internal mirror of everything can be reached. Bazel and the helper read the same file about it.
func TestDownloaderConfig(t *testing.T) {
	t.Parallel()
	p := newProject(t, workspace.Module{
		Mirror: []string{"registry.acme.dev/acme/widget:~> 1.4"},
		Attrs:  []string{`downloader_config = "//:downloader.cfg"`},
	})
	// Since Bazel 8 the option is called --downloader_config. Its old name is good everywhere.
	p.write(".bazelrc", "common --experimental_downloader_config=downloader.cfg\n")
	p.write("downloader.cfg", `rewrite registry.acme.dev/v1/providers/(.*) artifacts.example.com/providers/$1
rewrite registry.acme.dev/(.well-known/.*) artifacts.example.com/$1
rewrite releases.registry.acme.dev/(.*) artifacts.example.com/$1
allow artifacts.example.com
# Bazel's own modules
allow 127.0.0.1
block *
`)
	p.reg.Host(acmeHost).ServeAt("artifacts.example.com", "/providers/")
	p.setDown(true)
	p.pass("build", mirror)
	for _, request := range p.reg.Select(registry.Filter{NotEndpoint: registry.EndpointConnect}) {
		if request.Host != "artifacts.example.com" {
			t.Errorf("%s%s was asked", request.Host, request.Path)
		}
	}
	p.wantRequests(map[string]int{
		registry.EndpointDiscovery: 1, registry.EndpointVersions: 1, registry.EndpointDownload: 5,
		registry.EndpointSums: 1, registry.EndpointSignature: 1, registry.EndpointZip: 1,
	})
	if tier := p.facts()["verified/registry.acme.dev/acme/widget/1.4.0"]["tier"]; tier != "community" {
		t.Errorf("the tier is %v", tier)
	}
}

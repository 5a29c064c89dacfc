package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

const hashicorpHost = "releases.hashicorp.com"

// runs checks what a target of the hub prints, which the fixture's programs begin with their name and version.
func (p *project) runs(target, want string) {
	p.t.Helper()
	if out := p.pass("run", "@tf_toolchains//:"+target, "--", "version").Stdout; strings.TrimSpace(out) != want {
		p.t.Errorf("%s prints %q, want %q", target, out, want)
	}
}

// terraform itself: the first build verifies and records it, later ones ask nobody.
func TestTool(t *testing.T) {
	t.Parallel()
	p := newProject(t, workspace.Module{Register: true, Attrs: []string{
		`version = "~> 1.9.0"`, `other_versions = ["1.10.5", "~> 1.11.0"]`, `tool_key = "//:acme.asc"`,
	}})
	p.write("acme.asc", p.reg.DefaultKey().Armored())
	terraform := p.reg.Tool("terraform")
	chosen := terraform.Version("1.9.5", defaultPlatforms[:4]) // without windows_amd64
	terraform.Version("1.10.5", defaultPlatforms)
	terraform.Version("1.9.6-beta1", defaultPlatforms)
	terraform.Version("1.11.4", defaultPlatforms).Program(hostPlatform(), testtools.Terraform(t))

	// The publisher's server stands for one inside a company, which wants a login.
	p.reg.Host(hashicorpHost).RequireAuth(registry.Auth{User: "ci", Password: "secret"},
		registry.EndpointIndex, registry.EndpointSums, registry.EndpointSignature, registry.EndpointZip)
	if err := os.MkdirAll(filepath.Join(p.scratch, "home"), 0o755); err != nil {
		t.Fatal(err)
	}
	netrc := "machine " + hashicorpHost + "\nlogin ci\npassword secret\n"
	if err := os.WriteFile(filepath.Join(p.scratch, "home", ".netrc"), []byte(netrc), 0o600); err != nil {
		t.Fatal(err)
	}

	p.runs("terraform", "terraform v1.9.5 version")
	p.wantRequests(map[string]int{
		registry.EndpointIndex: 1, registry.EndpointSums: 3, registry.EndpointSignature: 3, registry.EndpointZip: 1,
	})
	facts := p.facts()
	for key, want := range map[string]map[string]any{
		"resolve/tool/terraform/~> 1.9.0": {"version": "1.9.5"},
		"tool/terraform/1.9.5/linux_amd64": {
			"download_url": chosen.URL("linux_amd64"), "sha256": chosen.SHA256("linux_amd64"), "tier": "community",
		},
		"tool/terraform/1.9.5/windows_amd64": {"unavailable": true},
	} {
		if diff := cmp.Diff(want, facts[key]); diff != "" {
			t.Errorf("%s (-want +got):\n%s", key, diff)
		}
	}
	p.runs("terraform/1.10.5", "terraform v1.10.5 version")
	real := p.pass("run", "@tf_toolchains//:terraform/1.11.4", "--", "version")
	if !strings.Contains(real.Stdout, "Terraform v") {
		t.Errorf("not the real terraform: %s", real)
	}
	p.fail([]string{"terraform 1.9.5 has no package for windows_amd64"},
		"build", "@tf_toolchains//:terraform/1.9.5/windows_amd64")

	// Root modules are upgraded one by one, or all for once.
	p.writeModule("live", "resource \"terraform_data\" \"it\" {}\n", `version = "~> 1.11.0"`)
	p.write("live/BUILD.bazel", p.read("live/BUILD.bazel")+`
tf_root_module(name = "old", backend = {"local": {"path": "old"}}, module = ":live")

tf_root_module(name = "new", backend = {"local": {"path": "new"}}, module = ":live", version = "1.10.5")
`)
	p.pass("test", "//live:live.validate") // with the real one
	p.fail([]string{"//live:old has no version, but its module is tested with version ~> 1.11.0", `version = "~> 1.11.0",`},
		"build", "//live:old")
	p.pass("build", "//live:new") // another one on purpose
	p.replace("live/BUILD.bazel", `version = "~> 1.11.0"`, "")
	for _, c := range []struct{ want, target, flag string }{
		{"v1.9.5", "old", ""}, {"v1.10.5", "new", ""}, {"v1.10.5", "old", "--@rules_tf_mirror//tf:version=1.10.5"},
	} {
		args := append(strings.Fields(c.flag), "//live:"+c.target, "--", "version")
		if out := p.pass("run", args...).Stdout; !strings.Contains(out, "terraform "+c.want) {
			t.Errorf("%v prints %q, want %s", args, out, c.want)
		}
	}
	served := p.pass("run", "--@rules_tf_mirror//tf:version=1.10.5", "@tf_toolchains//:with_mirror", "--", "terraform", "version")
	if !strings.Contains(served.Stdout, "terraform v1.10.5") {
		t.Errorf("with_mirror does not follow the flag: %s", served)
	}
	p.replace("live/BUILD.bazel", `version = "1.10.5"`, `version = "1.2.3"`)
	p.fail([]string{"terraform version is unavailable", "~> 1.9.0, 1.10.5, ~> 1.11.0"}, "run", "//live:new")
	p.replace("live/BUILD.bazel", `backend = {"local": {"path": "old"}}, `, "")
	p.replace("live/BUILD.bazel", `{"path": "new"}`, `{"path": "terraform.tfstate"}`)
	p.fail([]string{`backend = {"local": {"path": "old.tfstate"}}`}, "build", "//live:old")
	p.replace("live/BUILD.bazel", `{"path": "terraform.tfstate"}`, `{"path": "new"}`)
	p.replace("live/BUILD.bazel", `"old", `, `"old", backend = {"local": {"workspace_dir": "new.d"}}, `)
	p.fail([]string{"would share their state"}, "build", "//live:old") // that of all workspaces but default

	// Another machine, without a network.
	p.pass("mod", "deps")
	lock := p.lockfile()
	p.reg.Host(hashicorpHost).SetDown(true)
	p.reg.Reset()
	p.newOutputBase("second")
	p.runs("terraform", "terraform v1.9.5 version")
	p.wantSilence()
	if diff := cmp.Diff(lock, p.lockfile()); diff != "" {
		t.Errorf("the lockfile changed (-before +after):\n%s", diff)
	}

	// Somebody edits the lockfile. The next build believes a hash and fails to get such a file. The check finds it.
	p.reg.Host(hashicorpHost).SetDown(false)
	p.pass("build", "//:providers_lock")
	p.start(p.ws.Dir, 0, []string{"MODULE.bazel.lock is up to date. Versions verified: 3."}, "--check")
	for _, edit := range []struct {
		old, new string
		exitCode int
		text     string
	}{
		{chosen.SHA256("linux_amd64"), strings.Repeat("e", 64), 4, "terraform 1.9.5: verification failed"},
		{chosen.URL("linux_amd64"), "https://evil.example/terraform.zip", 1, "tool/terraform/1.9.5/linux_amd64"},
	} {
		p.write("MODULE.bazel.lock", strings.ReplaceAll(lock, edit.old, edit.new))
		p.start(p.ws.Dir, edit.exitCode, []string{edit.text}, "--check")
	}
	p.start(p.ws.Dir, 0, []string{"wrote", "terraform  1.9.5"})
	if diff := cmp.Diff(facts, p.facts()); diff != "" {
		t.Errorf("the lockfile is not repaired (-before +after):\n%s", diff)
	}

	// A new version is selected on demand.
	terraform.Version("1.9.7", defaultPlatforms)
	p.start(p.ws.Dir, 0, []string{"terraform:~> 1.9.0: 1.9.5 → 1.9.7"}, "--upgrade=terraform")
	p.runs("terraform", "terraform v1.9.7 version")
}

// A site where only an internal server can be reached. What .bazelrc says about Bazel's downloader counts for all that
// the extension asks about tofu. A tool that cannot be had fails alone.
func TestToolThroughDownloaderConfig(t *testing.T) {
	t.Parallel()
	p := newProject(t, workspace.Module{
		Attrs:  []string{`version = "~> 1.9"`, `use_tofu = True`, `tool_key = "//:acme.asc"`},
		Mirror: []string{"registry.acme.dev/acme/widget:1.4.0"},
	})
	p.write("acme.asc", p.reg.DefaultKey().Armored())
	p.reg.Tool("tofu").Version("1.9.1", defaultPlatforms)
	for _, host := range []string{"github.com", "get.opentofu.org", "release-assets.example.com"} {
		p.reg.Host(host).SetDown(true)
	}
	p.fail([]string{"tofu ~> 1.9: cannot download https://get.opentofu.org/tofu/api.json"},
		"build", "@tf_toolchains//:tofu")
	p.pass("build", mirror)

	artifacts := p.reg.Host("artifacts.example.com").
		Forward("/github/", "release-assets.example.com").Forward("/tofu/", "get.opentofu.org")
	p.write(".bazelrc", "common --experimental_downloader_config=downloader.cfg\n")
	p.write("downloader.cfg", `rewrite github.com/(opentofu/opentofu/releases/.*) artifacts.example.com/github/$1
rewrite get.opentofu.org/(.*) artifacts.example.com/tofu/$1
`)
	p.reg.Reset()
	p.runs("tofu", "tofu v1.9.1 version")
	if n := p.reg.Count(registry.Filter{Host: artifacts.Name(), NotEndpoint: registry.EndpointConnect}); n != 4 {
		t.Errorf("%d requests to the internal server, want 4: %v", n, p.reg.Counts())
	}
	for key := range p.facts() {
		if strings.HasPrefix(key, "retry/") {
			t.Errorf("%s is left", key)
		}
	}
	url, _ := p.facts()["tool/tofu/1.9.1/linux_amd64"]["download_url"].(string)
	if !strings.HasPrefix(url, "https://github.com/") {
		t.Errorf("the address is %s", url)
	}
}

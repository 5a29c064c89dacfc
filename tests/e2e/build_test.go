package e2e

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/workspace"
)

// The usual life of a workspace: the first build verifies and records, later ones ask nobody, and a provider is added.
func TestLife(t *testing.T) {
	t.Parallel()
	p := newSourceProject(t, workspace.Module{
		Mirror: []string{
			"acme/random:~> 3.1.0", "acme/random:3.3.2", "acme/null:3.2.1", // two versions of one source
			"registry.acme.dev/acme/widget:>= 1.0", "acme.example:8443/acme/odd:1.0.0",
		},
		Register: true,
	})
	p.writeHello()
	oddPackage(p.reg)

	// The first build: 2 lists, 5 versions for 5 platforms, their signed lists, and the packages of this platform.
	first := p.pass("build", mirror, "@tf_toolchains//:mirror_tree")
	for _, words := range []string{"bazel mod tidy", "is a directory"} { // as for another use_repo, and folders as inputs
		if strings.Contains(first.Stderr, words) {
			t.Errorf("Bazel warns: %s", first)
		}
	}
	p.wantRequests(map[string]int{
		registry.EndpointDiscovery: 2, registry.EndpointVersions: 2, registry.EndpointDownload: 25,
		registry.EndpointSums: 5, registry.EndpointSignature: 5, registry.EndpointZip: 5,
	})
	facts := p.facts()
	if want := 2 + 25 + 5 + 4; len(facts) != want { // resolve/, package/, verified/, signer/
		t.Errorf("%d facts, want %d: %v", len(facts), want, facts)
	}
	random := p.reg.Host(terraformHost).Provider("acme/random").Version("3.1.3", nil)
	signer := p.reg.DefaultKey().Fingerprint()
	zh := map[string]any{}
	for _, platform := range defaultPlatforms {
		zh[platform] = random.SHA256(platform)
	}
	for key, want := range map[string]map[string]any{
		"resolve/registry.terraform.io/acme/random/~> 3.1.0": {"version": "3.1.3"},
		"verified/registry.terraform.io/acme/random/3.1.3": {
			"zh": zh, "other": []any{}, "signer": signer, "tier": "community",
		},
		"signer/registry.terraform.io/acme/random": {"fingerprints": []any{signer}, "tier": "community"},
	} {
		if diff := cmp.Diff(want, facts[key]); diff != "" {
			t.Errorf("%s (-want +got):\n%s", key, diff)
		}
	}
	t.Run("content", func(t *testing.T) { comparePackages(t, p) })

	// The next commands ask nobody. The first of them may have something of Bazel's own to add to the lockfile.
	p.reg.Reset()
	p.pass("mod", "deps")
	lock := p.lockfile()
	p.pass("build", mirror)
	p.wantSilence()

	// Another machine, whose registries are down. Packages come from the repository cache, and only for who needs them.
	p.setDown(true)
	p.newOutputBase("second")
	p.pass("build", "--lockfile_mode=error", "//hello")
	p.pass("query", "//...")
	if dirs := p.external("random_"); len(dirs) > 0 {
		t.Errorf("packages were fetched for a target that needs none: %v", dirs)
	}
	p.pass("build", "--lockfile_mode=error", mirror)
	p.pass("build", mirror)
	p.wantSilence()
	if len(p.external("tfmirror_host")) > 0 {
		t.Error("the helper was built although everything is recorded")
	}
	if diff := cmp.Diff(lock, p.lockfile()); diff != "" {
		t.Errorf("the lockfile changed (-before +after):\n%s", diff)
	}

	// Packages of other platforms are not in the cache, until `tfmirror fetch` puts them there.
	const null = "@tf_toolchains//:registry.terraform.io/acme/null/3.2.1/darwin_arm64"
	url := p.reg.Host(terraformHost).Provider("acme/null").Version("3.2.1", nil).URL("darwin_arm64")
	p.fail([]string{"registry.terraform.io/acme/null 3.2.1 for darwin_arm64", url}, "build", null)
	p.setDown(false)
	p.pass("run", "@rules_tf_mirror//tools:tfmirror", "--",
		"fetch", "--request", p.outputs(manifest)[0], "--repository_cache", p.ws.RepositoryCache)
	p.setDown(true)
	p.pass("build", null, "@tf_toolchains//:mirror_windows_amd64")
	p.setDown(false)
	p.reg.Reset()

	// A new provider: nobody is asked about the others.
	p.reg.Host(terraformHost).Provider("acme/gadget").Version("0.1.0", defaultPlatforms)
	p.replace("MODULE.bazel", `"acme/null:3.2.1",`, `"acme/null:3.2.1", "acme/gadget:0.1.0",`)
	p.pass("build", mirror)
	p.wantRequests(map[string]int{
		registry.EndpointDownload: 5, registry.EndpointSums: 1, registry.EndpointSignature: 1, registry.EndpointZip: 1,
	})

	// A bot writes a newer version and runs one command, as docs/integrations/bots.md says. What it commits is verified.
	p.reg.Host(terraformHost).Provider("acme/gadget").Version("0.2.0", defaultPlatforms)
	p.replace("MODULE.bazel", "acme/gadget:0.1.0", "acme/gadget:0.2.0")
	p.pass("mod", "deps")
	if fact := p.facts()["verified/registry.terraform.io/acme/gadget/0.2.0"]; fact["signer"] != signer {
		t.Errorf("the lockfile says %v about the new version, want the signer %s", fact, signer)
	}
	p.pass("build", "--lockfile_mode=error", manifest)
}

// oddPackage adds a provider whose host has a port, and whose package has what Bazel would stumble over: BUILD files,
// spaces, read-only files, and an executable without that bit.
func oddPackage(reg *registry.Registry) {
	version := reg.Host("acme.example:8443").Provider("acme/odd").Version("1.0.0", defaultPlatforms)
	version.EachZip(func(z *registry.Zip) {
		z.Files(
			registry.File{Name: "BUILD", Content: []byte("this is no BUILD file\n"), Mode: 0o644},
			registry.File{Name: "docs/", Mode: fs.ModeDir | 0o755},
			registry.File{Name: "docs/BUILD.bazel", Content: []byte("nor this\n"), Mode: 0o444},
			registry.File{Name: "docs/read me first.txt", Content: []byte("spaces\n"), Mode: 0o444},
			registry.File{Name: "terraform-provider-odd_v1.0.0", Content: []byte("#!/bin/sh\nexit 1\n"), Mode: 0o644},
		)
	})
}

// comparePackages fills terraform's plugin cache from the same registry, and compares names and bytes.
func comparePackages(t *testing.T, p *project) {
	terraform := terraformWithRegistry(t)
	cache := filepath.Join(p.scratch, "cache")
	if err := os.MkdirAll(cache, 0o755); err != nil {
		t.Fatal(err)
	}
	for dir, text := range map[string]string{
		"one": requiring(
			[2]string{"acme/random", "~> 3.1.0"}, [2]string{"acme/null", "3.2.1"},
			[2]string{"registry.acme.dev/acme/widget", ">= 1.0"}, [2]string{"acme.example:8443/acme/odd", "1.0.0"},
		),
		"two": requiring([2]string{"acme/random", "3.3.2"}),
	} {
		p.write("roots/"+dir+"/main.tf", text)
		env := append(p.reg.Env(), "TF_PLUGIN_CACHE_DIR="+cache)
		p.tool(terraform, p.ws.Path("roots/"+dir), env, "init", "-no-color")
	}
	want := digests(t, cache)
	if diff := cmp.Diff(want, digests(t, p.outputs("@tf_toolchains//:mirror_tree")[0])); diff != "" {
		t.Errorf(":mirror_tree differs from terraform's plugin cache (-terraform +ours):\n%s", diff)
	}
	unpacked := map[string]string{}
	for _, option := range p.pluginDirs(mirror) {
		dir := strings.TrimPrefix(option, "-plugin-dir=")
		for name, digest := range digests(t, dir) {
			unpacked[name] = digest
			info, err := os.Stat(filepath.Join(dir, name))
			executable := strings.HasPrefix(filepath.Base(name), "terraform-provider-")
			if err != nil || executable && info.Mode().Perm()&0o111 == 0 || info.Mode().Perm()&0o200 == 0 {
				t.Errorf("%s: %v, %v; want it writable, and executable if it is the provider", name, info.Mode(), err)
			}
		}
	}
	if diff := cmp.Diff(want, unpacked); diff != "" {
		t.Errorf(":mirror differs from terraform's plugin cache (-terraform +ours):\n%s", diff)
	}
}

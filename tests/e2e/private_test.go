package e2e

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/workspace"
)

// wantNowhere looks for secrets in what was printed, the workspace and the output base with Bazel's logs.
func (p *project) wantNowhere(printed string, secrets ...string) {
	p.t.Helper()
	if len(secrets) == 0 {
		p.t.Fatal("there are no secrets to look for")
	}
	check := func(where string, data []byte) {
		for _, secret := range secrets {
			if bytes.Contains(data, []byte(secret)) {
				p.t.Errorf("%s contains a secret", where)
			}
		}
	}
	check("the output", []byte(printed))
	for _, root := range []string{p.ws.Dir, p.ws.OutputBase} {
		err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() {
				return err
			}
			data, err := os.ReadFile(path)
			check(path, data)
			return err
		})
		if err != nil {
			p.t.Fatal(err)
		}
	}
}

// A private registry whose files need its login too. The token of the CLI configuration opens all of them, goes to no
// other host, and is written nowhere, even if the registry repeats it.
func TestPrivateRegistry(t *testing.T) {
	t.Parallel()
	const token = "s3cret-t0ken-of-acme"
	p := newProject(t, workspace.Module{Mirror: []string{"registry.acme.dev/acme/widget:~> 1.4", "acme/null:3.2.1"}})
	host := p.reg.Host(acmeHost).SetZipHost("").RequireAuth(
		registry.Auth{Token: token}, registry.EndpointVersions, registry.EndpointDownload,
		registry.EndpointSums, registry.EndpointSignature, registry.EndpointZip)
	host.Provider("acme/widget").Warnings("your token is " + token)
	p.fail([]string{"registry.acme.dev/acme/widget", "TF_TOKEN_registry_acme_dev"}, "build", mirror)

	config := filepath.Join(p.scratch, "cli.tfrc")
	text := "credentials \"registry.acme.dev\" {\n  token = \"" + token + "\"\n}\n"
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	p.setEnv("TF_CLI_CONFIG_FILE=" + config)
	result := p.pass("build", "--build_event_json_file="+filepath.Join(p.ws.Dir, "events.json"), mirror)
	for _, request := range p.reg.Select(registry.Filter{NotEndpoint: registry.EndpointConnect}) {
		if request.HasAuthorization && request.Host != acmeHost {
			t.Errorf("a token was sent to %s%s", request.Host, request.Path)
		}
	}
	if tier := p.facts()["verified/registry.acme.dev/acme/widget/1.4.0"]["tier"]; tier != "community" {
		t.Errorf("the tier is %v", tier)
	}
	p.wantNowhere(result.Stderr+result.Stdout, token)
}

// Links that carry a secret, expire or work once. The package comes all the same, also when the first link is dead.
func TestExpiringLinks(t *testing.T) {
	t.Parallel()
	kinds := []registry.EphemeralKind{
		registry.EphemeralQuery, registry.EphemeralPath, registry.EphemeralSegment, registry.EphemeralOnce,
	}
	module := workspace.Module{}
	for _, kind := range kinds {
		module.Mirror = append(module.Mirror, "registry.acme.dev/acme/"+string(kind)+":1.0.0")
	}
	p := newProject(t, module)
	for _, kind := range kinds {
		p.reg.Host(acmeHost).Provider("acme/"+string(kind)).Version("1.0.0", defaultPlatforms).Ephemeral(kind, 0)
	}
	var printed strings.Builder
	build := func(target string) {
		t.Helper()
		result := p.pass("build", "--build_event_json_file="+filepath.Join(p.ws.Dir, "events.json"), target)
		printed.WriteString(result.Stderr + result.Stdout)
	}
	build(mirror)
	if n := p.reg.Count(registry.Filter{Endpoint: registry.EndpointZip, Method: "GET"}); n != len(kinds) {
		t.Errorf("%d packages were fetched, want %d", n, len(kinds))
	}
	p.wantNowhere(printed.String(), p.reg.Secrets()...)

	// Every link is dead now. The helper gets fresh ones for packages that were not fetched yet.
	p.reg.ExpireURLs()
	p.reg.Reset()
	build("@tf_toolchains//:mirror_windows_amd64")
	p.wantNowhere(printed.String(), p.reg.Secrets()...)

	// Another machine with a warm repository cache asks nobody, and needs no helper.
	p.reg.ExpireURLs()
	p.reg.Reset()
	p.newOutputBase("warm")
	build(mirror)
	p.wantSilence()
	if len(p.external("tfmirror_host")) > 0 {
		t.Error("the helper was built although the cache has the packages")
	}
}

package registry_test

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
)

const (
	netURL    = "https://" + acme + "/v1/modules/acme/net/aws/"
	netSource = "git::https://github.com/acme/terraform-aws-net?ref=v1.2.0"
)

func TestModuleVersions(t *testing.T) {
	t.Parallel()
	reg := registry.Start(t)
	m := reg.Host(acme).Module("acme/net/aws")
	for _, number := range []string{"v1.3", "latest", "1.2.0"} {
		m.Version(number, "git::https://"+number+".example/")
	}
	client := reg.HTTPClient()
	if got, want := string(wantStatus(t, client, discoveryURL, 200)),
		`{"modules.v1":"/v1/modules/","providers.v1":"/v1/providers/"}`; got != want {
		t.Errorf("discovery: found %s, wanted %s", got, want)
	}
	if got, want := string(wantStatus(t, client, netURL+"versions", 200)),
		`{"modules":[{"versions":[{"version":"v1.3"},{"version":"latest"},{"version":"1.2.0"}]}]}`; got != want {
		t.Errorf("versions: found %s, wanted %s", got, want)
	}
	got := mustGet(t, client, netURL+"1.3.0/download").Header.Get("X-Terraform-Get")
	if want := "git::https://v1.3.example/"; got != want {
		t.Errorf("1.3.0: found %s, wanted %s", got, want)
	}
	wantStatus(t, client, netURL+"1.4.0/download", 404)
	wantStatus(t, client, strings.Replace(netURL, "net", "dns", 1)+"versions", 404)
	if n := reg.Count(registry.Filter{Endpoint: registry.EndpointModuleDownload, Version: "1.4.0", Status: 404}); n != 1 {
		t.Errorf("found %+v, wanted a refused download call", reg.Requests())
	}
}

// The answers of R-MOD-30.
func TestModuleDownload(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		setup  func(*registry.Host, *registry.Module)
		status int
		header string
		body   string
	}{
		"header": {func(_ *registry.Host, m *registry.Module) { m.Version("1.2.0", netSource) }, 204, netSource, ""},
		"JSON": {func(_ *registry.Host, m *registry.Module) {
			m.Version("1.2.0", "").JSON(netSource)
		}, 200, "", `{"location":"` + netSource + `"}`},
		"both": {func(_ *registry.Host, m *registry.Module) {
			m.Version("1.2.0", netSource).JSON("./other")
		}, 200, netSource, `{"location":"./other"}`},
		"neither": {func(_ *registry.Host, m *registry.Module) { m.Version("1.2.0", "") }, 204, "", ""},
		"after a redirect": {func(h *registry.Host, m *registry.Module) {
			m.Version("1.2.0", "./net.tgz")
			h.Forward("/moved/", acme).
				FailNext(registry.EndpointModuleDownload, 1, registry.Fault{Redirect: "/moved{path}"})
		}, 204, "./net.tgz", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			reg := registry.Start(t)
			h := reg.Host(acme)
			tc.setup(h, h.Module("acme/net/aws"))
			url := netURL + "1.2.0/download"
			r := mustGet(t, reg.HTTPClient(), url)
			if name == "after a redirect" {
				r = mustGet(t, reg.HTTPClient(), "https://"+acme+r.Header.Get("Location"))
				if r.Request.URL.Path != "/moved/v1/modules/acme/net/aws/1.2.0/download" {
					t.Errorf("found %s", r.Request.URL)
				}
			}
			if r.StatusCode != tc.status || r.Header.Get("X-Terraform-Get") != tc.header || string(r.body) != tc.body {
				t.Errorf("found %d, %v, %s", r.StatusCode, r.Header, r.body)
			}
		})
	}
}

func TestModuleToken(t *testing.T) {
	t.Parallel()
	reg := registry.Start(t)
	reg.Host(acme).RequireToken("s3cret").Module("acme/net/aws").Version("1.2.0", netSource)
	for path, status := range map[string]int{"versions": 200, "1.2.0/download": 204} {
		wantStatus(t, reg.HTTPClient(), netURL+path, 401)
		wantStatus(t, reg.HTTPClient(), netURL+path, status, "Authorization", "Bearer s3cret")
	}
}

func TestModuleArchive(t *testing.T) {
	t.Parallel()
	c := newClock()
	reg := startAt(t, c)
	data := registry.Files{"main.tf": ""}.TarGz()
	reg.Host(acme).Module("acme/net/aws").Version("1.2.0", "").Archive(data, time.Minute)
	client := reg.HTTPClient()
	link := func() string {
		return "https://" + acme + mustGet(t, client, netURL+"1.2.0/download").Header.Get("X-Terraform-Get")
	}
	first, second := link(), link()
	if secrets := reg.Secrets(); len(secrets) != 2 || first != netURL+"1.2.0/file?token="+secrets[0]+"&archive=tgz" ||
		second != netURL+"1.2.0/file?token="+secrets[1]+"&archive=tgz" {
		t.Errorf("found %s and %s with the secrets %q", first, second, secrets)
	}
	if got := wantStatus(t, client, first, 200); !bytes.Equal(got, data) {
		t.Errorf("found %d other bytes", len(got))
	}
	wantStatus(t, client, netURL+"1.2.0/file?archive=tgz", 403)
	wantStatus(t, client, "https://"+acme+"/objects/"+reg.Secrets()[0], 403) // a secret opens nothing else
	c.add(time.Minute)
	wantStatus(t, client, first, 403)
	third := link()
	reg.ExpireURLs()
	wantStatus(t, client, third, 403)
}

// The real terraform installs modules from everywhere, with its own git.
func TestTerraformGet(t *testing.T) {
	t.Parallel()
	reg := registry.Start(t)
	files := registry.Files{"main.tf": "", "modules/x/main.tf": ""}
	shared := reg.Host("github.com").Repository("acme/terraform-aws-net")
	commit := shared.Commit(files)
	shared.Tag("v1.2.0", commit)
	shared.Commit(registry.Files{})
	generic := reg.Host("git.acme.dev").RequireAuth(registry.Auth{User: "ned", Password: "pw"}, registry.EndpointGit).
		Repository("infra/net")
	generic.Commit(registry.Files{
		"modules/x/":  commit, // a submodule
		".gitmodules": "[submodule \"x\"]\n\tpath = modules/x\n\turl = " + shared.URL() + "\n",
	})
	reg.Host("files.acme.dev").File("/net.zip", files.Zip())
	reg.Host(acme).Module("acme/net/aws").Version("1.2.0", "git::https://github.com/acme/terraform-aws-net?ref="+commit)
	reg.Host(acme).Module("acme/kept/aws").Version("1.2.0", "").Archive(files.TarGz(), time.Minute)

	dir := t.TempDir()
	var main strings.Builder
	for name, source := range map[string]string{
		"registry":  acme + "/acme/net/aws//modules/x",
		"kept":      acme + "/acme/kept/aws//modules/x",
		"shorthand": "github.com/acme/terraform-aws-net//modules/x?ref=v1.2.0",
		"generic":   "git::https://ned:pw@git.acme.dev/infra/net.git//modules/x",
		"http":      "https://files.acme.dev/net.zip//modules/x",
	} {
		main.WriteString("module \"" + name + "\" {\n  source = \"" + source + "\"\n}\n")
	}
	write(t, filepath.Join(dir, "main.tf"), main.String())
	if out, err := run(t, reg, dir, "get", "-no-color"); err != nil {
		t.Fatalf("terraform get: %v\n%s", err, out)
	}
	found, err := filepath.Glob(filepath.Join(dir, ".terraform/modules/*/modules/x/main.tf"))
	if err != nil || len(found) != 5 {
		t.Errorf("found %q, wanted all 5 modules", found)
	}
	if n := reg.Count(registry.Filter{Endpoint: registry.EndpointOther}); n != 0 {
		t.Errorf("found %+v, wanted no unknown requests", reg.Requests())
	}
}

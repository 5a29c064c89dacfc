package source

import (
	"fmt"
	"maps"
	"path/filepath"
	"testing"

	fixture "rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
)

// TestHosts: a service URL of the request replaces discovery and wins over a host block. It gets the host's token
// only if it is on that host.
func TestHosts(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name, url, block string
		served           string // host
		token            bool
	}{
		{"on the host", "https://registry.acme.dev/tf/", "", acme, true},
		{"on another host", "https://api.example/tf/", "", "api.example", false},
		{"wins over the block", "https://registry.acme.dev/tf/", "https://api.example/tf/", acme, true},
		{"the block alone gets the token anywhere", "", "https://api.example/tf/", "api.example", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.Host(acme).ServeAt(test.served, "/tf/")
			w.environ = append(w.environ, "TF_TOKEN_registry_acme_dev=t0ken-s3cret", "TF_TOKEN_api_example=0ther")
			w.Host(test.served).RequireAuth(fixture.Auth{Token: "t0ken-s3cret"}, fixture.EndpointVersions)
			if test.block != "" {
				w.file(".terraformrc", fmt.Sprintf(`host %q { services = { "providers.v1" = %q } }`, acme, test.block))
			}
			r := request()
			if test.url != "" {
				r.Hosts = map[string]fact.Host{acme: {ProvidersV1: test.url}}
			}
			s := w.set(r)
			if test.token {
				wantPackage(t, s, widget, "1.2.0", w.sha256)
			} else {
				_, _, err := find(t, s, widget)
				wantError(t, err, fact.Unauthorized, "api.example", "host block")
			}
			for _, r := range w.answered() {
				if r.HasAuthorization != test.token || r.Endpoint == fixture.EndpointDiscovery {
					t.Errorf("%s %s: authorization %v", r.Host, r.Path, r.HasAuthorization)
				}
			}
		})
	}
}

// TestDirect: by default the user's provider_installation does not count, and neither do its defects or stray
// packages in plugin directories. Credentials do.
func TestDirect(t *testing.T) {
	t.Parallel()
	for _, method := range []string{`network_mirror { url = "https://mirror.example/m/" }`, "nonsense {}"} {
		w := newWorld(t).file(".terraform.d/plugins/"+zip11, "old")
		w.file(".terraformrc", `credentials "registry.acme.dev" { token = "t0ken" }
			provider_installation { `+method+" }")
		w.Host(acme).RequireToken("t0ken")
		s := w.set(request())
		if len(s.Warnings()) != 0 || w.config != 0 {
			t.Error("the CLI configuration was read before a question")
		}
		wantPackage(t, s, widget, "1.2.0", w.sha256)
		if w.config != 1 {
			t.Errorf("the CLI configuration was read %d times", w.config)
		}
		w.wantNoConnection(mirrorHost)
	}
}

// TestDefects: a defect of the CLI configuration stops the questions that it concerns, with file and line, and no
// others.
func TestDefects(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name, config string
		request      *fact.Request
		parts        []string // nil: answered
	}{
		{"installation", "provider_installation {\n nonsense {} }", followed(), []string{".terraformrc:2", "nonsense"}},
		{"syntax", "x {", request(), []string{".terraformrc:1"}},
		{"host block of this host", `host "registry.acme.dev" { services = {} }`, request(),
			[]string{".terraformrc", "providers.v1"}},
		{"host block of another host", `host "other.example" { services = {} }`, request(), nil},
		{"a mirror needs no registry", `host "registry.acme.dev" { services = {} }`, request(onNetwork), nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t).file(".terraformrc", test.config)
			w.mirror()
			s := w.set(test.request)
			if test.parts == nil {
				wantPackage(t, s, widget, "1.2.0", w.sha256)
				return
			}
			for _, entry := range []string{widget, widget + ":1.2.0"} {
				_, _, err := find(t, s, entry)
				wantError(t, err, fact.BadConfig, test.parts...)
			}
			if test.name == "syntax" { // its token would be missing for modules too
				_, err := s.ModuleVersions(t.Context(), Module{acme, "acme/net/aws"})
				wantError(t, err, fact.BadConfig, test.parts...)
			}
			w.wantCounts(map[string]int{})
		})
	}
}

// TestPatterns: include and exclude decide who is asked. That a provider may come from
// nowhere is an error that says so.
func TestPatterns(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	gadget := w.Host(acme).Provider("acme/gadget").Version("2.0.0", fixture.Platforms("linux_amd64"))
	mirror := network(w.mirror().URL())
	mirror.Include, mirror.Exclude = []string{"registry.acme.dev/acme/*"}, []string{"registry.acme.dev/acme/gadget"}
	s := w.set(request(mirror, fact.Source{Kind: "direct", Include: []string{"registry.acme.dev/acme/gadget"}}))
	wantPackage(t, s, widget+":1.2.0", "1.2.0", w.sha256)
	wantPackage(t, s, acme+"/acme/gadget:2.0.0", "2.0.0", gadget.SHA256("linux_amd64"))
	for _, entry := range []string{"other.example/a/b:1.0.0", "other.example/a/b"} {
		_, _, err := find(t, s, entry)
		wantError(t, err, fact.NotFound, "no source matches other.example/a/b", `"sources"`)
	}
	w.wantCounts(map[string]int{"mirror.example archives": 1, acme + " discovery": 1, acme + " download": 1})
	w.wantNoConnection("other.example")
	_, _, err := find(t, w.file(".terraformrc", "provider_installation {}").set(followed()), widget)
	wantError(t, err, fact.NotFound, "no source matches", ".terraformrc:1")
}

// TestCombined is R-CLI-21 and R-CLI-23: the union of versions, and the first source that has the platform.
func TestCombined(t *testing.T) {
	t.Parallel()
	w := newWorld(t).file("mirror/"+zip11, "eleven")
	s := w.set(request(filesystem(filepath.Join(w.home, "mirror")), direct()))
	wantPackage(t, s, widget+":1.1.0", "1.1.0", sum("eleven"))
	wantPackage(t, s, widget+":~> 1.0", "1.2.0", w.sha256)
	pkg, err := s.Package(t.Context(), address(t, widget), version(t, "1.1.0"), darwin)
	if err != nil || pkg.Fact.SHA256 != w.v1.SHA256("darwin_arm64") || pkg.Mirror != "" {
		t.Errorf("package %+v, %v; want the registry's", pkg, err)
	}
	_, err = s.Package(t.Context(), address(t, widget), version(t, "1.1.0"), plan9)
	wantError(t, err, fact.NoPackage, "none of the sources has "+widget+" 1.1.0 for plan9_386",
		"the filesystem mirror", "the registry")
	listing, err := s.Versions(t.Context(), address(t, widget))
	if err != nil || len(maps.Collect(listing.Platforms())["1.2.0"]) != 2 {
		t.Errorf("listing %+v, %v; want two platforms of 1.2.0", listing, err)
	}
}

// TestUnknown is R-CLI-22: a registry's word that it does not know a provider wins. Mirrors alone are listed.
func TestUnknown(t *testing.T) {
	t.Parallel()
	w := newWorld(t).file("mirror/"+zip11, "x")
	url, files := w.mirror().URL(), filesystem(filepath.Join(w.home, "mirror"))
	const unknown = acme + "/acme/none"
	for _, test := range []struct {
		sources []fact.Source
		entry   string
		kind    fact.Kind
		parts   []string
	}{
		{[]fact.Source{network(url), files, direct()}, unknown, fact.NotFound,
			[]string{unknown}},
		{[]fact.Source{network(url), files}, unknown, fact.NotFound, []string{"none of its sources", url,
			"the filesystem mirror"}},
		{[]fact.Source{files}, unknown, fact.NotFound, []string{"has no " + unknown,
			"terraform providers mirror -platform=OS_ARCH " + w.home}},
		{[]fact.Source{files}, unknown + ":1.0.0", fact.NoPackage, []string{"the filesystem mirror"}},
	} {
		_, _, err := find(t, w.set(request(test.sources...)), test.entry)
		wantError(t, err, test.kind, test.parts...)
	}
}

// TestSuccessor is R-ADDR-23: the default host is asked once for the present address of a hashicorp/ provider
// that it does not know.
func TestSuccessor(t *testing.T) {
	t.Parallel()
	const moved, namespace = `Did you mean "datadog/datadog"?`, "A source without a namespace defaults to hashicorp/"
	const id = `{"id":"DataDog/datadog"}`
	for _, test := range []struct {
		name, entry, answer string
		sources             []fact.Source
		want                string
		lists, indexes      int // requests
	}{
		{"id", "datadog", id, nil, moved, 2, 0},
		{"moved_to wins", "datadog", `{"id":"x/datadog","moved_to":"DataDog/datadog"}`, nil, moved, 2, 0},
		{"another type", "datadog", `{"id":"DataDog/other"}`, nil, namespace, 2, 0},
		{"another namespace", "acme/datadog", id, nil, "Check the spelling", 1, 0},
		{"after a mirror", "datadog", id, []fact.Source{onNetwork, direct()}, moved, 2, 1},
		{"a mirror alone", "datadog", id, []fact.Source{onNetwork}, "the network mirror", 0, 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.mirror()
			w.Host(public).Provider("-/datadog").ListRaw(test.answer)
			s := w.set(request(test.sources...))
			for range 2 {
				_, _, err := find(t, s, test.entry)
				wantError(t, err, fact.NotFound, test.want)
			}
			lists := w.Count(fixture.Filter{Endpoint: fixture.EndpointVersions})
			if indexes := w.Count(fixture.Filter{Endpoint: fixture.EndpointIndex}); lists != test.lists ||
				indexes != test.indexes {
				t.Errorf("%d lists and %d indexes, want %d and %d", lists, indexes, test.lists, test.indexes)
			}
		})
	}
}

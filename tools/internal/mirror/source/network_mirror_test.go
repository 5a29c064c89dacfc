package source

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	fixture "rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/debuglog/debuglogtest"
)

func (w *world) mirror() *fixture.Mirror { return w.Host(mirrorHost).Mirror("/m/", w.widget) }

func noHashes(*fixture.Version, string) []string { return nil }

// TestMirrorAlone: with a mirror as the only source nobody connects to the provider's own host, which is down,
// nor to a default host. The two questions are the index and one version document, whatever the number of
// platforms (R-NET-2).
func TestMirrorAlone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := w.set(request(network(w.mirror().URL())))
	w.Host(acme).SetDown(true)
	pkg := wantPackage(t, s, widget+":~> 1.0", "1.2.0", w.sha256)
	want := fact.Package{DownloadURL: "https://mirror.example" + w.v2.Path("linux_amd64"),
		Filename: "terraform-provider-widget_1.2.0_linux_amd64.zip", SHA256: w.sha256}
	if pkg.Fact != want || !strings.Contains(pkg.Mirror, "https://mirror.example/m/") {
		t.Errorf("package %+v of %q, want %+v", pkg.Fact, pkg.Mirror, want)
	}
	if _, err := s.Package(t.Context(), address(t, widget), version(t, "1.2.0"), darwin); err != nil {
		t.Error(err)
	}
	_, err := s.Package(t.Context(), address(t, widget), version(t, "1.2.0"), plan9)
	wantError(t, err, fact.NoPackage, "plan9_386") // R-NET-12
	if sums, signature, err := s.SignedList(t.Context(), pkg); err != nil || !sums.Missing || !signature.Missing {
		t.Errorf("documents %+v, %+v, %v; a mirror has none", sums, signature, err)
	}
	w.wantCounts(map[string]int{"mirror.example index": 1, "mirror.example archives": 1})
	for _, host := range []string{acme, public, "registry.opentofu.org"} {
		w.wantNoConnection(host)
	}
}

// TestMirrorTokens is R-NET-3 and R-CRED-16: the token of the mirror's own host goes with both documents, and
// with an archive only if that is on the same host and wants it. The provider's own token goes nowhere.
func TestMirrorTokens(t *testing.T) {
	debuglogtest.Forbid(t, "s3cret")
	for _, test := range []struct {
		name, location string
		login          bool
		kind           fact.Kind
	}{
		{"open archive", "", false, ""},
		{"archive behind the same login", "", true, ""},
		{"archive on another host", "https://files.example/w.zip", true, fact.Unauthorized},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.environ = append(w.environ, "TF_TOKEN_mirror_example=s3cret", "TF_TOKEN_registry_acme_dev=other")
			m := w.mirror().Hashes(noHashes) // so that the archive is fetched
			auth := fixture.Auth{Token: "s3cret"}
			w.Host(mirrorHost).RequireAuth(auth, fixture.EndpointIndex, fixture.EndpointArchives)
			if test.login {
				w.Host(mirrorHost).RequireAuth(auth, fixture.EndpointZip)
			}
			if test.location != "" {
				m.Location(func(*fixture.Version, string) string { return test.location })
				w.Host("files.example").Fail("", fixture.Fault{Status: 401})
			}
			s := w.set(request(network(m.URL())))
			if test.kind == "" {
				wantPackage(t, s, widget, "1.2.0", w.sha256)
			} else {
				_, _, err := find(t, s, widget)
				wantError(t, err, test.kind, "lists no sha256")
			}
			for _, r := range w.answered() {
				document := r.Endpoint == fixture.EndpointIndex || r.Endpoint == fixture.EndpointArchives
				if want := document || test.login && r.Status == 200; r.HasAuthorization != want {
					t.Errorf("%s%s, %d: authorization %v, want %v", r.Host, r.Path, r.Status, r.HasAuthorization, want)
				}
				if (r.TerraformVersion != "") != document || r.UserAgent != "Terraform/1.9.5" || r.Accept != "" {
					t.Errorf("%s: version %q, user agent %q, accept %q", r.Path, r.TerraformVersion, r.UserAgent,
						r.Accept)
				}
			}
		})
	}
}

// TestMirrorURL is R-NET-1: in a request a base URL is a directory. In the CLI configuration its last segment is
// replaced, as the tools do. An exact version needs no index.
func TestMirrorURL(t *testing.T) {
	t.Parallel()
	const document = "registry.acme.dev/acme/widget/1.2.0.json"
	for _, test := range []struct {
		name, url string
		config    bool
		served    string // where the mirror is
		paths     []string
	}{
		{"no slash", "https://mirror.example/a/m", false, "/a/m/", []string{"/a/m/" + document}},
		{"host alone", "https://mirror.example", false, "/", []string{"/" + document}},
		{"config, slash", "https://mirror.example/a/m/", true, "/a/m/", []string{"/a/m/" + document}},
		{"config, replaced", "https://mirror.example/a/m", true, "/a/", []string{"/a/" + document}},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.Host(mirrorHost).Mirror(test.served, w.widget).HideFromIndex("1.2.0")
			r := request(network(test.url))
			if test.config {
				w.file(".terraformrc", fmt.Sprintf("provider_installation { network_mirror { url = %q } }", test.url))
				r = followed()
			}
			wantPackage(t, w.set(r), widget+":1.2.0", "1.2.0", w.sha256)
			var paths []string
			for _, r := range w.answered() {
				paths = append(paths, r.Path)
			}
			if !slices.Equal(paths, test.paths) {
				t.Errorf("paths %q, want %q", paths, test.paths)
			}
			w.wantNoConnection(acme)
		})
	}
}

// TestMirrorAnswers is R-NET-7 to R-NET-13: what a mirror may answer. Every failure is final: no other source is
// asked, unless the mirror says that it lacks the provider or the platform.
func TestMirrorAnswers(t *testing.T) {
	debuglogtest.Forbid(t, "s3cret")
	const plain = "application/json"
	zeros := strings.Repeat("0", 64)
	archive := func(text string) string { return `{"archives":{"linux_amd64":` + text + `}}` }
	for _, test := range []struct {
		name, path        string
		status            int
		contentType, body string
		kind              fact.Kind // empty: the registry, the second source, answers
		part              string
	}{
		{"R-NET-8 index 404", "index.json", 404, plain, "{}", "", ""},
		{"index 403", "index.json", 403, plain, `{"errors":["pay first"]}`, fact.Unauthorized, "pay first"},
		{"R-NET-7 text", "index.json", 200, "text/plain", `{"versions":{}}`, fact.BadResponse,
			`"text/plain"; expected application/json`},
		{"R-NET-7 none", "index.json", 200, "", `{"versions":{}}`, fact.BadResponse, "expected application/json"},
		{"R-NET-9 no versions", "index.json", 200, plain + "; charset=utf-8", `{}`, "", ""},
		{"R-NET-9 other keys", "index.json", 200, plain, `{"versions":{"latest":{},"x":null}}`, "", ""},
		{"a registry's answer", "index.json", 200, plain, `{"versions":[{"version":"1.0.0"}]}`, fact.BadResponse,
			"is a network mirror"},

		{"R-CLI-24 version 404", "1.2.0.json", 404, plain, "{}", fact.NoMatchingVersion,
			`"exclude": ["registry.acme.dev/acme/widget"]`},
		{"version 401", "1.2.0.json", 401, plain, "", fact.Unauthorized, "TF_TOKEN_mirror_example"},
		{"R-NET-12 other platforms", "1.2.0.json", 200, plain,
			`{"archives":{"plan9_386":{"url":"x.zip"},"Linux_amd64":{"url":"x.zip"}}}`, "", ""},
		{"R-NET-10 no archives", "1.2.0.json", 200, plain, `{}`, "", ""},
		{"R-NET-11 null archive", "1.2.0.json", 200, plain, archive(`null`), fact.BadResponse, "null"},
		{"mistyped archives", "1.2.0.json", 200, plain, `{"archives":[]}`, fact.BadResponse, `"archives"`},
		{"no url", "1.2.0.json", 200, plain, archive(`{"hashes":[]}`), fact.BadResponse, "missing or empty"},
		{"url with a password", "1.2.0.json", 200, plain, archive(`{"url":"https://u:s3cret@x/y.zip"}`),
			fact.BadResponse, "user name or password"},
		{"R-NET-13 hash without scheme", "1.2.0.json", 200, plain, archive(`{"url":"x.zip","hashes":["abc"]}`),
			fact.BadResponse, "a hash without a scheme"},
		{"R-NET-13 unknown schemes", "1.2.0.json", 200, plain, archive(`{"url":"x.zip","hashes":["h9:abc"]}`),
			fact.BadResponse, "no hash of a known scheme"},
		{"archive is gone", "1.2.0.json", 200, plain, archive(`{"url":"gone.zip?x=s3cret"}`), fact.BadResponse,
			"lists no sha256"},
		{"null for another platform", "1.2.0.json", 200, plain,
			`{"archives":{"plan9_386":null,"linux_amd64":{"url":"x.zip","hashes":["zh:` + zeros + `"]}}}`, "mirror",
			""},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			m := w.mirror().Answer(widget+"/"+test.path, test.status, test.contentType, test.body)
			if test.path == "index.json" {
				m.Answer(widget+"/1.2.0.json", 200, plain, `{}`)
			}
			s := w.set(request(network(m.URL()), direct()))
			switch test.kind {
			case "":
				wantPackage(t, s, widget+":~> 1.0", "1.2.0", w.sha256)
				return
			case "mirror":
				wantPackage(t, s, widget+":~> 1.0", "1.2.0", zeros)
			default:
				_, _, err := find(t, s, widget+":~> 1.0")
				wantError(t, err, test.kind, "the network mirror https://mirror.example/m/", test.part)
			}
			if got := w.Count(fixture.Filter{Host: acme, Endpoint: fixture.EndpointDownload}); got != 0 {
				t.Errorf("%d requests for the registry's package, want none", got)
			}
		})
	}
}

// TestArchiveURLs is R-NET-5 and R-NET-11: references start at the final URL of the document. A query is
// requested and not recorded.
func TestArchiveURLs(t *testing.T) {
	t.Parallel()
	const dir = "https://end.example/m/registry.acme.dev/acme/widget/"
	for url, want := range map[string]fact.Package{
		"w.zip":                     {DownloadURL: dir + "w.zip"},
		"../w.zip#x":                {DownloadURL: "https://end.example/m/registry.acme.dev/acme/w.zip"},
		"/z/w.zip":                  {DownloadURL: "https://end.example/z/w.zip"},
		"https://cdn.example/w.zip": {DownloadURL: "https://cdn.example/w.zip"},
		"w.zip?token=s3cret":        {DownloadURL: dir + "w.zip", Ephemeral: true},
	} {
		w := newWorld(t)
		w.Host("end.example").Mirror("/m/", w.widget).Location(func(*fixture.Version, string) string { return url })
		w.Host(mirrorHost).Fail("", fixture.Fault{Status: 302, Header: http.Header{"Location": {dir + "1.2.0.json"}}})
		pkg := wantPackage(t, w.set(request(network("https://mirror.example/m/"))), widget+":1.2.0", "1.2.0", w.sha256)
		if pkg.Fact.DownloadURL != want.DownloadURL || pkg.Fact.Ephemeral != want.Ephemeral {
			t.Errorf("%s: recorded %+v, want %+v", url, pkg.Fact, want)
		}
	}
}

// TestArchiveHashes is R-NET-13 and R-NET-14: an archive without a listed SHA-256 is downloaded once, checked and
// hashed.
func TestArchiveHashes(t *testing.T) {
	t.Parallel()
	first := newWorld(t)
	pkg := wantPackage(t, first.set(request()), widget+":1.2.0", "1.2.0", first.sha256)
	file, err := first.set(request()).Download(t.Context(), pkg, t.TempDir(), func(int64, int64) {})
	if err != nil {
		t.Fatal(err)
	}
	h1, err := provider.HashZip(file.Path)
	if err != nil {
		t.Fatal(err)
	}
	zh, other := "zh:"+file.SHA256, "zh:"+strings.Repeat("0", 64)
	for _, test := range []struct {
		name      string
		hashes    []string
		downloads int
		kind      fact.Kind
		warns     bool
	}{
		{"zh", []string{zh}, 0, "", false},
		{"zh, h1 and unknown", []string{"h9:x", h1.String(), zh}, 0, "", false},
		{"h1 alone", []string{h1.String()}, 1, "", false},
		{"nothing", nil, 1, "", true},
		{"two zh, one right", []string{other, zh}, 1, "", false},
		{"two zh, h1 right", []string{other, "zh:" + strings.Repeat("1", 64), h1.String()}, 1, "", false},
		{"wrong h1", []string{"h1:AAAA"}, 1, fact.BadResponse, false},
		{"upper-case zh is no match", []string{"zh:" + strings.ToUpper(file.SHA256)}, 1, fact.BadResponse, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			s := w.set(request(network(w.mirror().Hashes(func(*fixture.Version,
				string) []string {
				return test.hashes
			}).URL())))
			for _, entry := range []string{widget + ":1.2.0", widget + ":~> 1.2.0"} { // one question
				if test.kind != "" {
					_, _, err := find(t, s, entry)
					wantError(t, err, test.kind, "hashes that do not match", zh)
				} else if pkg := wantPackage(t, s, entry, "1.2.0", file.SHA256); len(pkg.Warnings) > 0 != test.warns {
					t.Errorf("warnings %q", pkg.Warnings)
				}
			}
			if got := w.Count(fixture.Filter{Endpoint: fixture.EndpointZip}); got != test.downloads {
				t.Errorf("%d downloads, want %d", got, test.downloads)
			}
		})
	}
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(t.TempDir()), "tfmirror-*")); len(left) > 0 {
		t.Errorf("files are left: %q", left)
	}
}

// TestHostWithPort is R-NET-4: such a provider cannot be had from a network mirror, and the error says how to
// exclude it.
func TestHostWithPort(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := w.set(request(network(w.mirror().URL())))
	a := address(t, "r.example:8443/acme/widget")
	_, listErr := s.Versions(t.Context(), a)
	_, packageErr := s.Package(t.Context(), a, version(t, "1.0.0"), linux)
	for _, err := range []error{listErr, packageErr} {
		wantError(t, err, fact.BadConfig, "a registry host with a port", `"exclude": ["r.example:8443/*/*"]`)
	}
	w.wantCounts(map[string]int{})
}

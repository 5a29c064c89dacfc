package source

import (
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	fixture "rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/client"
)

const (
	acme       = "registry.acme.dev"
	widget     = acme + "/acme/widget"
	mirrorHost = "mirror.example"
	public     = "registry.terraform.io"
)

var (
	linux  = provider.Platform{OS: "linux", Arch: "amd64"}
	darwin = provider.Platform{OS: "darwin", Arch: "arm64"}
	plan9  = provider.Platform{OS: "plan9", Arch: "386"}
)

// world is a registry with acme/widget in two versions, and somebody's home directory.
type world struct {
	*fixture.Registry
	t       testing.TB
	home    string
	environ []string
	widget  *fixture.Provider
	v1, v2  *fixture.Version
	sha256  string // of v2 for linux_amd64
	config  int    // how often the CLI configuration was read
}

func newWorld(t testing.TB) *world {
	w := &world{Registry: fixture.Start(t), t: t, home: t.TempDir()}
	w.environ = []string{"HOME=" + w.home}
	w.widget = w.Host(acme).Provider("acme/widget")
	w.v1 = w.widget.Version("1.1.0", fixture.Platforms("linux_amd64", "darwin_arm64"))
	w.v2 = w.widget.Version("1.2.0", fixture.Platforms("linux_amd64", "darwin_arm64"))
	w.sha256 = w.v2.SHA256("linux_amd64")
	return w
}

// file writes a file below the home directory. {HOME} stands for that.
func (w *world) file(name, text string) *world {
	w.t.Helper()
	path := filepath.Join(w.home, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		w.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "{HOME}", w.home)), 0o600); err != nil {
		w.t.Fatal(err)
	}
	return w
}

func getenv(environ []string) func(string) string {
	return func(name string) string {
		value := ""
		for _, pair := range environ {
			if v, ok := strings.CutPrefix(pair, name+"="); ok {
				value = v
			}
		}
		return value
	}
}

// set returns the sources of a request as a process of its own has them.
func (w *world) set(r *fact.Request) *Set {
	w.t.Helper()
	return newSet(w.t, r, w.HTTPClient().Transport, w.environ, func() { w.config++ })
}

func newSet(t testing.TB, r *fact.Request, transport http.RoundTripper, environ []string, read func()) *Set {
	t.Helper()
	s, err := New(Options{
		Request: r,
		Client:  client.New(client.Options{RoundTripper: transport, Getenv: getenv(environ)}),
		Config: func() *cliconfig.Config {
			read()
			return cliconfig.Load(r.Tool, cliconfig.ThisSystem(environ))
		},
		Getenv: getenv(environ),
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// internet answers all requests without a network, so that it works in the virtual time of synctest.
type internet http.HandlerFunc

func (i internet) RoundTrip(r *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	i(recorder, r)
	response := recorder.Result()
	response.Request = r
	return response, nil
}

// request is one by terraform 1.9.5, with these sources.
func request(sources ...fact.Source) *fact.Request {
	return &fact.Request{Tool: provider.Terraform, ToolVersion: "1.9.5", Sources: sources}
}

// followed takes the sources of the CLI configuration.
func followed() *fact.Request {
	r := request()
	r.Installation = "config"
	return r
}

func direct() fact.Source                { return fact.Source{Kind: "direct"} }
func network(url string) fact.Source     { return fact.Source{Kind: "network_mirror", URL: url} }
func filesystem(path string) fact.Source { return fact.Source{Kind: "filesystem_mirror", Path: path} }

func address(t testing.TB, text string) provider.Address {
	t.Helper()
	a, err := provider.ParseAddress(text, provider.Terraform)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func version(t testing.TB, text string) provider.Version {
	t.Helper()
	v, err := provider.ParseVersion(text)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// find selects a version for "source:constraint" and locates its package for linux_amd64.
func find(t testing.TB, s *Set, entry string) (provider.Version, *Package, error) {
	t.Helper()
	source, text, _ := strings.Cut(entry, ":")
	a, c := address(t, source), provider.Any
	if text != "" {
		var err error
		if c, err = provider.ParseConstraint(text); err != nil {
			t.Fatal(err)
		}
	}
	v, exact := c.Exact()
	if !exact {
		listing, err := s.Versions(t.Context(), a)
		if err != nil {
			return v, nil, err
		}
		selection := provider.Select(listing.Versions, c)
		if !selection.OK {
			return v, nil, fact.Errorf(fact.NoMatchingVersion, "none of %d", selection.Listed)
		}
		v = selection.Version
	}
	pkg, err := s.Package(t.Context(), a, v, linux)
	return v, pkg, err
}

// wantPackage fails unless a version with this content was found.
func wantPackage(t testing.TB, s *Set, entry, number, sha256 string) *Package {
	t.Helper()
	v, pkg, err := find(t, s, entry)
	if err != nil {
		t.Fatalf("%s: %v", entry, err)
	}
	if v.String() != number || pkg.Fact.SHA256 != sha256 {
		t.Errorf("%s: found %s with %s, want %s with %s", entry, v, pkg.Fact.SHA256, number, sha256)
	}
	return pkg
}

// wantError checks kind and parts of an error, and that it holds no secret.
func wantError(t testing.TB, err error, kind fact.Kind, parts ...string) {
	t.Helper()
	var known *fact.Error
	if !errors.As(err, &known) || known.Kind != kind {
		t.Errorf("error %v of kind %q, want %q", err, fact.KindOf(err), kind)
		return
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("error %q lacks %q", err, part)
		}
	}
	if strings.Contains(err.Error(), "s3cret") {
		t.Errorf("a secret in %q", err)
	}
}

// wantCounts compares the requests since the last Reset by "host endpoint".
func (w *world) wantCounts(want map[string]int) {
	w.t.Helper()
	got := map[string]int{}
	for _, r := range w.answered() {
		got[r.Host+" "+r.Endpoint]++
	}
	if !maps.Equal(got, want) {
		w.t.Errorf("requests %v, want %v", got, want)
	}
}

// answered returns the requests without connections to the proxy.
func (w *world) answered() []fixture.Request {
	return w.Select(fixture.Filter{NotEndpoint: fixture.EndpointConnect})
}

// wantNoConnection fails if anybody connected to a host.
func (w *world) wantNoConnection(host string) {
	w.t.Helper()
	for _, r := range w.Requests() {
		if r.Host == host || strings.HasPrefix(r.Path, host+":") {
			w.t.Errorf("a request reached %s: %s %s", host, r.Endpoint, r.Path)
		}
	}
}

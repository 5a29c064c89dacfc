package source

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"

	ociregistry "github.com/google/go-containerregistry/pkg/registry"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/debuglog/debuglogtest"
)

// store is an OCI registry in memory, on TLS, that counts requests.
type store struct {
	t      testing.TB
	server *httptest.Server
	auth   string // wanted Authorization header; empty: none

	mu    sync.Mutex
	asked []string // method and path
}

func newStore(t testing.TB) *store {
	s := &store{t: t}
	inner := ociregistry.New(ociregistry.Logger(log.New(io.Discard, "", 0)))
	s.server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		s.asked = append(s.asked, r.Method+" "+r.URL.Path)
		s.mu.Unlock()
		if s.auth != "" && r.Header.Get("Authorization") != s.auth {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		inner.ServeHTTP(w, r)
	}))
	t.Cleanup(s.server.Close)
	return s
}

func (s *store) host() string { return strings.TrimPrefix(s.server.URL, "https://") }

// requests returns what was asked since the last call.
func (s *store) requests() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	asked := s.asked
	s.asked = nil
	return asked
}

// put stores something and returns its descriptor.
func (s *store) put(path, mediaType string, content []byte) ocispec.Descriptor {
	s.t.Helper()
	d := ocispec.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(content), Size: int64(len(content))}
	method, target := http.MethodPut, s.server.URL+path
	if strings.HasSuffix(path, "/blobs/uploads/") {
		method, target = http.MethodPost, target+"?digest="+d.Digest.String()
	}
	if strings.HasSuffix(path, "/manifests/") {
		target += d.Digest.String()
	}
	r, err := http.NewRequest(method, target, bytes.NewReader(content))
	if err != nil {
		s.t.Fatal(err)
	}
	r.Header.Set("Content-Type", mediaType)
	r.Header.Set("Authorization", s.auth)
	response, err := s.server.Client().Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusCreated {
		s.t.Fatalf("%s %s: %s", method, path, response.Status)
	}
	return d
}

const repository = "tf/registry.acme.dev/acme/widget"

// image stores the package of a platform. change may spoil its manifest.
func (s *store) image(p provider.Platform, content string, change func(*ocispec.Manifest)) ocispec.Descriptor {
	s.t.Helper()
	manifest := ocispec.Manifest{
		MediaType: ocispec.MediaTypeImageManifest, ArtifactType: packageArtifact, SchemaVersion: 2,
		Config: s.put("/v2/"+repository+"/blobs/uploads/", ocispec.MediaTypeEmptyJSON, []byte("{}")),
		Layers: []ocispec.Descriptor{s.put("/v2/"+repository+"/blobs/uploads/", zipLayer, []byte(content))},
	}
	if change != nil {
		change(&manifest)
	}
	d := s.put("/v2/"+repository+"/manifests/", manifest.MediaType, fact.Encode(manifest))
	d.ArtifactType, d.Platform = packageArtifact, &ocispec.Platform{OS: p.OS, Architecture: p.Arch}
	return d
}

// tag stores the index of a version. change may spoil it.
func (s *store) tag(tag string, change func(*ocispec.Index), images ...ocispec.Descriptor) {
	s.t.Helper()
	index := ocispec.Index{MediaType: ocispec.MediaTypeImageIndex, ArtifactType: providerArtifact, Manifests: images, SchemaVersion: 2}
	if change != nil {
		change(&index)
	}
	s.put("/v2/"+repository+"/manifests/"+tag, index.MediaType, fact.Encode(index))
	s.requests()
}

// set returns the sources of a process that has this store as its mirror.
func (s *store) set(environ ...string) *Set {
	s.t.Helper()
	r := request(fact.Source{Kind: "oci_mirror", RepositoryTemplate: s.host() + "/tf/${hostname}/${namespace}/${type}"})
	r.Tool, r.ToolVersion = provider.OpenTofu, "1.12.6"
	return newSet(s.t, r, s.server.Client().Transport, environ, func() {})
}

// TestOCIMirror is R-NET-18: versions are tags, a package is the layer of its platform, and its digest is the
// hash. The registry is asked with GET only, once for each thing.
func TestOCIMirror(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	special := s.image(provider.Platform{OS: "windows", Arch: "amd64"}, "x", nil)
	special.Platform.OSVersion = "10"
	images := []ocispec.Descriptor{s.image(linux, "linux zip", nil), s.image(darwin, "darwin zip", nil), special}
	for _, tag := range []string{"1.0.0", "1.1.0_b1", "latest", "v2.0.0"} {
		s.tag(tag, nil, images...)
	}
	set, a := s.set(), address(t, widget)
	listing, err := set.Versions(t.Context(), a)
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(listing.Versions)
	if want := []string{"1.0.0", "1.1.0+b1"}; !slices.Equal(listing.Versions, want) {
		t.Errorf("versions %q, want %q", listing.Versions, want)
	}
	pkg := wantPackage(t, set, widget+":1.1.0+b1", "1.1.0+b1", sum("linux zip"))
	want := fact.Package{DownloadURL: "https://" + s.host() + "/v2/" + repository + "/blobs/sha256:" + sum("linux zip"),
		Filename: "terraform-provider-widget_1.1.0+b1_linux_amd64.zip", SHA256: sum("linux zip"), Ephemeral: true}
	if pkg.Fact != want {
		t.Errorf("fact %+v, want %+v", pkg.Fact, want)
	}
	requests := s.requests()
	if len(requests) != 3 || requests[0] != "GET /v2/"+repository+"/tags/list" ||
		requests[1] != "GET /v2/"+repository+"/manifests/1.1.0_b1" || !strings.HasPrefix(requests[2], "GET ") {
		t.Errorf("requests %q, want the tags, the index and one image", requests)
	}
	for _, p := range []*Package{pkg, s.set().Recorded(a, version(t, "1.1.0+b1"), linux, pkg.Fact)} {
		if file, err := s.set().Download(t.Context(), p, t.TempDir(), func(int64, int64) {}); err != nil ||
			file.SHA256 != sum("linux zip") {
			t.Errorf("file %+v, %v", file, err)
		}
	}
	_, err = set.Package(t.Context(), a, version(t, "1.0.0"), provider.Platform{OS: "windows", Arch: "amd64"})
	wantError(t, err, fact.NoPackage, "1.0.0 for windows_amd64")
	_, _, err = find(t, set, widget+":3.0.0")
	wantError(t, err, fact.NoMatchingVersion, "no tag 3.0.0")
	_, _, err = find(t, set, acme+"/acme/none")
	wantError(t, err, fact.NotFound, "no repository")
}

// TestOCIDefects: what a tag or an image may be instead.
func TestOCIDefects(t *testing.T) {
	t.Parallel()
	type index = *ocispec.Index
	type image = *ocispec.Manifest
	for _, test := range []struct {
		name  string
		index func(index)
		image func(image)
		want  string
	}{
		{"container image", func(i index) { i.ArtifactType = "" }, nil, "a container image"},
		{"module", func(i index) { i.ArtifactType = "application/vnd.opentofu.modulepkg" }, nil, "or a module"},
		{"no zip", nil, func(m image) { m.Layers[0].MediaType = "application/x-tar" }, "no layer of type archive/zip"},
		{"sha512", nil, func(m image) { m.Layers[0].Digest = "sha512:00" }, "with a sha256"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			s := newStore(t)
			s.tag("1.0.0", test.index, s.image(linux, "zip", test.image))
			_, _, err := find(t, s.set(), widget+":1.0.0")
			wantError(t, err, fact.BadResponse, test.want)
		})
	}
}

// TestOCICredentials: a registry that wants a login gets what container tools have stored for its own host. Else
// the error says how to log in.
func TestOCICredentials(t *testing.T) {
	debuglogtest.Forbid(t, "s3cret")
	pair := base64.StdEncoding.EncodeToString([]byte("user:s3cret"))
	for _, test := range []struct {
		name, variable, file string
		host                 string // empty: the registry's
		kind                 fact.Kind
		part                 string
	}{
		{"docker", "DOCKER_CONFIG", "config.json", "", "", ""},
		{"podman", "XDG_RUNTIME_DIR", "containers/auth.json", "", "", ""},
		{"home", "HOME", ".docker/config.json", "", "", ""},
		{"another host", "DOCKER_CONFIG", "config.json", "other.example", fact.Unauthorized, "docker login"},
		{"unreadable file", "DOCKER_CONFIG", "config.json", "\xff\"", fact.Unreachable, "config.json"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			s := newStore(t)
			s.auth = "Basic " + pair
			s.tag("1.0.0", nil, s.image(linux, "zip", nil))
			host := s.host()
			if test.host != "" {
				host = test.host
			}
			home := (&world{t: t, home: t.TempDir()}).file(test.file, `{"auths":{"`+host+`":{"auth":"`+pair+`"}}}`).home
			_, _, err := find(t, s.set(test.variable+"="+home), widget)
			if test.kind != "" {
				wantError(t, err, test.kind, test.part)
			} else if err != nil {
				t.Error(err)
			}
		})
	}
}

// TestOCIRealms: the login of a registry goes to nobody to whom the registry redirects, and a public registry does not
// lead into the user's network.
func TestOCIRealms(t *testing.T) {
	t.Parallel()
	pair := base64.StdEncoding.EncodeToString([]byte("user:s3cret"))
	home := (&world{t: t, home: t.TempDir()}).file("config.json", `{"auths":{"oci.example":{"auth":"`+pair+`"}}}`).home
	for name, test := range map[string]struct{ asks, realm string }{
		"another host": {"cdn.example", "evil.example"},
		"private":      {"oci.example", "10.1.2.3"},
		"disguised":    {"oci.example", `\x31\x30.1.2.3`}, // the library reads it as Go does
		"both":         {"cdn.example", "10.1.2.3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := request(fact.Source{Kind: "oci_mirror", RepositoryTemplate: "oci.example/${hostname}/${namespace}/${type}"})
			r.Tool, r.ToolVersion = provider.OpenTofu, "1.12.6"
			set := newSet(t, r, internet(func(w http.ResponseWriter, r *http.Request) {
				switch r.URL.Host {
				case test.asks:
					w.Header().Set("WWW-Authenticate", `Bearer realm="https://`+test.realm+`/token",service="x"`)
					w.WriteHeader(http.StatusUnauthorized)
				case "oci.example":
					http.Redirect(w, r, "https://cdn.example/x", http.StatusTemporaryRedirect)
				default:
					if r.URL.Host == "10.1.2.3" || r.Header.Get("Authorization") != "" {
						t.Errorf("%s was asked, with the login %q", r.URL, r.Header.Get("Authorization"))
					}
				}
			}), []string{"DOCKER_CONFIG=" + home}, func() {})
			if _, err := set.Versions(t.Context(), address(t, widget)); err == nil {
				t.Error("no error")
			}
		})
	}
}

// TestOCILayer: a download that breaks is no failure of the disk, and a longer layer than promised is not read to its
// end.
func TestOCILayer(t *testing.T) {
	t.Parallel()
	for sent, want := range map[string]fact.Kind{"zi": fact.Unreachable, "zip and more": ""} {
		content := io.MultiReader(strings.NewReader(sent), iotest.ErrReader(errors.New("reset by peer")))
		s := newStore(t)
		s.tag("1.0.0", nil, s.image(linux, "zip", nil))
		r := request(fact.Source{Kind: "oci_mirror", RepositoryTemplate: s.host() + "/tf/${hostname}/${namespace}/${type}"})
		r.Tool, r.ToolVersion = provider.OpenTofu, "1.12.6"
		set := newSet(t, r, layers{s.server.Client().Transport, content}, nil, func() {})
		_, pkg, err := find(t, set, widget+":1.0.0")
		if err != nil {
			t.Fatal(err)
		}
		if _, err = set.Download(t.Context(), pkg, t.TempDir(), func(int64, int64) {}); want != "" {
			wantError(t, err, want)
		} else if err != nil {
			t.Error(err)
		}
	}
}

// layers has another content for all blobs.
type layers struct {
	http.RoundTripper
	content io.Reader
}

func (l layers) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := l.RoundTripper.RoundTrip(r)
	if err == nil && strings.Contains(r.URL.Path, "/blobs/") {
		response.Body.Close()
		response.Body = io.NopCloser(l.content)
	}
	return response, err
}

// TestTemplate: each part of the address must be used unless include names one. Nothing else is known, and the
// result is a repository.
func TestTemplate(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		text, include string // include: patterns, separated by blanks
		want          string // repository of widget
		wanted        string // part of the error
	}{
		{"r.example/${hostname}/${namespace}/${type}", "", "r.example/registry.acme.dev/acme/widget", ""},
		{"r.example:8443/a-${namespace}-${hostname}/${type}", "", "r.example:8443/a-acme-registry.acme.dev/widget", ""},
		{"r.example/${namespace}/${type}", "registry.acme.dev/*/*", "r.example/acme/widget", ""},
		{"r.example/widget", widget, "r.example/widget", ""},
		{"r.example/${namespace}/${type}", "", "", "does not use ${hostname}"},
		{"r.example/${namespace}/${type}", "a.example/*/* */*/*", "", "does not use ${hostname}"},
		{"r.example/${hostname}/${type}", "", "", "does not use ${namespace}"},
		{"r.example/${hostname}/${namespace}", "", "", "does not use ${type}"},
		{"r.example/${hostname}/${namespace}/${type}/${version}", "", "", "version"},
		{"r.example/${hostname}/${namespace}/${type", "", "", "invalid template"},
		{"r.example/${upper(hostname)}/${namespace}/${type}", "", "", "Functions may not be called"},
		{"r.example/${hostname}/${namespace}/${type}:1.0", "", "", "without a tag"},
		{"https://r.example/${hostname}/${namespace}/${type}", "", "", "not a repository address"},
	} {
		t.Run(fmt.Sprintf("%.60s", test.text), func(t *testing.T) {
			t.Parallel()
			var include []cliconfig.Pattern
			for text := range strings.FieldsSeq(test.include) {
				pattern, err := cliconfig.ParsePattern(text, provider.OpenTofu)
				if err != nil {
					t.Fatal(err)
				}
				include = append(include, pattern)
			}
			m := cliconfig.Method{RepositoryTemplate: test.text, Include: include}
			reference, err := ociRepository(m, address(t, widget))
			if test.wanted != "" {
				if err == nil || !strings.Contains(err.Error(), test.wanted) {
					t.Errorf("error %v, want %q", err, test.wanted)
				}
				return
			}
			if err != nil || reference.String() != test.want {
				t.Errorf("repository %q, %v; want %q", reference, err, test.want)
			}
		})
	}
}

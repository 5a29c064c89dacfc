// Package bazelregistry serves a Bazel module registry on loopback, in place of the Bazel Central Registry.
//
// Every Bazel depends on about a dozen modules, of which these rules use only platforms. The registry has a small stand-in for
// each, in whatever version is requested. Bazel treats them as it treats the real ones: it records the registry's files in
// MODULE.bazel.lock, and keeps them and the archives in the repository cache. Nothing but these rules can be built with them.
package bazelregistry

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
)

// Module is a module of the registry, the same in every version.
type Module struct {
	Statements string         // MODULE.bazel after the call of module()
	Files      registry.Files // the other files; there is always a BUILD.bazel at the top
}

// Registry is a running module registry. Its methods may be called while it serves requests.
type Registry struct {
	url    string
	server *http.Server

	mu       sync.Mutex // guards everything below
	modules  map[string]Module
	requests []string
	isDown   bool
}

// New starts a registry with the stand-ins. Close stops it.
func New() (*Registry, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("module registry: %w", err)
	}
	r := &Registry{url: "http://" + listener.Addr().String(), modules: standIns()}
	r.server = &http.Server{Handler: r.handler()}
	go func() { _ = r.server.Serve(listener) }()
	return r, nil
}

// Start is New for tests, which closes the registry at the end of the test.
func Start(t testing.TB) *Registry {
	t.Helper()
	r, err := New()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return r
}

// Close stops the registry.
func (r *Registry) Close() { _ = r.server.Close() }

// URL is the value for --registry.
func (r *Registry) URL() string { return r.url }

// Bazelrc returns the lines with which Bazel uses the registry.
func (r *Registry) Bazelrc() string {
	// Bazel 8 would load the rules for C++, Java and Python into every package, and the stand-ins have none.
	// Bazel 7 would download them for its built-in WORKSPACE file.
	return "common --registry=" + r.url + "\ncommon --incompatible_autoload_externally=\ncommon --noenable_workspace\n"
}

// Set adds or replaces a module. Bazel takes a registry's files for immutable, so call it before the first command.
func (r *Registry) Set(name string, module Module) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.modules[name] = module
}

// SetDown makes every request fail, or work again. Failed requests are recorded too.
func (r *Registry) SetDown(down bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isDown = down
}

// Requests returns the paths that were requested since the last Reset.
func (r *Registry) Requests() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.requests)
}

// Reset forgets the requests.
func (r *Registry) Reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests = nil
}

// handler implements https://bazel.build/external/registry.
func (r *Registry) handler() http.Handler {
	mux := http.NewServeMux()
	serve := func(pattern string, content func(name, version string) []byte) {
		mux.HandleFunc("GET "+pattern, func(w http.ResponseWriter, req *http.Request) {
			if req.PathValue("name") == "rules_tf_mirror" { // the module under test is never a stand-in
				http.NotFound(w, req)
				return
			}
			_, _ = w.Write(content(req.PathValue("name"), req.PathValue("version")))
		})
	}
	serve("/bazel_registry.json", func(_, _ string) []byte { return []byte(`{"mirrors": []}`) })
	serve("/modules/{name}/metadata.json", func(_, _ string) []byte { return []byte(`{"versions": [], "yanked_versions": {}}`) })
	serve("/modules/{name}/{version}/MODULE.bazel", r.moduleFile)
	serve("/modules/{name}/{version}/source.json", r.source)
	serve("/archives/{name}/{version}/source.tar.gz", r.archive)

	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		r.mu.Lock()
		r.requests = append(r.requests, req.URL.Path)
		isDown := r.isDown
		r.mu.Unlock()
		if isDown {
			// As from a firewall. After a 5xx or a closed connection, Bazel would spend many seconds on retries.
			http.Error(w, "the module registry is down", http.StatusForbidden)
			return
		}
		mux.ServeHTTP(w, req)
	})
}

// module returns an empty module for an unknown name, since each release of Bazel depends on other modules.
func (r *Registry) module(name string) Module {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.modules[name]
}

func (r *Registry) moduleFile(name, version string) []byte {
	return fmt.Appendf(nil, "module(name = %q, version = %q)\n%s", name, version, r.module(name).Statements)
}

func (r *Registry) source(name, version string) []byte {
	sum := sha256.Sum256(r.archive(name, version))
	url := fmt.Sprintf("%s/archives/%s/%s/source.tar.gz", r.url, name, version)
	return fmt.Appendf(nil, `{"url": %q, "integrity": "sha256-%s"}`, url, base64.StdEncoding.EncodeToString(sum[:]))
}

func (r *Registry) archive(name, version string) []byte {
	files := registry.Files{"BUILD.bazel": "", "MODULE.bazel": string(r.moduleFile(name, version))}
	maps.Copy(files, r.module(name).Files)
	return files.TarGz()
}

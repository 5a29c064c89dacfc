// The tests of this package call Verifier.Verify in a directory with a lockfile, against the fake registry. A test or a row tells a story:
// what is recorded, what the registry answers now, and what must result.
//
//	w.run()                                      // records widget 1.4.0
//	w.republish(widget, "1.4.0", "linux_amd64")  // the registry has another package now
//	w.wantRows(w.run(check), "widget 1.4.0 refused: content_changed")
//
// The harness stands in for package locktarget, and omits two things. It chooses nothing, so the verifier selects each version that no fact
// or option gives. And it reads no commit from Git: a commit is a copy of the lockfile's facts.
//
//   - harness_test.go has the workspace and the registry.
//   - harness_job_test.go builds the Job, and has the options of a run.
//   - harness_files_test.go writes and compares .terraform.lock.hcl files, in a short notation.
//   - harness_want_test.go compares reports, facts and requests.
package verifier_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	host      = "registry.acme.dev"
	widget    = host + "/acme/widget"
	gadget    = host + "/acme/gadget"
	netModule = host + "/acme/net/aws"
	extension = "@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories"
)

// The keys of the facts about widget 1.4.0.
const (
	macKey      = "package/" + widget + "/1.4.0/darwin_arm64"
	linuxKey    = "package/" + widget + "/1.4.0/linux_amd64"
	verifiedKey = "verified/" + widget + "/1.4.0"
	hashKey     = "hash/" + widget + "/1.4.0"
	signerKey   = "signer/" + widget
)

var four = registry.Platforms("darwin_arm64", "linux_amd64", "linux_arm64", "windows_amd64")

// publisher signs every release, unless a test gives it the key of stranger.
var publisher, stranger = registry.NewKey(registry.KeyOptions{}), registry.NewKey(registry.KeyOptions{Name: "Stranger"})

// emptyLock is what Bazel writes before the extension has recorded anything. Another extension has facts.
const emptyLock = `{
  "lockFileVersion": 26,
  "registryFileHashes": {},
  "selectedYankedVersions": {},
  "moduleExtensions": {},
  "facts": {
    "@@other+//:x.bzl%x": {
      "a": "<&>"
    }
  },
  "factsVersions": {}
}
`

// lockWithoutFacts is what Bazel writes before 8.5.
const lockWithoutFacts = `{"lockFileVersion": 11}`

// stories are the rows of a test, by name.
type stories map[string]func(w *workspace)

// run tells each story in a workspace of its own.
func (s stories) run(t *testing.T, start func(*testing.T) *workspace) {
	for name, story := range s {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			story(start(t))
		})
	}
}

// workspace is a directory with a lockfile, its manifest, and the registry that it uses.
type workspace struct {
	t        *testing.T
	reg      *registry.Registry
	dir      string
	manifest fact.Request
	commits  map[string]fact.Facts // by revision
	ctx      context.Context       // of runs
	verifier *verifier.Verifier    // set by inOneCommand

	hosts     map[string]cliconfig.Host // the user's host blocks
	methods   *cliconfig.Installation   // the user's provider_installation block
	transport http.RoundTripper
}

// newWorkspace makes a workspace with four platforms, whose lockfile has no facts. An entry is source:constraint. The registry has
// acme/widget 1.4.0 and acme/gadget 2.0.0.
func newWorkspace(t *testing.T, entries ...string) *workspace {
	t.Helper()
	w := &workspace{t: t, dir: fsutil.Canonical(t.TempDir()), commits: map[string]fact.Facts{}, ctx: t.Context()}
	dir, err := registryDir()
	w.must(err)
	w.reg, err = registry.New(registry.Options{Dir: dir})
	w.must(err)
	t.Cleanup(w.reg.Close)
	w.transport = direct{w.reg.Handler()}
	w.manifest = fact.Request{Schema: 1, Tool: provider.Terraform}
	w.platforms(four...)
	w.want(entries...)
	w.publish(widget, "1.4.0")
	w.publish(gadget, "2.0.0")
	w.write(emptyLock)
	return w
}

// unlocked makes a workspace that wants widget 1.4.0 for macOS and Linux, and has recorded nothing.
func unlocked(t *testing.T) *workspace {
	w := newWorkspace(t, widget+":1.4.0")
	w.platforms("darwin_arm64", "linux_amd64")
	return w
}

// locked is unlocked after a lock without dependency locks, and a commit.
func locked(t *testing.T) *workspace {
	w := unlocked(t)
	w.lockAndCommit()
	return w
}

// registryDir lets all registries share their certificates and packages. It is in the temporary home directory of the tests.
var registryDir = sync.OnceValues(func() (string, error) {
	home, err := os.UserHomeDir()
	if err != nil {
		return "", err
	}
	first, err := registry.New(registry.Options{Dir: home})
	if err == nil {
		first.Close()
	}
	return home, err
})

// direct serves a registry without TLS handshakes, which would take most of the time.
type direct struct{ http.Handler }

func (d direct) RoundTrip(r *http.Request) (response *http.Response, err error) {
	defer func() {
		if cause := recover(); cause == http.ErrAbortHandler { // the registry drops the connection
			err = http.ErrAbortHandler
		} else if cause != nil {
			panic(cause)
		}
	}()
	recorder := httptest.NewRecorder()
	d.ServeHTTP(recorder, r)
	return recorder.Result(), nil
}

// want sets the entries of the manifest. The configuration in the workspace's directory requires the same.
func (w *workspace) want(entries ...string) {
	w.t.Helper()
	w.require(".", entries...)
	w.manifest.Providers = []fact.Entry{}
	for _, text := range entries {
		name, constraint, ok := strings.Cut(text, ":")
		entry := fact.Entry{Source: name}
		if ok {
			entry.Version = &constraint
		}
		w.manifest.Providers = append(w.manifest.Providers, entry)
	}
}

func (w *workspace) platforms(names ...string) {
	w.manifest.Platforms = nil
	for _, name := range names {
		platform, err := provider.ParsePlatform(name)
		w.must(err)
		w.manifest.Platforms = append(w.manifest.Platforms, platform)
	}
}

// except gives the manifest one exception.
func (w *workspace) except(key, reason string) {
	w.manifest.Policy.Exceptions = map[string][]string{key: {reason}}
}

// useMirror has the manifest take widget from a network mirror, which has no signatures.
func (w *workspace) useMirror() *registry.Mirror {
	m := w.reg.Host("mirror.acme.dev").Mirror("/m/", w.provider(widget))
	w.manifest.Sources = []fact.Source{{Kind: "network_mirror", URL: m.URL()}}
	return m
}

// serveOnlyLinux has a mirror drop the other packages of widget 1.4.0.
func (w *workspace) serveOnlyLinux(m *registry.Mirror) {
	address := w.publish(widget, "1.4.0").URL("linux_amd64")
	m.Answer(widget+"/1.4.0.json", http.StatusOK, "application/json", `{"archives": {"linux_amd64": {"url": "`+address+`"}}}`)
}

func (w *workspace) provider(source string) *registry.Provider {
	hostName, name, _ := strings.Cut(source, "/")
	return w.reg.Host(hostName).Provider(name).Key(publisher)
}

func (w *workspace) terraform() *registry.Tool { return w.reg.Tool("terraform").Key(publisher) }

// publish returns a release, which it first publishes for four platforms if necessary.
func (w *workspace) publish(source, version string) *registry.Version {
	return w.provider(source).Version(version, four)
}

// republish replaces some packages of a release, and signs the new list.
func (w *workspace) republish(source, version string, platforms ...string) {
	for _, platform := range platforms {
		w.publish(source, version).Zip(platform).Salt("anew")
	}
}

// deny has the registry answer each request about a provider with 403.
func (w *workspace) deny(source string) {
	w.provider(source).Fail("", registry.Fault{Status: http.StatusForbidden})
}

// build records what the extension records in a build: all facts that answer the manifest.
func (w *workspace) build() {
	w.t.Helper()
	request := w.manifest
	request.Facts = w.facts()
	result, err := resolve.Run(w.t.Context(), resolve.Options{Request: &request, Source: w.source(&request)})
	w.must(err)
	w.record(result.Facts)
	w.reg.Reset()
}

// commit makes the recorded facts those of HEAD, and returns another name of that revision.
func (w *workspace) commit() string {
	w.t.Helper()
	revision := fmt.Sprint("commit", len(w.commits))
	w.commits[revision] = w.facts()
	w.commits["HEAD"] = w.commits[revision]
	return revision
}

// lockAndCommit records and commits a past in which nothing has failed, and forgets its requests.
func (w *workspace) lockAndCommit(options ...option) {
	w.t.Helper()
	if report := w.run(options...); len(report.Failures)+len(report.Problems) > 0 {
		w.t.Fatalf("locking fails:\n%s", describe(report))
	}
	w.commit()
	w.reg.Reset()
}

func (w *workspace) lockfile() string { return filepath.Join(w.dir, "MODULE.bazel.lock") }

func (w *workspace) extensionID() lockfile.ID {
	id, err := lockfile.ParseID(extension)
	w.must(err)
	return id
}

func (w *workspace) facts() fact.Facts {
	w.t.Helper()
	file, err := lockfile.ReadBazel(w.lockfile())
	w.must(err)
	facts, err := file.Facts(w.extensionID())
	w.must(err)
	return facts
}

func (w *workspace) record(facts fact.Facts) {
	w.t.Helper()
	_, err := lockfile.EditBazel(w.lockfile(), w.extensionID(), func(fact.Facts) (fact.Facts, error) { return facts, nil })
	w.must(err)
}

// edit changes recorded facts as somebody with an editor does. An empty value deletes.
func (w *workspace) edit(changes map[string]string) {
	w.t.Helper()
	facts := w.facts()
	for key, value := range changes {
		if value == "" {
			delete(facts, key)
		} else {
			facts[key] = json.RawMessage(value)
		}
	}
	w.record(facts)
}

// replace exchanges a text in one recorded fact.
func (w *workspace) replace(key, old, new string) {
	w.t.Helper()
	recorded := string(w.facts()[key])
	if !strings.Contains(recorded, old) {
		w.t.Fatalf("%s lacks %q: %s", key, old, recorded)
	}
	w.edit(map[string]string{key: strings.ReplaceAll(recorded, old, new)})
}

func (w *workspace) write(text string) { w.writeFile(w.lockfile(), text) }

func (w *workspace) writeFile(path, text string) {
	w.t.Helper()
	w.must(os.MkdirAll(filepath.Dir(path), 0o755))
	w.must(os.WriteFile(path, []byte(text), 0o644))
}

func (w *workspace) read(path string) string {
	w.t.Helper()
	text, err := os.ReadFile(path)
	w.must(err)
	return string(text)
}

func (w *workspace) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

package locktarget_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"golang.org/x/mod/sumdb/dirhash"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/locktarget"
)

var settingSeeds = flag.Uint64("settings", 6, "number of seeds for TestSuccessfulLockPassesTheChecks")

const ownLock = ".terraform.lock.hcl"

// settings are what a pull request may change without asking for another version.
type settings struct {
	platforms     string
	tool          provider.Tool
	source        string // "registry", "tf.source" for a mirror in MODULE.bazel, or "config" for one in the user's CLI configuration
	lockFiles     bool
	providerLocks string // a file; empty for none
}

const settingCount = 5

func oneOf[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// redrawn returns the settings with one of them drawn anew.
func (s settings) redrawn(r *rand.Rand, setting int) settings {
	switch setting {
	case 0:
		s.platforms = "linux_amd64" + oneOf(r, "", " darwin_arm64", " windows_amd64", " darwin_arm64 freebsd_amd64") // the last is unpublished
	case 1:
		s.tool = oneOf(r, provider.Terraform, provider.OpenTofu)
	case 2:
		s.source = oneOf(r, "registry", "registry", "tf.source", "config")
	case 3:
		s.lockFiles = r.IntN(2) == 0
	case 4:
		s.providerLocks = oneOf(r, "", "", "all.hcl", "linux.hcl", ownLock)
	}
	return s
}

// settingsKey spares each registry the generation of a key.
var settingsKey = sync.OnceValue(func() *registry.Key { return registry.NewKey(registry.KeyOptions{}) })

// direct serves a registry without TLS handshakes, which would take most of the time.
type direct struct{ http.Handler }

func (d direct) RoundTrip(r *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	d.ServeHTTP(recorder, r)
	return recorder.Result(), nil
}

// settingsWorkspace requires a signed and an unsigned provider, from the registry of its tool or from a private one.
type settingsWorkspace struct {
	*workspace
	mirror *url.URL

	alwaysRefreshes bool
}

// newSettingsWorkspace takes the host of the private registry, or "".
func newSettingsWorkspace(t *testing.T, private string) settingsWorkspace {
	prefix, hosts := "", []string{provider.Terraform.DefaultHost(), provider.OpenTofu.DefaultHost()}
	if private != "" {
		prefix, hosts = private+"/", []string{private}
	}
	w := settingsWorkspace{workspace: newWorkspace(t, prefix+"acme/signed:~> 1.0", prefix+"acme/unsigned:1.4.0")}
	w.transport = direct{w.reg.Handler()}
	w.manifest.Policy.Exceptions = map[string][]string{}
	var providers []*registry.Provider
	var all, linux string
	for _, host := range hosts {
		for _, source := range []string{host + "/acme/signed", host + "/acme/unsigned"} {
			providers = append(providers, w.provider(source))
			release := w.provider(source).Version("1.4.0", four).Key(settingsKey())
			lie := registry.Lie{NoKeys: strings.HasSuffix(source, "/unsigned")}
			if host != provider.Terraform.DefaultHost() {
				lie.Fields = map[string]any{"packages": w.packageHashes(release)}
			}
			release.Lie(lie)
			all += entryOf(source, release, four...)
			linux += entryOf(source, release, "linux_amd64")
		}
		w.manifest.Policy.Exceptions[host+"/acme/unsigned"] = []string{"unsigned"}
	}
	w.writeFile(filepath.Join(w.dir, "all.hcl"), all)
	w.writeFile(filepath.Join(w.dir, "linux.hcl"), linux)
	mirror, err := url.Parse(w.reg.Host("mirror.acme.dev").Mirror("/m/", providers...).URL())
	w.must(err)
	w.mirror = mirror
	return w
}

// packageHashes returns what OpenTofu's registry adds to each download response.
func (w settingsWorkspace) packageHashes(release *registry.Version) map[string]any {
	packages, file := map[string]any{}, filepath.Join(w.t.TempDir(), "package.zip")
	for _, platform := range four {
		response := httptest.NewRecorder()
		w.reg.Handler().ServeHTTP(response, httptest.NewRequest(http.MethodGet, release.URL(platform), nil))
		w.writeFile(file, response.Body.String())
		h1, err := dirhash.HashZip(file, dirhash.Hash1)
		w.must(err)
		packages[platform] = map[string]any{"hashes": []string{"zh:" + release.SHA256(platform), h1}}
	}
	return packages
}

func entryOf(source string, release *registry.Version, platforms ...string) string {
	hashes := ""
	for _, platform := range platforms {
		hashes += `"zh:` + release.SHA256(platform) + `", `
	}
	return fmt.Sprintf("provider %q {\n  version = \"1.4.0\"\n  hashes = [%s]\n}\n", source, hashes)
}

// apply sets the manifest, and returns the option of the lock target.
func (w settingsWorkspace) apply(s settings) option {
	w.platforms(strings.Fields(s.platforms)...)
	w.manifest.Tool = s.tool
	w.manifest.Sources, w.manifest.Installation, w.methods = nil, "", nil
	switch s.source {
	case "tf.source":
		w.manifest.Sources = []fact.Source{{Kind: "network_mirror", URL: w.mirror.String()}}
	case "config":
		w.manifest.Installation = "config"
		w.methods = &cliconfig.Installation{Methods: []cliconfig.Method{{Kind: cliconfig.NetworkMirror, URL: w.mirror}}}
	}
	w.manifest.ProviderLocks = nil
	if s.providerLocks != "" {
		w.manifest.ProviderLocks = []string{filepath.Join(w.dir, s.providerLocks)}
	}
	if s.lockFiles {
		return w.withDependencyLock
	}
	return func(*options) {}
}

func hasFailed(report *locktarget.LockReport) bool {
	for _, row := range report.Rows {
		if row.Error != nil {
			return true
		}
	}
	return len(report.Problems)+len(report.Differences) > 0
}

// Each step changes a setting or two, locks, and commits. Unless it is merged, the base stays behind.
func TestSuccessfulLockPassesTheChecks(t *testing.T) {
	t.Parallel()
	for seed := range *settingSeeds {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(seed, 0))
			w := newSettingsWorkspace(t, oneOf(r, host, ""))
			w.alwaysRefreshes = r.IntN(4) == 0
			w.changeSettings(r)
		})
	}
}

func (w settingsWorkspace) changeSettings(r *rand.Rand) {
	head := w.commit()
	base := head
	var s settings
	for setting := range settingCount {
		s = s.redrawn(r, setting)
	}
	for step := range 5 {
		before := s
		for step > 0 && s == before {
			s = s.redrawn(r, r.IntN(settingCount)).redrawn(r, r.IntN(settingCount))
		}
		// A check cannot verify a branch's new signer once its provider has left the lock, or comes from a mirror.
		hidesSigner := s.tool != before.tool || before.source == "registry" && s.source != "registry"
		if hidesSigner || r.IntN(2) == 0 {
			base = head
		}
		w.t.Logf("%+v; always refreshes: %t; is the first commit of its branch: %t", s, w.alwaysRefreshes, base == head)
		target := w.apply(s)
		if r.IntN(3) > 0 { // Bazel evaluates the extension first, unless it has --lockfile_mode=off
			w.t.Log("the extension records")
			w.buildKeepingOthers()
		}
		oldLock, _ := os.ReadFile(w.dependencyLock())
		report := w.run(target, func(o *options) { o.Refresh = w.alwaysRefreshes || s.source != before.source }) // as the manual says
		if hasFailed(report) {
			if mayLackPlatform := s.providerLocks == "linux.hcl" || s.providerLocks == ownLock; !mayLackPlatform {
				w.t.Fatalf("locking fails:\n%s", describe(report))
			}
			wantText(w.t, describe(report), "matches no checksum in provider_locks")
			return
		}
		if newLock, _ := os.ReadFile(w.dependencyLock()); s.providerLocks == ownLock && !slices.Equal(oldLock, newLock) {
			w.run(target) // the file vouches only from the next lock on
		}
		for i, mode := range []option{check, checkSince(base), checkAll} {
			if report := w.run(target, mode); hasFailed(report) {
				w.t.Fatalf("%s fails:\n%s", []string{"--check", "--check --base", "--check=full"}[i], describe(report))
			}
		}

		w.writeFile(filepath.Join(w.dir, "step"), strconv.Itoa(step)) // the lock may be the same
		head = w.commit()
		w.reg.Reset()
		reports := []*locktarget.LockReport{w.run(target, checkSince(head)), w.run(target)}
		if n := w.reg.Count(registry.Filter{}); n > 0 || slices.ContainsFunc(reports, hasFailed) {
			w.t.Fatalf("the unchanged lock takes %d requests:\n%s", n, describe(reports[0]))
		}
	}
}

// buildKeepingOthers is build as the extension does it, which never forgets a signer.
func (w settingsWorkspace) buildKeepingOthers() {
	before := w.facts()
	w.build()
	facts := w.facts()
	for key, value := range before {
		if facts[key] == nil && fact.ParseKey(key).Topic == fact.SignerTopic {
			facts[key] = value
		}
	}
	w.record(facts)
}

package verifier_test

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/mod/sumdb/dirhash"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
)

// An entry of a .terraform.lock.hcl is written as its provider, its version, its constraint if it has one, and its hashes:
//
//	widget 1.4.0 (~> 1.0) h1:mac,linux zh:all
//
// A hash is named after the platform whose package has it now, and "all" stands for all four. Any other name, as in zh:other, is a hash
// that belongs to no package.
var entryPattern = regexp.MustCompile(`^(\S+) (\S+)(?: \((.*)\))?(.*)$`)

var platformNames = map[string]string{"mac": "darwin_arm64", "linux": "linux_amd64", "arm": "linux_arm64", "windows": "windows_amd64"}

// complete is what locking gives the entry of a signed release, in a workspace for macOS and Linux.
const complete = " h1:mac,linux zh:all"

func (w *workspace) dependencyLock() string { return filepath.Join(w.dir, ".terraform.lock.hcl") }

// require writes a root module, and returns the path of its dependency lock. An entry is source:constraint.
func (w *workspace) require(dir string, entries ...string) string {
	w.t.Helper()
	var text strings.Builder
	for i, entry := range entries {
		source, constraint, _ := strings.Cut(entry, ":")
		fmt.Fprintf(&text, "    p%d = { source = %q, version = %q }\n", i, source, constraint)
	}
	w.writeFile(filepath.Join(w.dir, dir, "main.tf"), "terraform {\n  required_providers {\n"+text.String()+"  }\n}\n")
	return filepath.Join(w.dir, dir, ".terraform.lock.hcl")
}

// root writes a dependency lock, and a root module that requires exactly its entries. It returns the path of the dependency lock.
func (w *workspace) root(dir string, entries ...string) string {
	w.t.Helper()
	var required []string
	parsed := w.parseEntries(entries)
	for _, entry := range parsed {
		required = append(required, entry.Provider.String()+":"+entry.Constraints)
	}
	path := w.require(dir, required...)
	w.writeFile(path, string(lockfile.Format(parsed, w.manifest.Tool)))
	return path
}

// wantFile compares all entries of a dependency lock.
func (w *workspace) wantFile(path string, entries ...string) {
	w.t.Helper()
	want := string(lockfile.Format(w.parseEntries(entries), w.manifest.Tool))
	if diff := cmp.Diff(want, w.read(path)); diff != "" {
		w.t.Errorf("%s does not have %q (-want +got):\n%s", path, entries, diff)
	}
}

func (w *workspace) parseEntries(texts []string) (entries []lockfile.Locked) {
	w.t.Helper()
	for _, text := range texts {
		parts := entryPattern.FindStringSubmatch(qualified(text))
		version, err := provider.ParseVersion(parts[2])
		w.must(err)
		entry := lockfile.Locked{Provider: w.address(parts[1]), Version: version, Constraints: parts[3]}
		for group := range strings.FieldsSeq(strings.ReplaceAll(parts[4], "all", "mac,linux,arm,windows")) {
			scheme, names, _ := strings.Cut(group, ":")
			for name := range strings.SplitSeq(names, ",") {
				hash, err := provider.ParseHash(w.hashOf(parts[1], parts[2], scheme+":"+name))
				w.must(err)
				entry.Hashes = append(entry.Hashes, hash)
			}
		}
		entries = append(entries, entry)
	}
	return entries
}

// hash returns a hash of widget 1.4.0 by its name, such as h1:linux.
func (w *workspace) hash(name string) string { return w.hashOf(widget, "1.4.0", name) }

// ownAgent marks the requests of the harness, which do not count.
const ownAgent = "harness"

// hashOf computes an h1: hash with Go's own library, and so independently of the code under test.
func (w *workspace) hashOf(source, version, name string) string {
	w.t.Helper()
	scheme, short, _ := strings.Cut(name, ":")
	platform := platformNames[short]
	switch {
	case platform == "":
		return fmt.Sprintf("%s:%x", scheme, sha256.Sum256([]byte(name)))
	case scheme == "zh":
		return "zh:" + w.publish(source, version).SHA256(platform)
	}
	request, response := httptest.NewRequest(http.MethodGet, w.publish(source, version).URL(platform), nil), httptest.NewRecorder()
	request.Header.Set("User-Agent", ownAgent)
	w.reg.Handler().ServeHTTP(response, request)
	archive, err := zip.NewReader(bytes.NewReader(response.Body.Bytes()), int64(response.Body.Len()))
	w.must(err)
	var names []string
	for _, file := range archive.File {
		names = append(names, file.Name)
	}
	hash, err := dirhash.Hash1(names, func(name string) (io.ReadCloser, error) { return archive.Open(name) })
	w.must(err)
	return hash
}

// claim has the registry name h1: hashes of widget 1.4.0 in its answers, as that of OpenTofu does. A claim is "linux h1:other".
func (w *workspace) claim(claims ...string) {
	packages := map[string]any{}
	for _, claim := range claims {
		names := strings.Fields(claim)
		hashes := []string{w.hash("zh:" + names[0])}
		for _, name := range names[1:] {
			hashes = append(hashes, w.hash(name))
		}
		packages[platformNames[names[0]]] = map[string]any{"hashes": hashes}
	}
	w.publish(widget, "1.4.0").Lie(registry.Lie{Fields: map[string]any{"packages": packages}})
}

// wantHashFact compares the h1: hashes that the lockfile has of widget 1.4.0 with those of some platforms, such as "linux".
func (w *workspace) wantHashFact(platforms ...string) {
	w.t.Helper()
	var want json.RawMessage
	if len(platforms) > 0 {
		hashes := map[string]string{}
		for _, name := range platforms {
			hashes[platformNames[name]] = w.hash("h1:" + name)
		}
		want = fact.Encode(hashes)
	}
	if got := w.facts()[hashKey]; string(got) != string(want) {
		w.t.Errorf("the recorded h1: hashes are %s, want those of %q: %s", got, platforms, want)
	}
}

package verifier_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
)

// signAlone gives a platform its own SHA256SUMS, which lists the package under a name.
func (w *workspace) signAlone(v *registry.Version, platform, name, path string, key *registry.Key) {
	w.t.Helper()
	list := []byte(v.SHA256(platform) + "  " + name + "\n")
	signature, err := key.Sign(list, registry.SignOptions{Time: time.Now()})
	w.must(err)
	files := w.reg.Host("files.acme.dev")
	files.File(path, list)
	files.File(path+".sig", signature)
	v.LieAbout(platform, registry.Lie{
		Filename: name, ShasumsURL: "https://files.acme.dev" + path, SignatureURL: "https://files.acme.dev" + path + ".sig",
		Fields: map[string]any{"signing_keys": map[string]any{"gpg_public_keys": []registry.OfferedKey{key.Offer()}}},
	})
}

// With a list per platform, the verified hashes do not depend on the configured platforms.
func TestListPerPlatform(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":2.0.0")
	v := w.provider(widget).Version("2.0.0", four)
	for _, platform := range four {
		w.signAlone(v, platform, v.Filename(platform), "/"+platform, publisher)
	}
	key := fact.VerifiedKeyOf(widget, "2.0.0")
	w.platforms("linux_amd64")
	w.wantRows(w.run(w.withDependencyLock), "widget 2.0.0 recorded")
	first := w.facts()[key]
	for _, platform := range four {
		wantText(t, w.read(w.dependencyLock()), "zh:"+v.SHA256(platform))
	}
	for _, platforms := range [][]string{{"linux_amd64", "darwin_arm64"}, four, {"windows_amd64"}} {
		w.platforms(platforms...)
		w.build()
		w.wantDifferences(w.run(check))
		w.wantRows(w.run(w.withDependencyLock), "widget 2.0.0 verified")
		if now := w.facts()[key]; !fact.Same(first, now) {
			t.Errorf("for %v: %s, want %s", platforms, now, first)
		}
	}
}

// A refused request for an unused platform is no evidence that the publisher removed its package.
func TestUnusedPlatformIsForbidden(t *testing.T) {
	t.Parallel()
	w, p := withProxy(t)
	w.manifest.Modules = nil
	w.want(widget + ":2.0.0")
	v := w.provider(widget).Version("2.0.0", four)
	for _, platform := range four {
		w.signAlone(v, platform, v.Filename(platform), "/"+platform, publisher)
	}
	w.platforms("linux_amd64")
	w.useHostBlock(true)
	p.status = http.StatusForbidden
	for _, failing := range []string{"/download/windows/", "/windows_amd64"} {
		w.write(emptyLock)
		p.failing = failing
		w.wantRows(w.run(), "widget 2.0.0 recorded")
		p.failing = ""
		w.run()
		p.failing = failing
		if err := w.run(check).Rows[0].Error; err == nil || err.Kind != fact.Unauthorized {
			t.Errorf("403 for %s: %v", failing, err)
		}
	}
}

func TestListsOfOneVersion(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":2.0.0")
	v := w.provider(widget).Version("2.0.0", four)
	w.signAlone(v, "windows_amd64", v.Filename("windows_amd64"), "/sums", stranger)
	w.wantRows(w.run(), "widget 2.0.0 refused: signer")

	// The shared list has the package, but its own list does not.
	w.signAlone(v, "windows_amd64", v.Filename("windows_amd64"), "/sums", publisher)
	w.signAlone(v, "linux_arm64", v.Filename("linux_arm64"), "/sums", publisher)
	w.wantRows(w.run(), "widget 2.0.0 refused: checksum")
}

func TestFilenameException(t *testing.T) {
	t.Parallel()
	for _, format := range []string{"terraform-provider-widget-v2.3.0-rc-%s-%s-bin.zip", "widget_2.3.0-RC_%s_%s.zip"} {
		w := newWorkspace(t, widget+":2.3.0-rc")
		v := w.provider(widget).Version("2.3.0-rc", four)
		for i, platform := range four {
			system, arch, _ := strings.Cut(platform, "_")
			w.signAlone(v, platform, fmt.Sprintf(format, system, arch), fmt.Sprint("/", i), publisher)
		}
		report := w.run()
		w.wantRows(report, "widget 2.3.0-rc refused: checksum")
		wantText(t, describe(report), `["filename"]`)
		w.manifest.Policy.Exceptions = map[string][]string{widget: {"filename"}}
		w.wantRows(w.run(), "widget 2.3.0-rc recorded")
		w.platforms("linux_arm64")
		w.wantRows(w.run(), "widget 2.3.0-rc verified")
	}
}

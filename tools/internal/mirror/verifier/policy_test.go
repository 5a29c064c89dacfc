package verifier_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
)

// A pull request tightens the policy and changes no fact. Builds then refuse the provider, so each check has to fail.
func TestCheckRefusesWhatBuildsRefuse(t *testing.T) {
	t.Parallel()
	unsign := func(w *workspace, source string) {
		w.want(source + ":1.4.0")
		w.provider(source).Version("1.4.0", four).Lie(registry.Lie{NoKeys: true})
	}
	strict := func(w *workspace) { w.manifest.ProviderLocksStrict = true }
	for name, test := range map[string]struct {
		before, tighten func(*workspace)
		kind            string
	}{
		"distrusted key": {
			func(*workspace) {},
			func(w *workspace) { w.manifest.Policy.Signers = map[string][]string{widget: {strings.Repeat("F", 40)}} }, "signer",
		},
		"removed exception": {
			func(w *workspace) {
				unsign(w, widget)
				w.manifest.Policy.Exceptions = map[string][]string{widget: {"unsigned"}}
			},
			func(w *workspace) { w.manifest.Policy.Exceptions = nil }, "unsigned",
		},
		"strict with a mirror": {func(w *workspace) { w.useMirror() }, strict, "unsigned"},
		"strict with tofu": {
			func(w *workspace) {
				w.manifest.Tool = provider.OpenTofu
				unsign(w, "registry.opentofu.org/acme/widget")
			},
			strict, "unsigned",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, widget+":1.4.0")
			test.before(w)
			w.wantRows(w.run(), "widget 1.4.0 recorded")
			base := w.commit()
			w.reg.Reset()
			w.wantRows(w.run(checkSince(base)), "widget 1.4.0 verified")
			w.wantRequests(map[string]int{})

			test.tighten(w)
			want := "widget 1.4.0 refused: " + test.kind
			w.wantRows(w.run(checkSince(base)), want)
			w.wantRows(w.run(check), want)
			w.wantRows(w.run(checkAll), want)
			w.wantRows(w.run(), want)
		})
	}
}

// The registry now has the signature that the policy wants, but builds go by the recorded fact until somebody locks.
func TestCheckAtRegistryJudgesRecordedTier(t *testing.T) {
	t.Parallel()
	w, _, useRegistry := walledIn(t)
	w.run()
	base := w.commit()
	useRegistry(true)
	w.manifest.ProviderLocksStrict = true
	w.wantDifferences(w.run(checkSince(base)), verifiedKey)

	w.wantRows(w.run(), "widget 1.4.0 recorded")
	report := w.run(checkSince(base))
	w.wantRows(report, "widget 1.4.0 verified")
	w.wantDifferences(report)
}

// vouch names a file in provider_locks that has these checksums for a version of the widget.
func (w *workspace) vouch(version string, sums ...string) {
	const text = "provider %q {\n  version = %q\n  hashes = [\"zh:%s\"]\n}\n"
	path := filepath.Join(w.dir, "providers.lock.hcl")
	w.writeFile(path, fmt.Sprintf(text, widget, version, strings.Join(sums, `", "zh:`)))
	w.manifest.ProviderLocks = []string{path}
}

// Terraform refuses a mirror's package that matches no checksum of the lock file.
func TestProviderLocksBindMirror(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.platforms("darwin_arm64", "linux_amd64")
	w.useMirror()
	mac := w.provider(widget).Version("1.4.0", four).SHA256("darwin_arm64")
	w.vouch("1.4.0", mac, strings.Repeat("ab", 32))
	w.wantRows(w.run(), "widget 1.4.0 refused: checksum")

	// The mirror repacks its zips.
	w.manifest.Policy.Exceptions = map[string][]string{widget: {"checksum"}}
	w.wantRows(w.run(), "widget 1.4.0 recorded")
	base := w.commit()
	w.reg.Reset()
	w.wantRows(w.run(checkSince(base)), "widget 1.4.0 verified")
	w.wantRequests(map[string]int{})
	w.manifest.Policy.Exceptions = nil
	w.wantRows(w.run(checkSince(base)), "widget 1.4.0 refused: checksum")

	// The file only covers fewer platforms.
	w.vouch("1.4.0", mac)
	w.wantRows(w.run(check), "widget 1.4.0 verified")

	// Without its platform, the checksum is like that of other content. The pull request learns so, and not those after it.
	base = w.commit()
	w.platforms("linux_amd64", "linux_arm64")
	w.wantRows(w.run(checkSince(base)), "widget 1.4.0 refused: checksum")
	w.wantRows(w.run(), "widget 1.4.0 refused: checksum")
	release := w.provider(widget).Version("1.4.0", four)
	w.vouch("1.4.0", mac, release.SHA256("linux_amd64"), release.SHA256("linux_arm64"))
	w.wantRows(w.run(), "widget 1.4.0 recorded")
	for _, base := range []string{base, w.commit()} {
		report := w.run(checkSince(base))
		w.wantRows(report, "widget 1.4.0 verified")
		w.wantDifferences(report)
	}
}

// A signer/ fact without a key keeps the tier of the first lock, which a check cannot derive from the base.
func TestProviderLocksRaiseTierOnABranch(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.platforms("linux_amd64")
	w.useMirror()
	base := w.commit()
	w.build()
	w.vouch("1.4.0", w.provider(widget).Version("1.4.0", four).SHA256("linux_amd64"))
	w.wantRows(w.run(), "widget 1.4.0 recorded")
	w.wantDifferences(w.run(checkSince(base)))
}

// The checksums of one version vouch for no other, or a mirror could serve an old package as the new one.
func TestProviderLocksVouchForTheirVersion(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.platforms("linux_amd64")
	w.useMirror()
	w.vouch("1.3.0", w.provider(widget).Version("1.4.0", four).SHA256("linux_amd64"))
	w.manifest.Policy.Strict = true
	w.wantRows(w.run(), "widget 1.4.0 refused: unsigned")
}

// A provider's first signer binds the versions that are locked later. Builds still accept an earlier, unsigned one.
func TestLaterSignerLeavesRecordedVersion(t *testing.T) {
	t.Parallel()
	const source = "registry.opentofu.org/acme/widget"
	w := newWorkspace(t, widget+":1.4.0")
	w.manifest.Tool = provider.OpenTofu
	publish := func(version string, isSigned bool) {
		w.provider(source).Version(version, four).Lie(registry.Lie{NoKeys: !isSigned})
	}
	publish("1.4.0", false)
	w.want(source + ":1.4.0")
	w.wantRows(w.run(), "widget 1.4.0 recorded")
	w.commit()
	publish("1.5.0", true)
	w.want(source+":1.4.0", source+":1.5.0")
	w.wantRows(w.run(), "widget 1.4.0 verified", "widget 1.5.0 recorded")
	base := w.commit()

	w.reg.Reset()
	report := w.run(checkSince(base))
	w.wantRows(report, "widget 1.4.0 verified", "widget 1.5.0 verified")
	w.wantDifferences(report)
	w.wantRequests(map[string]int{})

	publish("1.6.0", false)
	w.want(source+":1.4.0", source+":1.5.0", source+":1.6.0")
	w.wantRows(w.run(checkSince(base)), "widget 1.4.0 verified", "widget 1.5.0 verified", "widget 1.6.0 refused: unsigned")

	w.want(source+":1.4.0", source+":1.5.0")
	w.manifest.Policy.Signers = map[string][]string{source: {publisher.Fingerprint()}}
	w.wantRows(w.run(checkSince(base)), "widget 1.4.0 refused: unsigned", "widget 1.5.0 verified")
}

// The user has already compared a key that signers lists. The same key is still new for a provider that the list does not cover.
func TestListedSignerIsNoFirstUse(t *testing.T) {
	t.Parallel()
	asIs := func(fingerprint string) string { return fingerprint }
	for name, c := range map[string]struct {
		key        string
		spell      func(string) string
		newSigners int // one for each of widget and gadget that the key does not cover
	}{
		"a source":          {widget, asIs, 1},
		"another case":      {host + "/Acme/Widget", asIs, 1},
		"a namespace":       {host + "/acme", asIs, 0},
		"another namespace": {host + "/other", asIs, 2},
		"lower case":        {widget, strings.ToLower, 1},
		"0x":                {widget, func(f string) string { return "0x" + f }, 1},
		"spaces":            {widget, func(f string) string { return f[:4] + " " + f[4:20] + "  " + f[20:] }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, widget+":~> 1.0", gadget+":~> 2.0")
			w.manifest.Policy.Signers = map[string][]string{c.key: {strings.Repeat("A", 40), c.spell(publisher.Fingerprint())}}
			report := w.run()
			w.wantRows(report, "widget 1.4.0 recorded", "gadget 2.0.0 recorded")
			if got := strings.Count(strings.Join(report.Warnings, "\n"), publisher.Fingerprint()); got != c.newSigners {
				t.Errorf("got %q, want the key named for %d providers", report.Warnings, c.newSigners)
			}
		})
	}
}

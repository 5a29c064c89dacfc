package verifier_test

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
)

const noSignerYet = "no signer is recorded yet"

// walledIn returns a workspace whose only source is the user's mirror, until useRegistry.
func walledIn(t *testing.T) (w *workspace, m *registry.Mirror, useRegistry func(bool)) {
	w = newWorkspace(t, widget+":1.4.0")
	m = w.reg.Host("mirror.acme.dev").Mirror("/m/", w.provider(widget))
	base, err := url.Parse(m.URL())
	w.must(err)
	w.manifest.Installation = "config"
	useRegistry = func(use bool) {
		w.methods = &cliconfig.Installation{Methods: []cliconfig.Method{{Kind: cliconfig.NetworkMirror, URL: base}}}
		if use {
			w.methods = nil
		}
	}
	useRegistry(false)
	return w, m, useRegistry
}

// wantFailure checks that a check finds a difference or refuses.
func (w *workspace) wantFailure(name string, options ...option) {
	w.t.Helper()
	if report := w.run(options...); len(report.Differences) == 0 && report.Rows[0].Error == nil {
		w.t.Errorf("%s: the check passes: %s", name, describe(report))
	}
}

func TestLockThroughMirrorAndCheckAtRegistry(t *testing.T) {
	t.Parallel()
	for _, hasOnePlatform := range []bool{false, true} {
		w, m, useRegistry := walledIn(t)
		if hasOnePlatform {
			w.serveOnlyLinux(m)
		}
		base := w.commit()
		w.wantRows(w.run(w.withDependencyLock), "widget 1.4.0 recorded")
		w.commit()
		useRegistry(true)
		for _, mode := range []option{check, checkAll, checkSince(base)} {
			report := w.run(mode, w.withDependencyLock)
			w.wantDifferences(report)
			w.wantRows(report, "widget 1.4.0 verified")
			wantText(t, describe(report), noSignerYet)
		}

		// The note's advice.
		if report := w.run(w.withDependencyLock, refresh); report.Rows[0].Tier != fact.Community {
			t.Errorf("recorded as %s", report.Rows[0].Tier)
		}
		if text := describe(w.run(check, w.withDependencyLock)); text != "" {
			t.Error(text)
		}
		signed := w.read(w.lockfile())
		useRegistry(false)
		if w.wantRows(w.run(w.withDependencyLock, refresh), "widget 1.4.0 verified"); w.read(w.lockfile()) != signed {
			t.Errorf("the user of the mirror has changed the lockfile to\n%s", w.read(w.lockfile()))
		}
		if hasOnePlatform { // a check cannot confirm the other packages, and does not take them for unavailable
			w.wantRows(w.run(check), "widget 1.4.0 unavailable: not_found")
		}
	}
}

func TestRegistryConfirmsOnlyWhatAgrees(t *testing.T) {
	t.Parallel()
	other := strings.Repeat("ab", 32)
	replace := func(w *workspace, old, new string) { w.write(strings.ReplaceAll(w.read(w.lockfile()), old, new)) }
	for name, change := range map[string]func(w *workspace, sha256 string){
		"checksum": func(w *workspace, sha256 string) { replace(w, sha256, other) },
		"checksum of a package": func(w *workspace, _ string) {
			w.edit(map[string]string{linuxKey: `{"ephemeral": true, "sha256": "` + other + `"}`})
		},
		"further checksum": func(w *workspace, _ string) { replace(w, `"zh": {`, `"zh": {"plan9_386": "`+other+`",`) },
		"other checksums":  func(w *workspace, _ string) { replace(w, `"other": []`, `"other": ["`+other+`"]`) },
		"URL": func(w *workspace, sha256 string) {
			w.edit(map[string]string{linuxKey: `{"download_url": "https://other.example/a.zip", "sha256": "` + sha256 + `"}`})
		},
		"tier": func(w *workspace, _ string) { replace(w, `"checksum"`, `"lock_file"`) },
		"planted signer": func(w *workspace, _ string) {
			w.edit(map[string]string{signerKey: `{"fingerprints": ["` + strings.ToUpper(other[:40]) + `"], "tier": "community"}`})
		},
		"planted signer beside the real one": func(w *workspace, _ string) {
			keys := []string{publisher.Fingerprint(), strings.Repeat("F", 40)}
			w.edit(map[string]string{signerKey: string(fact.Encode(fact.Signer{Fingerprints: keys, Tier: fact.Community}))})
		},
		"strict":                 func(w *workspace, _ string) { w.manifest.ProviderLocksStrict = true },
		"strict in a user's own": func(w *workspace, _ string) { w.manifest.Policy.Strict = true },
		"signers": func(w *workspace, _ string) {
			w.manifest.Policy.Signers = map[string][]string{widget: {publisher.Fingerprint()}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, _, useRegistry := walledIn(t)
			base := w.commit()
			w.run()
			useRegistry(true)
			var recorded fact.Package
			w.must(json.Unmarshal(w.facts()[linuxKey], &recorded))
			change(w, recorded.SHA256)
			w.wantFailure("without a base", check)
			w.wantFailure("with a base", checkSince(base))
		})
	}
}

func TestRecordedSignatureBindsMirror(t *testing.T) {
	t.Parallel()
	w, _, useRegistry := walledIn(t)
	w.run()
	unsigned := w.facts()
	useRegistry(true)
	w.run()
	base := w.commit()
	w.edit(map[string]string{verifiedKey: string(unsigned[verifiedKey])})
	w.wantFailure("signature removed", checkSince(base))
	w.wantFailure("signature of HEAD removed", check)

	// A colleague without the registry upgrades.
	w.provider(widget).Version("1.5.0", four)
	w.want(widget + ":1.5.0")
	useRegistry(false)
	w.run()
	useRegistry(true)
	w.wantDifferences(w.run(checkSince(base)))
	w.wantDifferences(w.run(check))
	w.edit(map[string]string{signerKey: string(unsigned[signerKey])})
	w.wantFailure("signer removed", checkSince(base))

	w.provider(widget).Version("1.6.0", four).Key(stranger)
	w.want(widget + ":1.6.0")
	useRegistry(false)
	w.run()
	useRegistry(true)
	w.wantRows(w.run(checkSince(base)), "widget 1.6.0 refused: signer")
}

func TestLockAfterMirrorDropsVersion(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	m := w.reg.Host("mirror.acme.dev").Mirror("/m/", w.provider(widget))
	w.manifest.Sources = []fact.Source{{Kind: "network_mirror", URL: m.URL()}, {Kind: "direct"}}
	w.run()
	m.Answer(widget+"/1.4.0.json", 404, "text/plain", "")
	w.wantRows(w.run(w.withDependencyLock), "widget 1.4.0 recorded")
	if address := w.facts().URL(linuxKey); address == "" || strings.HasPrefix(address, m.URL()) {
		t.Errorf("recorded URL %q", address)
	}
	w.wantDifferences(w.run(check))
}

// A mirror's record has only the configured platforms, so a removed one has to leave it.
func TestRemovedPlatformOfMirror(t *testing.T) {
	t.Parallel()
	w, _, useRegistry := walledIn(t)
	w.run(w.withDependencyLock)
	base := w.commit()
	w.platforms("linux_amd64")
	w.run(w.withDependencyLock)
	for _, isAtRegistry := range []bool{false, true} {
		useRegistry(isAtRegistry)
		for _, mode := range []option{check, checkSince(base)} {
			report := w.run(mode, w.withDependencyLock)
			w.wantDifferences(report)
			w.wantRows(report, "widget 1.4.0 verified")
		}
	}
}

func TestRemovedProviderLocksLowerTheTier(t *testing.T) {
	t.Parallel()
	w := newSignedAndUnsigned(t)
	w.platforms("linux_amd64")
	w.manifest.ProviderLocks = []string{w.root("vouching", "widget 1.4.0 zh:all", "gadget 2.0.0 zh:all")}
	w.write(emptyLock)
	w.lockAndCommit()
	w.manifest.ProviderLocks = nil
	w.wantRows(w.run(), "widget 1.4.0 verified", "gadget 2.0.0 recorded")
	w.wantDifferences(w.run(check))
}

// For the added platform, the extension verifies the version again, and drops the checksum of the removed one. The file still has it.
func TestPlatformTakesThePlaceOfAnother(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":~> 1.0")
	w.useMirror()
	w.platforms("linux_amd64", "windows_amd64")
	w.lockAndCommit(w.withDependencyLock)
	w.platforms("linux_amd64", "darwin_arm64")
	w.build()
	for _, mode := range []option{write, checkAll, checkSince("HEAD")} {
		w.wantPass(w.run(w.withDependencyLock, mode))
	}
	w.wantFile(w.dependencyLock(), "widget 1.4.0 (~> 1.0) h1:mac,linux zh:mac,linux")
}

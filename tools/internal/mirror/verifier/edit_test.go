package verifier_test

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

// edit is what somebody may do to the facts of a lockfile in which widget is signed and gadget is not.
type edit struct {
	name    string
	facts   map[string]string // an empty value deletes
	old     string            // text to exchange in all facts
	new     string
	refused string // what a check without a base refuses; such a provider has no differences
	found   []string
}

// edits returns what an attacker may try, with what a check finds.
func edits(w *workspace) []edit {
	facts := w.facts()
	sha, forged := w.provider(widget).Version("1.4.0", nil).SHA256("linux_amd64"), strings.Repeat("e", 64)
	signer, evil := publisher.Fingerprint(), strings.Repeat("AB", 20)
	unavailable := map[string]string{linuxKey: `{"unavailable":true}`}
	changed := func(key, old, new string) map[string]string {
		return map[string]string{key: strings.ReplaceAll(string(facts[key]), old, new)}
	}
	unsigned := map[string]string{} // consistently for every platform
	for _, platform := range four {
		key := "package/" + gadget + "/2.0.0/" + platform
		unsigned[key] = string(facts[key])
	}
	unsigned["verified/"+gadget+"/2.0.0"] = string(facts["verified/"+gadget+"/2.0.0"])
	for i, platform := range four {
		old, new := w.provider(gadget).Version("2.0.0", nil).SHA256(platform), strings.Repeat(string("abcd"[i]), 64)
		for key, value := range unsigned {
			unsigned[key] = strings.ReplaceAll(value, old, new)
		}
	}
	later := map[string]string{ // believed as soon as somebody takes that version
		"package/" + widget + "/1.5.0/linux_amd64": string(facts[linuxKey]),
		"verified/" + widget + "/1.5.0":            string(facts[verifiedKey]),
	}
	gadgetKey := "verified/" + gadget + "/2.0.0"
	claimed := strings.NewReplacer(`"signer":""`, `"signer":"`+evil+`"`, `"unsigned"`, `"partner"`)
	added := changed(gadgetKey, `"other":[]`, `"other":["`+forged+`"]`)
	return []edit{
		{
			name: "claimed signature", facts: map[string]string{gadgetKey: claimed.Replace(string(facts[gadgetKey]))},
			found: []string{gadgetKey},
		},
		{name: "added hash", facts: added, refused: "gadget", found: []string{gadgetKey}},
		{name: "address", facts: changed(linuxKey, "https://", "https://evil.example/"), found: []string{linuxKey}},
		{name: "hash of a package", facts: changed(linuxKey, sha, forged), found: []string{linuxKey}},
		{name: "platform taken away", facts: unavailable, found: []string{linuxKey}},
		{name: "verified hash", old: sha, new: forged, refused: "widget", found: []string{linuxKey, verifiedKey}},
		{name: "unsigned version", facts: unsigned, refused: "gadget", found: slices.Sorted(maps.Keys(unsigned))},
		{name: "tier", facts: changed(verifiedKey, "community", "partner"), found: []string{verifiedKey}},
		{name: "signer", old: signer, new: evil, refused: "widget", found: []string{signerKey, verifiedKey}},
		{name: "one more signer", facts: changed(signerKey, `["`, `["`+evil+`","`), found: []string{signerKey}},
		{name: "deleted signer", facts: map[string]string{signerKey: ""}, found: []string{signerKey}},
		{name: "version that is not in use", facts: later, found: slices.Sorted(maps.Keys(later))},
	}
}

func (w *workspace) apply(e edit) {
	w.t.Helper()
	w.edit(e.facts)
	if e.old != "" {
		w.write(strings.ReplaceAll(w.read(w.lockfile()), e.old, e.new))
	}
}

// refused names the provider that a report refuses.
func refused(report *verifier.Report) string {
	for _, row := range report.Rows {
		if row.Error != nil {
			return row.Source[strings.LastIndexByte(row.Source, '/')+1:]
		}
	}
	return ""
}

// newSignedAndUnsigned has a locked workspace with widget, which is signed, and gadget, which is not.
func newSignedAndUnsigned(t *testing.T) *workspace {
	t.Helper()
	w := newWorkspace(t, widget+":~> 1.0", gadget+":2.0.0")
	w.provider(gadget).Version("2.0.0", four).Lie(registry.Lie{NoKeys: true})
	w.manifest.Policy.Exceptions = map[string][]string{gadget: {"unsigned"}}
	w.run()
	w.reg.Reset()
	return w
}

// A check notices every edit, whatever else was edited to go with it, and writes nothing.
func TestEdits(t *testing.T) {
	t.Parallel()
	w := newSignedAndUnsigned(t)
	good := w.read(w.lockfile())
	for _, e := range edits(w) {
		w.write(good)
		w.apply(e)
		edited := w.read(w.lockfile())
		t.Log(e.name)
		report := w.run(check)
		if got := refused(report); got != e.refused {
			t.Errorf("refused %q, want %q: %s", got, e.refused, describe(report))
		}
		if e.refused == "" {
			w.wantDifferences(report, e.found...)
		}
		if w.read(w.lockfile()) != edited {
			t.Error("the check wrote")
		}
	}
}

// With a base, a check asks about nothing but the edited facts. So it needs no registry where nothing was edited. It
// names each edit, also where the registry gives no answers, withdrew the version, or knows only the publisher's next
// key.
func TestEditsSinceBase(t *testing.T) {
	t.Parallel()
	w := newSignedAndUnsigned(t)
	w.commit()
	good, all := w.read(w.lockfile()), edits(w)
	spoilt := map[string]func(){
		"a good registry":    func() {},
		"a blocked registry": func() { w.reg.Host(host).Fail("", registry.Fault{Status: 403}) },
		"a withdrawn version": func() {
			for _, source := range []string{widget, gadget} {
				w.provider(source).Fail(registry.EndpointDownload, registry.Fault{Status: 404})
			}
		},
		"a new key": func() {
			w.provider(widget).Version("1.4.0", four).Key(stranger)
		},
	}
	for _, name := range []string{"a good registry", "a blocked registry", "a withdrawn version", "a new key"} {
		spoilt[name]()
		w.write(good)
		report := w.run(checkSince("HEAD"))
		w.wantRows(report, "widget 1.4.0 verified", "gadget 2.0.0 verified")
		w.wantDifferences(report)
		w.wantRequests(map[string]int{})
		for _, e := range all {
			w.write(good)
			w.apply(e)
			t.Log(name, e.name)
			report := w.run(checkSince("HEAD"))
			w.wantDifferences(report, e.found...)
			if name == "a good registry" && refused(report) != "" {
				t.Errorf("refused: %s", describe(report))
			}
		}
		w.reg.Host(host).Recover()
		w.provider(widget).Recover()
		w.provider(gadget).Recover()
		w.reg.Reset()
	}
}

func TestSignerThatABuildHasRecordedIsNamed(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":~> 1.0")
	w.commit()
	w.build()
	if warnings := w.run(afterBuild).Warnings; len(warnings) != 1 {
		t.Errorf("before the commit: got %q, want one warning", warnings)
	}
	w.commit()
	if warnings := w.run(afterBuild).Warnings; len(warnings) != 0 {
		t.Errorf("after the commit: got %q", warnings)
	}
}

// After an upgrade Bazel may drop all facts. Signers that only git's HEAD knows count, and are recorded again.
func TestSignersOfHead(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":~> 1.0")
	w.run()
	w.commit()
	key := "signer/" + widget
	signer := w.facts()[key]
	w.provider(widget).Version("1.5.0", four).Key(stranger)
	w.write(emptyLock)
	report := w.run(check)
	w.wantRows(report, "widget 1.5.0 refused: signer")
	w.wantDifferences(report, key)
	w.run()
	if got := w.facts()[key]; !fact.Same(got, signer) {
		t.Errorf("recorded %s, want %s", got, signer)
	}
}

// A change that adds a provider is verified, and only that. A signer that the base does not know is named.
func TestAddedProvider(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.run()
	w.commit()
	w.want(widget+":1.4.0", gadget+":2.0.0")
	w.build()
	report := w.run(checkSince("HEAD"))
	w.wantDifferences(report)
	w.wantRequests(map[string]int{
		registry.EndpointDiscovery: 1, registry.EndpointDownload: 4,
		registry.EndpointSums: 1, registry.EndpointSignature: 1,
	})
	if report.Asked != 1 {
		t.Errorf("%d versions were asked about, want 1", report.Asked)
	}
	wantText(t, describe(report), gadget+" is new, and signed by "+publisher.Fingerprint())

	// Facts that the base has and nobody needs any more are no difference. Others that nobody needs may be poison.
	w.want(gadget + ":2.0.0")
	w.wantDifferences(w.run(checkSince("HEAD")))
	poison := map[string]string{
		"hash/" + widget + "/1.4.0":        `{"linux_amd64":"h1:x"}`,
		"hash/" + widget + "/1.5.0":        `{"linux_amd64":"h1:x"}`,
		"signer/" + host + "/acme/later":   `{"fingerprints":["` + strings.Repeat("AB", 20) + `"],"tier":"community"}`,
		"tool/terraform/1.9.5/linux_amd64": `{"sha256":"` + strings.Repeat("e", 64) + `"}`,
	}
	w.edit(poison)
	w.wantDifferences(w.run(checkSince("HEAD")), slices.Sorted(maps.Keys(poison))...)
}

// A mirror has no signatures. So only a base shows that nobody has signed what the lockfile says is signed.
func TestMirror(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	mirror := w.reg.Host("mirror.acme.dev").Mirror("/providers/", w.provider(widget))
	w.manifest.Sources = []fact.Source{{Kind: "network_mirror", URL: mirror.URL()}}
	w.run()
	w.commit()
	good := w.read(w.lockfile())
	w.wantDifferences(w.run(check))
	sha := w.provider(widget).Version("1.4.0", nil).SHA256("linux_amd64")
	w.write(strings.ReplaceAll(good, sha, strings.Repeat("e", 64)))
	w.wantRows(w.run(check), "widget 1.4.0 refused: content_changed")

	evil := strings.Repeat("AB", 20)
	w.write(strings.NewReplacer(
		`"signer": ""`, `"signer": "`+evil+`"`, `"fingerprints": []`, `"fingerprints": ["`+evil+`"]`,
		`"checksum"`, `"community"`,
	).Replace(good))
	report := w.run(check)
	w.wantDifferences(report)
	wantText(t, describe(report), "signature was not checked again")
	w.wantDifferences(w.run(checkSince("HEAD")), signerKey, verifiedKey)
}

// A fact may change for a good reason. Then the registry confirms it.
func TestChangedSinceBase(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.platforms(append(four, "freebsd_amd64")...)
	w.run()
	w.commit()
	w.provider(widget).Version("1.4.0", []string{"freebsd_amd64"}) // published later
	w.run()
	report := w.run(checkSince("HEAD"))
	w.wantRows(report, "widget 1.4.0 verified")
	w.wantDifferences(report)
}

// Once other content is accepted for a version, the base vouches for none of its facts.
func TestFactsOfFormerContent(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.run(w.withDependencyLock)
	w.must(os.Remove(w.dependencyLock()))
	w.commit()
	former := w.facts()
	w.provider(widget).Version("1.4.0", nil).EachZip(func(z *registry.Zip) { z.Salt("anew") })
	w.manifest.Policy.Exceptions = map[string][]string{widget + ":1.4.0": {"changed"}}
	w.run()
	w.wantDifferences(w.run(checkSince("HEAD")))
	locked := w.read(w.lockfile())
	for _, key := range []string{hashKey, verifiedKey, "package/" + widget + "/1.4.0/linux_amd64"} {
		w.write(locked)
		w.edit(map[string]string{key: string(former[key])})
		w.wantDifferences(w.run(checkSince("HEAD")), key)
	}
}

// The hashes of a version that is not locked pass unless a branch adds them, and earn no trust by that.
func TestOrphanedHashes(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, gadget+":2.0.0")
	w.run()
	w.commit()
	forged := map[string]string{hashKey: `{"linux_amd64":"h1:evil="}`}
	w.edit(forged)
	w.wantDifferences(w.run(check))
	w.wantDifferences(w.run(checkSince("HEAD")), hashKey)
	w.run()
	w.wantDifferences(w.run(checkSince("HEAD")))
	w.edit(forged)
	w.commit()
	w.wantDifferences(w.run(checkSince("HEAD")))

	w.want(gadget+":2.0.0", widget+":1.4.0")
	w.run()
	w.wantDifferences(w.run(checkSince("HEAD")))
	w.edit(forged)
	w.wantDifferences(w.run(checkSince("HEAD")), hashKey)
}

func TestRemovedHashesThatNoFileNeeds(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0", gadget+":2.0.0")
	w.run(w.withDependencyLock)
	w.commit()
	file := w.require("other", gadget+":2.0.0")
	onlyGadget := rewriting(file)
	w.edit(map[string]string{hashKey: ""})
	w.run(onlyGadget)
	w.wantDifferences(w.run(onlyGadget, checkSince("HEAD")))
}

// The first key of a provider that was locked without a signature is as new as that of a new provider.
func TestFirstSignerOfALockedProviderIsNamed(t *testing.T) {
	t.Parallel()
	w, _, useRegistry := walledIn(t)
	w.run()
	base := w.commit()
	useRegistry(true)
	w.provider(widget).Version("1.5.0", four)
	w.want(widget + ":1.5.0")
	wantText(t, describe(w.run()), publisher.Fingerprint())
	wantText(t, describe(w.run(checkSince(base))), publisher.Fingerprint())
	if text := describe(w.run(checkSince(w.commit()))); text != "" {
		t.Errorf("after the merge: %s", text)
	}
}

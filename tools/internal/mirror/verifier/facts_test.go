package verifier_test

import (
	"os"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
)

const (
	selectionKey    = "resolve/" + widget + "/~> 1.0"
	gadgetSignerKey = "signer/" + gadget
)

// withConstraint is locked with widget ~> 1.0 at 1.4.0. The registry has published 1.5.0 since.
func withConstraint(t *testing.T) *workspace {
	w := unlocked(t)
	w.want(widget + ":~> 1.0")
	w.lockAndCommit()
	w.publish(widget, "1.5.0")
	return w
}

// factsAfter returns the facts that some steps record, and restores the lockfile. They stand for those of another branch, or of a choice.
func (w *workspace) factsAfter(steps func()) fact.Facts {
	before := w.read(w.lockfile())
	steps()
	facts := w.facts()
	w.write(before)
	w.reg.Reset()
	return facts
}

func TestTrustedFacts(t *testing.T) {
	t.Parallel()
	stories{
		"a replaced package is refused, and its record stays": func(w *workspace) {
			before := w.facts()
			w.republish(widget, "1.4.0", "linux_amd64")
			w.wantRows(w.run(refresh), "widget 1.4.0 refused: content_changed")
			w.wantFacts(before)
		},
		"HEAD does not select a version": func(w *workspace) {
			w.write(emptyLock)
			w.wantRows(w.run(), "widget 1.5.0 recorded")
		},
		"the lockfile selects the version, also against a base": func(w *workspace) {
			w.run(selecting(selectionKey, "1.5.0"))
			w.publish(widget, "1.6.0")
			report := w.run(checkSince("HEAD"))
			w.wantRows(report, "widget 1.5.0 verified")
			w.wantPass(report)
		},
		"a fact that the lockfile lacks is taken from the base without a request": func(w *workspace) {
			w.edit(map[string]string{linuxKey: ""})
			w.wantDifferences(w.run(checkSince("HEAD")), linuxKey)
			w.wantRequests(nil)
		},
		"a signer that a branch adds is not trusted": func(w *workspace) {
			w.publish(widget, "1.5.0").Key(stranger)
			w.replace(signerKey, publisher.Fingerprint(), stranger.Fingerprint())
			w.wantRows(w.run(selecting(selectionKey, "1.5.0")), "widget 1.5.0 recorded")
			w.wantRows(w.run(checkSince("HEAD")), "widget 1.5.0 refused: signer")
		},
		"the registry must not contradict the other side of a merge": func(w *workspace) {
			newer := selecting(selectionKey, "1.5.0")
			theirs := w.factsAfter(func() { w.run(newer) })
			w.republish(widget, "1.5.0", "linux_amd64")
			w.wantRows(w.run(newer, merging(theirs), check), "widget 1.5.0 recorded") // a check trusts no such evidence
			w.wantRows(w.run(newer, merging(theirs)), "widget 1.5.0 refused: content_changed")
			w.wantKeys(keysOf(widget, "1.4.0", selectionKey, signerKey))
		},
		"an unreadable HEAD is a warning, and an unreadable base an error": func(w *workspace) {
			w.wantWarnings(w.run(withUnreadableCommit), "unreadable commit")
			w.wantError("unreadable commit", withUnreadableCommit, checkSince("HEAD"))
		},
		"a base cannot follow a symbolic link": func(w *workspace) {
			w.must(os.Rename(w.lockfile(), w.lockfile()+".other"))
			if err := os.Symlink(w.lockfile()+".other", w.lockfile()); err != nil {
				w.t.Skip(err) // it needs a privilege on Windows
			}
			w.wantPass(w.run(check))
			w.wantError(w.lockfile(), checkSince("HEAD"))
		},
		"only without facts does the manifest select the version": func(w *workspace) {
			w.manifest.Providers[0].Selected = "1.5.0"
			w.wantRows(w.run(), "widget 1.4.0 verified")
			w.write(lockWithoutFacts)
			w.publish(widget, "1.6.0")
			w.want(widget, widget+":~> 1.0", gadget+":~> 2.0")
			w.manifest.Providers[0].Selected, w.manifest.Providers[1].Selected = "1.4.0", "1.5.0"
			w.wantRows(w.run(w.withDependencyLock), "widget 1.4.0 recorded", "widget 1.5.0 recorded", "gadget 2.0.0 recorded")
		},
		"without facts, tools and modules are left to the extension": func(w *workspace) {
			w.write(lockWithoutFacts)
			w.manifest.Tools = []fact.Tool{{Name: "terraform", Version: "1.9.5"}}
			w.manifest.Modules = []fact.Module{{Source: netModule}}
			w.except(netModule+":1.4.0", "changed")
			report := w.run(w.withDependencyLock)
			w.wantRows(report, "widget 1.5.0 recorded")
			w.wantWarnings(report)
		},
	}.run(t, withConstraint)
}

func TestRecordedFacts(t *testing.T) {
	t.Parallel()
	const retryKey = "retry/" + widget + "/~> 1.0"
	stories{
		"a selected version takes the place of the former one": func(w *workspace) {
			w.run(selecting(selectionKey, "1.5.0"))
			w.wantKeys(keysOf(widget, "1.5.0", selectionKey, signerKey))
		},
		"a signer outlives its provider, and an unknown fact stays": func(w *workspace) {
			w.edit(map[string]string{"future/key": "1"})
			w.want(gadget + ":2.0.0")
			w.run()
			w.wantKeys(keysOf(gadget, "2.0.0", gadgetSignerKey, signerKey, "future/key"))
		},
		"a partial manifest removes nothing": func(w *workspace) {
			w.want(widget + ":1.5.0")
			w.run(partial)
			w.wantKeys(keysOf(widget, "1.4.0", selectionKey, signerKey), keysOf(widget, "1.5.0"))
		},
		"a partial manifest brings back nothing of the base": func(w *workspace) {
			w.want(widget + ":1.5.0")
			w.run()
			w.wantPass(w.run(partial, checkSince("HEAD")))
		},
		"a mark to retry stays only while its source fails": func(w *workspace) {
			w.edit(map[string]string{retryKey: `{"turn":0}`})
			w.deny(widget)
			w.wantWritten(w.run(refresh))
			w.provider(widget).Recover()
			w.run(partial)
			w.wantKeys(keysOf(widget, "1.4.0", selectionKey, signerKey))
		},
		"a locked version serves a new constraint while its registry is down": func(w *workspace) {
			const key = "resolve/" + widget + "/~> 1.4"
			w.want(widget + ":~> 1.4")
			w.deny(widget)
			w.wantFailures(w.run(selecting(key, "1.4.0"), refresh), "widget (~> 1.4) 1.4.0: unauthorized")
			w.wantKeys(keysOf(widget, "1.4.0", key, signerKey))
		},
		"a version that fails on one platform leaves no fact, and no selection": func(w *workspace) {
			before := w.facts()
			w.publish(widget, "1.5.0").LieAbout("linux_amd64", registry.Lie{WrongShasum: true})
			w.wantFailures(w.run(selecting(selectionKey, "1.5.0")), "widget (~> 1.0) 1.5.0: checksum")
			w.wantFacts(before)
		},
		"a signer is recorded only with a verified version": func(w *workspace) {
			w.publish(gadget, "2.0.0").LieAbout("linux_amd64", registry.Lie{Body: "[]"})
			w.want(widget+":~> 1.0", gadget+":2.0.0")
			w.run()
			w.wantKeys(keysOf(widget, "1.4.0", selectionKey, signerKey))
			w.publish(gadget, "2.1.0")
			w.want(widget+":~> 1.0", gadget+":2.0.0", gadget+":2.1.0")
			w.run()
			w.wantKeys(keysOf(widget, "1.4.0", selectionKey, signerKey), keysOf(gadget, "2.1.0", gadgetSignerKey))
		},
		"a failure takes no fact from another provider of the same version": func(w *workspace) {
			w.write(emptyLock)
			w.want(widget+":1.5.0", gadget+":1.5.0")
			w.run()
			w.wantKeys(keysOf(widget, "1.5.0", signerKey))
		},
		"a misspelled entry keeps the facts of providers that nothing answers": func(w *workspace) {
			w.want(widget+":~> 1.0", gadget+":2.0.0")
			w.run()
			w.want(widget+":1.5.0", host+"/acme/gagdet:2.0.0")
			w.run()
			w.wantKeys(keysOf(widget, "1.5.0", signerKey), keysOf(gadget, "2.0.0", gadgetSignerKey))
		},
		"a misspelled constraint keeps the other versions of its provider": func(w *workspace) {
			w.want(widget+":1.5.0", widget+":~> 10.0")
			w.wantFailures(w.run(), "widget (~> 10.0) : no_matching_version")
			w.wantKeys(keysOf(widget, "1.4.0", selectionKey, signerKey), keysOf(widget, "1.5.0"))
		},
		"the failure of a locked version keeps no unneeded fact": func(w *workspace) {
			w.want(widget+":~> 1.0", widget+":1.5.0", gadget+":2.0.0")
			w.run()
			w.want(widget + ":1.5.0")
			w.deny(widget)
			w.wantRows(w.run(), "widget 1.5.0 unavailable: unauthorized")
			w.wantKeys(keysOf(widget, "1.5.0", signerKey, gadgetSignerKey))
		},
		"a misspelled entry keeps those facts beside the failure of a locked version": func(w *workspace) {
			w.want(widget+":~> 1.0", gadget+":2.0.0")
			w.run()
			w.want(host+"/acme/gagdet:2.0.0", widget+":~> 1.0")
			w.deny(widget)
			w.wantWritten(w.run(refresh))
		},
	}.run(t, withConstraint)
}

// A lock does not ask about a version whose facts are those of HEAD.
func TestIncrementalLock(t *testing.T) {
	t.Parallel()
	asks := func(want int, options ...option) func(*workspace) {
		return func(w *workspace) { w.wantAsked(w.run(options...), want) }
	}
	stories{
		"an unchanged lock takes no request": func(w *workspace) {
			w.wantWritten(w.run())
			w.wantRequests(nil)
		},
		"a refresh asks":                          asks(2, refresh),
		"a check asks":                            asks(2, check),
		"an upgrade asks about what it names":     asks(1, upgradeOf(gadget)),
		"an upgrade of everything asks about all": asks(2, upgrade),
		"one edited fact has all facts of its version verified": func(w *workspace) {
			before := w.facts()
			w.replace(linuxKey, "https://", "https://evil.example/")
			w.wantAsked(w.run(), 1)
			w.wantRequests(map[string]int{
				registry.EndpointDiscovery: 1, registry.EndpointDownload: 2, registry.EndpointSums: 1, registry.EndpointSignature: 1,
			})
			w.wantFacts(before)
		},
		"a deleted fact has its version verified": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			w.edit(map[string]string{hashKey: ""})
			w.wantAsked(w.run(), 1)
		},
		"a version that is not committed is verified, and no other of its provider": func(w *workspace) {
			w.publish(widget, "1.5.0")
			w.want(widget+":1.4.0", widget+":1.5.0")
			w.build()
			w.wantAsked(w.run(), 1)
		},
		"a version that a merge brings is verified": func(w *workspace) {
			w.wantAsked(w.run(merging(fact.Facts{verifiedKey: w.facts()[verifiedKey]})), 1)
		},
		"the present policy applies": func(w *workspace) {
			w.manifest.Policy.Signers = map[string][]string{widget: {stranger.Fingerprint()}}
			w.wantRows(w.run(), "widget 1.4.0 refused: signer", "gadget 2.0.0 verified")
		},
	}.run(t, withBoth)
}

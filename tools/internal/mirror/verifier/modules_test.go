package verifier_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

const (
	netCallsKey = "module/calls/" + netModule + "/1.4.0//"
	archive     = "https://files.acme.dev/base.tar.gz" // a module outside registries
	archiveKey  = "module/package/" + archive
)

// publishModule serves a version of the registry's module net, with one file in its root and one in a subdirectory.
func (w *workspace) publishModule(version, text string) {
	address := w.reg.Host("files.acme.dev").File("/net-"+version+".tar.gz", registry.Files{"main.tf": text, "sub/main.tf": text}.TarGz())
	w.reg.Host(host).Module("acme/net/aws").Version(version, address)
}

func (w *workspace) publishArchive(text string) {
	w.reg.Host("files.acme.dev").File("/base.tar.gz", registry.Files{"main.tf": text}.TarGz())
}

func callOf(source string) string { return "module \"nested\" {\n  source = \"" + source + "\"\n}\n" }

// call sets the module calls of the manifest. A call is its source, and its constraint after a space.
func (w *workspace) call(calls ...string) {
	w.manifest.Modules = nil
	for _, call := range calls {
		source, version, _ := strings.Cut(call, " ")
		w.manifest.Modules = append(w.manifest.Modules, fact.Module{Source: source, Version: version})
	}
}

// withModule makes a workspace without providers that has locked and committed net 1.4.0. The archive is published too.
func withModule(t *testing.T) *workspace {
	w := unlocked(t)
	w.want()
	w.publishModule("1.4.0", "")
	w.publishArchive("")
	w.call(netModule + " 1.4.0")
	w.lockAndCommit()
	return w
}

const (
	netSelectionKey = "module/resolve/" + netModule + "/1.4.0"
	netChanged      = "aws 1.4.0 refused: content_changed"
)

func TestTrustedModules(t *testing.T) {
	t.Parallel()
	stories{
		"a refresh and a check download a recorded module again, and a base check does not": func(w *workspace) {
			w.publishModule("1.4.0", "# other")
			w.wantRows(w.run(refresh), netChanged)
			w.wantRows(w.run(check), netChanged)
			w.reg.Reset()
			w.wantPass(w.run(checkSince("HEAD")))
			w.wantRequests(nil)
		},
		"a command may trust the recorded packages": func(w *workspace) {
			w.wantAsked(w.run(trustingModules, refresh), 0)
		},
		"it does not trust what a merge brings, or what choosing has fetched again": func(w *workspace) {
			w.publishModule("1.4.0", "# other")
			doubted := fact.Facts{netKey: w.facts()[netKey]}
			for _, mode := range []option{write, refresh} {
				w.wantRows(w.run(mode, trustingModules, merging(doubted)), netChanged)
				w.wantRows(w.run(mode, trustingModules, havingFetched(doubted)), netChanged)
			}
		},
		"a new module that choosing has fetched is not downloaded again": func(w *workspace) {
			w.call(archive)
			fetched := w.factsAfter(func() { w.run() })
			w.wantAsked(w.run(havingFetched(fetched)), 1)
			w.wantRequests(nil)
			w.wantFacts(fetched)
		},
		"the next choice of a command repeats no download": func(w *workspace) {
			w.inOneCommand()
			w.wantAsked(w.run(refresh), 1)
			w.reg.Reset()
			w.run(refresh)
			if n := w.takeRequests()[registry.EndpointModuleArchive]; n > 0 {
				w.t.Errorf("%d archives were downloaded again", n)
			}
		},
		"a lock verifies edited calls, and accepts that others are gone": func(w *workspace) {
			w.call(netModule+" 1.4.0", netModule+"//sub 1.4.0")
			w.lockAndCommit()
			w.call(netModule + " 1.4.0")
			w.edit(map[string]string{netCallsKey + "sub": ""})
			w.wantAsked(w.run(), 0)
			w.replace(netCallsKey, `"providers":{}`, `"providers":{"`+gadget+`":""}`)
			w.wantAsked(w.run(), 1)
		},
		"a lock verifies calls that HEAD lacks": func(w *workspace) {
			w.lockAndCommit()
			w.call(netModule+" 1.4.0", netModule+"//sub 1.4.0")
			w.edit(map[string]string{netCallsKey + "sub": string(w.facts()[netCallsKey])})
			w.replace(netCallsKey+"sub", `"providers":{}`, `"providers":{"`+gadget+`":""}`)
			w.run()
			wantNoText(w.t, string(w.facts()[netCallsKey+"sub"]), gadget)
		},
		"an upgrade takes other content, which a base check accepts only with an exception": func(w *workspace) {
			w.publishModule("1.4.0", "# other")
			report := w.run(upgradeOf(netModule))
			w.wantRows(report, "aws 1.4.0 recorded")
			w.wantWarnings(report, `"`+netModule+`:1.4.0"`)
			report = w.run(checkSince("HEAD"))
			w.wantRows(report, netChanged)
			w.wantDifferences(report) // the error has the remedy
			w.except(netModule+":1.4.0", "changed")
			report = w.run(checkSince("HEAD"))
			w.wantPass(report)
			w.wantWarnings(report)
		},
		"a changed record does not pass while its registry is down": func(w *workspace) {
			w.publishModule("1.4.0", "# other")
			w.run(upgradeOf(netModule))
			w.reg.Host(host).Fail("", registry.Fault{Status: http.StatusForbidden})
			w.wantVerdicts(w.run(checkSince("HEAD")), netKey+" differs")
		},
		"an upgrade is refused if the content changes again after choosing": func(w *workspace) {
			w.publishModule("1.4.0", "# other")
			fetched := w.factsAfter(func() { w.run(upgradeOf(netModule)) })
			w.publishModule("1.4.0", "# a third")
			w.wantRows(w.run(upgradeOf(netModule), havingFetched(fetched)), netChanged)
		},
		"an upgrade that is held back keeps its record without a request": func(w *workspace) {
			w.call(archive)
			w.lockAndCommit()
			w.publishArchive("# other")
			w.wantRows(w.run(w.afterFailureOf(pin.Module, archive)), "base.tar.gz  verified")
			w.wantRequests(nil)
		},
		"an exception that nothing needs is named once all calls are known": func(w *workspace) {
			w.except(archive, "changed")
			w.wantWarnings(w.run(), archive)
			w.wantWarnings(w.run(partial))
			w.call(netModule + " 9.0.0")
			w.wantWarnings(w.run())
		},
		"the exception of a provider is not taken for that of a module": func(w *workspace) {
			const ambiguous = "intranet/acme/widget" // a host, or a module's namespace
			w.publish(ambiguous, "1.4.0")
			w.want(ambiguous + ":1.4.0")
			w.lockAndCommit()
			w.republish(ambiguous, "1.4.0", "linux_amd64")
			w.except(ambiguous+":1.4.0", "changed")
			wantNoText(w.t, describe(w.run(refresh)), "module")
		},
	}.run(t, withModule)
}

func TestRecordedModules(t *testing.T) {
	t.Parallel()
	netKeys := []string{netSelectionKey, netKey, netCallsKey}
	stories{
		"two calls of a package share a row": func(w *workspace) {
			w.call(netModule+" 1.4.0", netModule+"//sub 1.4.0", archive)
			w.manifest.Modules[0].WantedBy = []string{"prod"}
			report := w.run(refresh)
			net, _, _ := w.facts().ModulePackage(netModule + "/1.4.0")
			base, _, _ := w.facts().ModulePackage(archive)
			w.wantWholeRows(report,
				verifier.Row{Source: netModule, Version: "1.4.0", ZH: []string{net.SHA256}, Status: verifier.Verified, WantedBy: []string{"prod"}},
				verifier.Row{Source: archive, ZH: []string{base.SHA256}, Status: verifier.Recorded})
			w.wantAsked(report, 2)
		},
		"a failed subdirectory has its own row, and takes no fact from its package": func(w *workspace) {
			w.write(emptyLock)
			w.call(netModule+" 1.4.0", netModule+"//missing 1.4.0")
			report := w.run()
			w.wantRows(report, "aws 1.4.0 recorded", "aws 1.4.0 unavailable: not_found")
			w.wantKeys(netKeys)
			slices.Reverse(w.manifest.Modules)
			w.wantRows(w.run(), "aws 1.4.0 unavailable: not_found", "aws 1.4.0 verified")
		},
		"a new module takes the place of one that nothing calls": func(w *workspace) {
			w.call(archive)
			w.run()
			w.wantKeys([]string{archiveKey, fact.ModuleCallsKey(archive, "")})
		},
		"a failed module keeps its facts, and unneeded ones go": func(w *workspace) {
			w.call(netModule+" 1.4.0", netModule+"//sub 1.4.0", archive)
			w.run()
			w.call(netModule + " 1.4.0")
			w.publishModule("1.4.0", "# other")
			w.wantFailures(w.run(), "aws (1.4.0) 1.4.0: content_changed")
			w.wantKeys(netKeys)
		},
		"a failed module gets the calls of a further directory, which choosing has read from the recorded package": func(w *workspace) {
			w.call(netModule + "//sub 1.4.0")
			fetched := w.factsAfter(func() { w.run() })
			w.reg.Host(host).Fail("", registry.Fault{Status: http.StatusForbidden})
			w.run(havingFetched(fetched)) // with another package, the calls may be those of other content
			w.wantKeys(netKeys)
			w.run(havingFetched(fact.Facts{netCallsKey + "sub": fetched[netCallsKey+"sub"]}))
			w.wantKeys([]string{netSelectionKey, netKey, netCallsKey + "sub"})
		},
		"the calls of former content go, also with a partial manifest": func(w *workspace) {
			w.call(netModule + "//sub 1.4.0")
			w.run(partial)
			w.wantKeys(netKeys, []string{netCallsKey + "sub"})
			w.call(archive)
			w.run(partial)
			others := []string{archiveKey, fact.ModuleCallsKey(archive, "")}
			w.wantKeys(netKeys, others, []string{netCallsKey + "sub"})
			w.call(netModule + " 1.4.0")
			w.publishModule("1.4.0", "# other")
			w.run(partial, upgradeOf(netModule))
			w.wantKeys(netKeys, others)
		},
		"the failure of a nested call fails each hand-written caller once": func(w *workspace) {
			const first, second = "https://files.acme.dev/first.zip", "https://files.acme.dev/second.zip"
			w.publishModule("1.5.0", callOf(archive))
			w.publishArchive(callOf(first) + strings.Replace(callOf(second), "nested", "other", 1))
			w.call(netModule+" 1.4.0", netModule+" 1.5.0")
			w.wantFailures(w.run(check), "first.zip () : not_found", "second.zip () : not_found", "base.tar.gz () : not_found",
				"aws (1.5.0) 1.5.0: not_found")
			w.call(archive, first)
			w.manifest.Modules[0].Gathered = true // package pin reads such a module itself
			w.wantFailures(w.run(check), "first.zip () : not_found", "second.zip () : not_found")
		},
		"a check names the calls that a merge has left of the former package": func(w *workspace) {
			former := string(w.facts()[netCallsKey])
			w.publishModule("1.4.0", "terraform {\n  required_version = \">= 1.9\"\n}\nprovider \"gadget\" {}\n")
			w.except(netModule+":1.4.0", "changed")
			w.run(upgradeOf(netModule))
			w.edit(map[string]string{netCallsKey: former})
			w.wantVerdicts(w.run(checkSince("HEAD")), netCallsKey+" differs")
		},
		"a check names the upgrade that a merge has dropped": func(w *workspace) {
			w.call(archive)
			w.lockAndCommit()
			w.wantPass(w.run(checkSince("HEAD"), merging(w.facts()), havingFetched(w.facts())))
			w.publishArchive("# other")
			theirs := w.factsAfter(func() { w.run(upgrade) })
			w.wantPass(w.run(checkSince("HEAD"), havingFetched(theirs)))
			w.wantVerdicts(w.run(checkSince("HEAD"), merging(theirs), havingFetched(theirs)), archiveKey+" is outdated")
		},
		"the calls of a former subdirectory of the archive go too": func(w *workspace) {
			w.call(netModule + "//sub 1.4.0")
			w.run(partial)
			w.call(netModule + " 1.4.0")
			w.reg.Host(host).Module("acme/net/aws").Version("1.4.0", "https://files.acme.dev/net-1.4.0.tar.gz//sub")
			w.run(partial, upgradeOf(netModule))
			w.wantKeys(netKeys)
		},
	}.run(t, withModule)
}

// An earlier release did not record some members of a module's calls. A check accepts that, unless a branch removes one that decides on
// versions.
func TestCallsOfEarlierReleases(t *testing.T) {
	t.Parallel()
	const variableCall = "module \"base\" {\n  source = var.base\n}\n"
	remove := func(w *workspace, member string) {
		var members map[string]json.RawMessage
		w.must(json.Unmarshal(w.facts()[netCallsKey], &members))
		if members[member] == nil {
			w.t.Fatalf("%s lacks %s", w.facts()[netCallsKey], member)
		}
		delete(members, member)
		w.edit(map[string]string{netCallsKey: string(fact.Encode(members))})
	}
	lacks := func(member string, mayGoMissing bool) func(*workspace) {
		return func(w *workspace) {
			remove(w, member)
			if mayGoMissing {
				w.wantPass(w.run(check))
			} else {
				w.wantVerdicts(w.run(check), netCallsKey+" is contradicted")
			}
			w.commit()
			w.wantPass(w.run(check))
			if !mayGoMissing {
				clear(w.commits) // the module is new
				w.wantPass(w.run(check))
			}
		}
	}
	stories{
		"required_versions": lacks("required_versions", true),
		"lock_file":         lacks("lock_file", false),
		"with_tests":        lacks("with_tests", false),
		"call_variables":    lacks("call_variables", false),
		"call_variables of a call without a default, which earlier releases refused": func(w *workspace) {
			w.serveModule("open.zip", registry.Files{"main.tf": "variable \"base\" {\n  const = true\n}\n" + variableCall}.Zip())
			w.write(emptyLock)
			w.run()
			remove(w, "call_variables")
			w.commit()
			w.wantVerdicts(w.run(check), netCallsKey+" is contradicted")
		},
		"a wrong member": func(w *workspace) {
			w.replace(netCallsKey, ">= 1.9", ">= 1.0")
			w.commit()
			w.wantVerdicts(w.run(check), netCallsKey+" is contradicted")
		},
	}.run(t, func(t *testing.T) *workspace {
		w := withModule(t)
		w.serveModule("all.zip", registry.Files{
			"main.tf": "terraform {\n  required_version = \">= 1.9\"\n}\n" +
				"variable \"base\" {\n  const = true\n  default = \"" + archive + "\"\n}\n" + variableCall,
			".terraform.lock.hcl": "provider \"" + widget + "\" {\n  version = \"1.4.0\"\n}\n",
			"a.tftest.hcl":        "run \"a\" {\n  module {\n    source = \"./setup\"\n  }\n}\n",
			"setup/main.tf":       "provider \"gadget\" {}\n",
		}.Zip())
		w.write(emptyLock)
		w.lockAndCommit()
		return w
	})
}

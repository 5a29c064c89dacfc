package verifier_test

import (
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

func TestRowsOfProviders(t *testing.T) {
	t.Parallel()
	stories{
		"entries that select one version share a row, with the checksums of all platforms": func(w *workspace) {
			w.want(strings.ToUpper(widget)+":~> 1.0", widget+":1.4.0")
			w.manifest.Providers[0].WantedBy = []string{"prod"}
			var sums []string
			for _, platform := range four {
				sums = append(sums, w.publish(widget, "1.4.0").SHA256(platform))
			}
			slices.Sort(sums)
			w.wantWholeRows(w.run(), verifier.Row{
				Source: widget, Version: "1.4.0", ZH: sums, Signer: publisher.Fingerprint(), Tier: fact.Community, Status: verifier.Recorded,
				WantedBy: []string{"prod"},
			})
		},
		"each entry without a version has a row with its constraint": func(w *workspace) {
			w.want(widget+":~>3.0", widget+":~> 4.0", "a/b/c/d")
			unavailable := func(source, constraint string, kind fact.Kind) verifier.Row {
				err := &fact.Error{Kind: kind}
				return verifier.Row{Source: source, ZH: []string{}, Status: verifier.Unavailable, Error: err, Constraint: constraint}
			}
			w.wantWholeRows(w.run(), unavailable(widget, "~> 3.0", fact.NoMatchingVersion),
				unavailable(widget, "~> 4.0", fact.NoMatchingVersion), unavailable("a/b/c/d", "", fact.BadAddress))
		},
		"of two failed platforms, the first is named": func(w *workspace) {
			w.platforms(four...)
			w.publish(widget, "1.4.0").LieAbout("linux_amd64", registry.Lie{Body: "[]"}).LieAbout("linux_arm64", registry.Lie{Body: "[]"})
			report := w.run()
			w.wantRows(report, "widget 1.4.0 unavailable: response")
			wantText(w.t, describe(report), "linux_amd64")
			wantNoText(w.t, describe(report), "arm64")
		},
		"a refusal comes before another failure, and the first refusal is named": func(w *workspace) {
			w.platforms(four...)
			w.publish(widget, "1.4.0").LieAbout("darwin_arm64", registry.Lie{Body: "[]"}).
				LieAbout("linux_amd64", registry.Lie{WrongShasum: true}).LieAbout("linux_arm64", registry.Lie{WrongShasum: true})
			report := w.run()
			w.wantRows(report, "widget 1.4.0 refused: checksum")
			wantText(w.t, describe(report), "linux_amd64")
			wantNoText(w.t, describe(report), "arm64")
		},
		"the first signer of a provider is named once": func(w *workspace) {
			w.wantWarnings(w.run(), publisher.Fingerprint())
			w.wantWarnings(w.run())
			w.commit()
			w.write(emptyLock)
			w.wantWarnings(w.run())
		},
		"several first signers share a warning, which names each provider once": func(w *workspace) {
			w.publish(widget, "1.5.0")
			w.publish(gadget, "2.0.0")
			w.want(widget+":1.4.0", widget+":1.5.0", gadget+":2.0.0")
			report := w.run()
			w.wantWarnings(report, gadget)
			if !slices.Equal(report.NewSigners, report.Warnings) || strings.Count(describe(report), publisher.Fingerprint()) != 2 {
				w.t.Errorf("want two fingerprints in %q, and NewSigners to have them: %q", report.Warnings, report.NewSigners)
			}
		},
		"no signer is named for a mirror, or for a release that fails": func(w *workspace) {
			wantNoText(w.t, describe(w.run(rewriting(w.root("prod", "widget 1.4.0 zh:other")))), publisher.Fingerprint())
			w.useMirror()
			wantNoText(w.t, describe(w.run()), "first use")
		},
		"a malformed record of a package is named with its release": func(w *workspace) {
			w.lockAndCommit()
			w.edit(map[string]string{linuxKey: "[]"})
			report := w.run()
			w.wantRows(report, "widget 1.4.0 unavailable: response")
			wantText(w.t, describe(report), widget+" 1.4.0 for linux_amd64")
		},
		"a recorded package that a mirror lacks fails a check": func(w *workspace) {
			w.lockAndCommit()
			w.serveOnlyLinux(w.useMirror())
			report := w.run(check)
			w.wantRows(report, "widget 1.4.0 unavailable: not_found")
			wantText(w.t, describe(report), widget+" 1.4.0 for darwin_arm64")
		},
		"the warnings of resolving are passed on": func(w *workspace) {
			w.useMirror()
			w.wantWarnings(w.run(), "mirror.acme.dev")
		},
	}.run(t, unlocked)
}

// A difference is outdated if an edit of the configuration can explain it, and contradicted if the registry says something else.
func TestDifferencesOfFacts(t *testing.T) {
	t.Parallel()
	stories{
		"a fact that was never locked": func(w *workspace) {
			const key = "resolve/" + widget + "/~> 1.4.0"
			w.want(widget+":~> 1.0", widget+":~> 1.4.0")
			report := w.run(check)
			w.wantVerdicts(report, key+" is outdated")
			w.wantLines(report, `+ version: "1.4.0"`)
			if report.Differences[0].File != w.lockfile() {
				w.t.Errorf("the difference is in %s", report.Differences[0].File)
			}
		},
		"a fact that nothing needs": func(w *workspace) {
			w.want(widget + ":1.4.0")
			report := w.run(check)
			w.wantVerdicts(report, selectionKey+" is outdated")
			w.wantLines(report, `- {"version":"1.4.0"}`)
		},
		"an unneeded package shows only the host of its URL": func(w *workspace) {
			w.platforms("linux_amd64")
			report := w.run(check)
			w.wantVerdicts(report, macKey+" is outdated")
			wantText(w.t, describe(report), "releases."+host)
			wantNoText(w.t, describe(report), "https://", "repository")
		},
		"a signer that no version proves": func(w *workspace) {
			w.edit(map[string]string{gadgetSignerKey: string(w.facts()[signerKey])})
			report := w.run(checkSince("HEAD"))
			w.wantVerdicts(report, gadgetSignerKey+" is outdated")
			w.wantLines(report, "- "+string(w.facts()[signerKey]))
		},
		"an edited member, also of an inner object": func(w *workspace) {
			w.replace(verifiedKey, `"community"`, `"partner"`)
			sum := w.publish(widget, "1.4.0").SHA256("windows_amd64")
			w.replace(verifiedKey, `,"windows_amd64":"`+sum+`"`, "")
			report := w.run(checkSince("HEAD"))
			w.wantVerdicts(report, verifiedKey+" is contradicted")
			w.wantLines(report, `- tier: "partner"`, `+ tier: "community"`, `+ zh.windows_amd64: "`+sum+`"`)
			wantNoText(w.t, describe(report), "delete this entry")
		},
		"a value that is no object": func(w *workspace) {
			w.edit(map[string]string{macKey: "1"})
			wantText(w.t, describe(w.run(checkSince("HEAD"))), "\n- 1\n")
		},
		"a URL is shown in full only if a server has just supplied it": func(w *workspace) {
			address, shown := w.facts().URL(linuxKey), `download_url: "a URL on releases.`+host+`"`
			w.replace(linuxKey, address, "https://evil.example/secret")
			w.wantLines(w.run(check), `- download_url: "a URL on evil.example"`, `+ download_url: "`+address+`"`)
			w.deny(widget)
			w.replace(linuxKey, "https://evil.example/secret", "secret")
			report := w.run(checkSince("HEAD"))
			w.wantVerdicts(report, linuxKey+" differs")
			w.wantLines(report, `- download_url: "an invalid URL"`, "+ "+shown)
		},
		"lost facts are named together, and the file can be restored": func(w *workspace) {
			w.edit(map[string]string{linuxKey: "", macKey: ""})
			report := w.run(checkSince("commit0"))
			w.wantVerdicts(report, widget+" differs")
			wantText(w.t, describe(report), "(entries: 2)", "git checkout commit0 -- MODULE.bazel.lock")
		},
		"beside a branch's own facts, only a lost decision is to be restored": func(w *workspace) {
			w.want(widget+":~> 1.0", widget+":1.5.0")
			w.run()
			w.edit(map[string]string{linuxKey: "", selectionKey: ""})
			report := w.run(checkSince("HEAD"))
			w.wantVerdicts(report, linuxKey+" is outdated", selectionKey+" differs")
			wantText(w.t, describe(report), "git show HEAD:./MODULE.bazel.lock")
			wantNoText(w.t, describe(report), "https://")
		},
		"a signer and a module outside registries are such decisions, and an exact version is not": func(w *workspace) {
			w.publishModule("1.4.0", "")
			w.publishArchive("")
			w.call(netModule+" 1.4.0", archive)
			w.lockAndCommit()
			w.want(widget+":~> 1.0", widget+":1.5.0")
			w.run()
			w.edit(map[string]string{signerKey: "", archiveKey: "", netSelectionKey: "", netKey: ""})
			w.wantVerdicts(w.run(checkSince("HEAD")),
				netKey+" is outdated", netSelectionKey+" is outdated", archiveKey+" differs", signerKey+" differs")
		},
		"the new facts of a source that fails are counted": func(w *workspace) {
			w.want(widget+":~> 1.0", gadget+":2.0.0")
			w.run()
			w.deny(gadget)
			report := w.run(checkSince("commit0"))
			w.wantVerdicts(report, gadget+" differs")
			wantText(w.t, describe(report), "(entries: 4)", "commit0")
		},
		"a chosen version that the base does not select": func(w *workspace) {
			w.want(widget+":~> 1.0", widget+":1.5.0")
			w.lockAndCommit()
			report := w.run(checkSince("HEAD"), selecting(selectionKey, "1.5.0"))
			w.wantVerdicts(report, selectionKey+" is outdated")
			w.wantLines(report, `- version: "1.4.0"`, `+ version: "1.5.0"`)
		},
		"a fact of the base that the policy no longer accepts": func(w *workspace) {
			w.write(emptyLock)
			w.want(widget + ":1.4.0")
			clear(w.commits)
			w.useMirror()
			w.lockAndCommit()
			w.manifest.Sources, w.manifest.Policy.Strict = nil, true
			w.wantVerdicts(w.run(checkSince("HEAD")), verifiedKey+" is outdated")
		},
		"a lockfile without facts has none": func(w *workspace) {
			w.write(lockWithoutFacts)
			w.wantPass(w.run(rewriting(w.root("prod", "widget 1.5.0"+complete)), check))
		},
		"the hashes of a locked version that nothing needs": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			w.want()
			w.wantDifferences(w.run(check), hashKey, macKey, linuxKey, selectionKey, verifiedKey)
		},
		"the base vouches for no fact of a version whose checksums have changed": func(w *workspace) {
			w.want()
			w.wantPass(w.run(checkSince("HEAD")))
			w.replace(verifiedKey, `"community"`, `"partner"`)
			w.wantDifferences(w.run(checkSince("HEAD")), macKey, linuxKey, verifiedKey)
		},
		"a surplus member": func(w *workspace) {
			w.replace(macKey, "{", `{"surplus":null,`)
			w.wantLines(w.run(checkSince("HEAD")), "- surplus: null")
		},
		"only a wrong hash has to be removed by hand": func(w *workspace) {
			report := w.run(rewriting(w.root("prod", "widget 1.4.0"+complete)), check)
			w.wantVerdicts(report, hashKey+" is outdated")
			wantNoText(w.t, describe(report), "delete this entry")
		},
	}.run(t, withConstraint)
}

func TestDifferencesOfFiles(t *testing.T) {
	t.Parallel()
	differs := func(entry, verdict string, lines ...string) func(*workspace) {
		return func(w *workspace) {
			prod := w.root("prod", entry)
			w.require("prod", widget+":~> 1.4")
			report := w.run(rewriting(prod), check)
			w.wantVerdicts(report, widget+" "+verdict)
			for i, line := range lines {
				if strings.Contains(line, ":") {
					lines[i] = line[:2] + w.hash(line[2:])
				}
			}
			w.wantLines(report, lines...)
			w.wantWritten(report)
			if len(report.Differences) > 0 && report.Differences[0].File != prod {
				w.t.Errorf("the difference is in %s", report.Differences[0].File)
			}
		}
	}
	stories{
		"another version":    differs("widget 1.3.0 (~> 1.4) zh:other", "is outdated", "- version 1.3.0", "+ version 1.4.0"),
		"another constraint": differs("widget 1.4.0 (~> 1.0)"+complete, "is outdated", `- constraints "~> 1.0"`, `+ constraints "~> 1.4"`),
		"a missing hash":     differs("widget 1.4.0 (~> 1.4) h1:mac,linux zh:mac,linux,arm", "differs", "+ zh:windows"),
		"a wrong hash":       differs("widget 1.4.0 (~> 1.4) h1:mac,other zh:all", "is contradicted", "- h1:other", "+ h1:linux"),
		"a missing entry, and one that nothing requires": func(w *workspace) {
			prod := w.root("prod", "gadget 2.0.0")
			w.require("prod", widget)
			report := w.run(rewriting(prod), check)
			w.wantVerdicts(report, gadget+" is outdated", widget+" is outdated")
			if lines := report.Differences[1].Lines; !slices.Equal(lines, []string{"+ version 1.4.0"}) {
				w.t.Errorf("the lines are %q", lines)
			}
		},
	}.run(t, func(t *testing.T) *workspace {
		w := unlocked(t)
		w.lockAndCommit(w.withDependencyLock)
		return w
	})
}

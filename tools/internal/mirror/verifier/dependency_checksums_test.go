package verifier_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

const contradicted = "widget 1.4.0 refused: content_changed"

// A tracked file that the run has no reason to rewrite is judged as init would judge it.
func TestChecksumsOfKeptFiles(t *testing.T) {
	t.Parallel()
	passes := func(hashes string) func(*workspace) {
		return func(w *workspace) {
			report := w.run(tracking(w.root("prod", "widget 1.4.0 "+hashes), "widget 1.4.0"))
			w.wantRows(report, "widget 1.4.0 verified")
			w.wantWritten(report)
			w.wantDownloads(0)
			if len(report.OnlyH1) > 0 {
				w.t.Errorf("not compared: %v", report.OnlyH1)
			}
		}
	}
	stories{
		"the signed checksums pass":                              passes("zh:all"),
		"a surplus checksum passes if each platform has its own": passes("zh:mac,linux,other"),
		"a missing platform is left to init":                     passes("h1:mac zh:mac"),
		"an entry without checksums passes":                      passes(""),
		"a surplus checksum is refused if a platform has none": func(w *workspace) {
			report := w.run(tracking(w.root("prod", "widget 1.4.0 zh:mac,other"), "widget 1.4.0"))
			w.wantRows(report, contradicted)
			w.wantFailures(report, "widget (1.4.0) 1.4.0: content_changed")
			wantText(w.t, describe(report), "linux_amd64", `"`+widget+`:1.4.0"`)
			wantNoText(w.t, describe(report), "darwin_arm64")
			w.wantWritten(report)
			w.wantDownloads(0)
		},
		"the checksum of a manifest file proves nothing": func(w *workspace) {
			w.write(emptyLock)
			w.publish(widget, "1.4.0").SumsLine(strings.TrimPrefix(w.hash("zh:manifest"), "zh:") + "  manifest.json")
			w.wantRows(w.run(tracking(w.root("prod", "widget 1.4.0 zh:manifest,other"), "widget 1.4.0")), contradicted)
			w.wantRows(w.run(rewriting(w.root("prod", "widget 1.4.0 zh:manifest"))), "widget 1.4.0 recorded")
		},
		"an h1: hash stands in for a checksum, and takes one download": func(w *workspace) {
			prod := tracking(w.root("prod", "widget 1.4.0 h1:linux zh:mac,other"), "widget 1.4.0")
			if report := w.run(prod, check); len(report.Differences) > 0 || report.Facts[hashKey] != nil {
				w.t.Errorf("the check wants the hashes %s:\n%s", report.Facts[hashKey], describe(report))
			}
			w.wantDownloads(1)
			w.wantWritten(w.run(prod), w.lockfile())
			w.wantHashFact("linux")
			w.wantDownloads(1)
			w.wantWritten(w.run(prod))
			w.wantDownloads(0)
		},
		"a computed hash joins the recorded ones": func(w *workspace) {
			w.run(tracking(w.root("dev", "widget 1.4.0 h1:mac zh:linux,other"), "widget 1.4.0"))
			w.run(tracking(w.root("prod", "widget 1.4.0 h1:linux zh:mac,other"), "widget 1.4.0"))
			w.wantHashFact("mac", "linux")
		},
		"the h1: hash of another platform does not stand in": func(w *workspace) {
			w.wantRows(w.run(tracking(w.root("prod", "widget 1.4.0 h1:mac zh:mac,other"), "widget 1.4.0")), contradicted)
		},
		"a comparison that needs an unavailable package fails": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 h1:linux zh:mac,other")
			w.provider(widget).Fail(registry.EndpointZip, registry.Fault{Status: http.StatusForbidden})
			w.wantRows(w.run(tracking(prod, "widget 1.4.0"), refresh), "widget 1.4.0 unavailable: unauthorized")
		},
		"an entry with only h1: hashes is named, and not compared": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 h1:other")
			report := w.run(tracking(prod, "widget 1.4.0"))
			w.wantPass(report)
			w.wantDownloads(0)
			if want := []verifier.FileEntry{{Path: prod, Source: widget}}; !slices.Equal(report.OnlyH1, want) {
				w.t.Errorf("not compared: %v, want %v", report.OnlyH1, want)
			}
		},
		"the checksums of another version contradict nothing": func(w *workspace) {
			prod := w.root("prod", "widget 1.3.0 zh:other")
			w.wantPass(w.run(tracking(prod, "widget 1.4.0")))
			w.wantPass(w.run(tracking(prod, "widget 1.3.0")))
		},
		"a check leaves the other faults of such a file alone": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 zh:mac", "gadget 2.0.0")
			w.wantPass(w.run(tracking(prod, "widget 1.4.0"), check))
		},
		"a file that cannot be read does not hide the next": func(w *workspace) {
			broken, prod := w.root("broken"), w.root("prod", "widget 1.4.0 zh:other")
			w.writeFile(broken, "provider {")
			report := w.run(tracking(broken, "widget 1.4.0"), tracking(prod, "widget 1.4.0"))
			w.wantRows(report, contradicted)
			w.wantProblems(report)
		},
		"an entry for a state is compared, unless the directory gets another version": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 zh:other")
			w.wantRows(w.run(tracking(prod), keepingForState(prod, "widget 1.4.0")), contradicted)
			w.wantPass(w.run(tracking(prod, "widget 1.5.0"), keepingForState(prod, "widget 1.4.0")))
		},
		"a contradiction does not fail the directory of another file": func(w *workspace) {
			prod, dev := w.root("prod", "widget 1.4.0 zh:other"), w.root("dev", "widget 1.4.0")
			report := w.run(tracking(prod, "widget 1.4.0"), rewriting(dev))
			w.wantRows(report, contradicted)
			w.wantFailures(report)
			w.wantWritten(report, w.lockfile(), dev)
			w.wantFile(dev, "widget 1.4.0"+complete)
		},
		"a contradiction does not fail a directory without a file": func(w *workspace) {
			report := w.run(tracking(w.root("prod", "widget 1.4.0 zh:other"), "widget 1.4.0"), usedWithoutEntry("widget 1.4.0"))
			w.wantRows(report, contradicted)
			w.wantFailures(report)
		},
		"the exception changed replaces the entry, and no other": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 (~> 1.0) zh:other", "gadget 2.0.0 zh:other")
			w.except(widget+":1.4.0", "changed")
			w.wantDifferences(w.run(tracking(prod, "widget 1.4.0"), check), widget)
			report := w.run(tracking(prod, "widget 1.4.0"))
			w.wantPass(report)
			w.wantWarnings(report, prod)
			w.wantFile(prod, "widget 1.4.0 (~> 1.0)"+complete, "gadget 2.0.0 zh:other")
		},
		"the exception changed has h1: hashes compared": func(w *workspace) {
			prod, dev := w.root("prod", "widget 1.4.0 h1:other"), w.root("dev", "widget 1.4.0 h1:mac,linux")
			w.except(widget+":1.4.0", "changed")
			report := w.run(tracking(prod, "widget 1.4.0"), tracking(dev, "widget 1.4.0"))
			w.wantWritten(report, w.lockfile(), prod)
			w.wantWarnings(report, prod)
			w.wantFile(prod, "widget 1.4.0"+complete)
			w.wantDownloads(4)
		},
		"a release that fails is not compared": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 zh:other")
			w.deny(widget)
			w.wantRows(w.run(tracking(prod, "widget 1.4.0"), refresh), "widget 1.4.0 unavailable: unauthorized")
		},
	}.run(t, locked)
}

// A rewrite would discard the checksums that init compares, so it has to explain each of them first.
func TestChecksumsOfRewrittenFiles(t *testing.T) {
	t.Parallel()
	refuses := func(hashes string) func(*workspace) {
		return func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 "+hashes)
			report := w.run(rewriting(prod), tracking(prod, "widget 1.4.0"))
			w.wantRows(report, contradicted)
			w.wantFailures(report, "widget (1.4.0) 1.4.0: content_changed")
			w.wantWritten(report)
		}
	}
	completes := func(hashes, want string, downloads int) func(*workspace) {
		return func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 "+hashes)
			report := w.run(rewriting(prod), tracking(prod, "widget 1.4.0"))
			w.wantPass(report)
			w.wantWarnings(report)
			w.wantFile(prod, "widget 1.4.0"+want)
			w.wantDownloads(downloads)
		}
	}
	stories{
		"a surplus checksum is refused":                                refuses("zh:all,other"),
		"an unknown h1: hash is refused if a platform has no hash":     refuses("h1:mac,other"),
		"a file without h1: hashes is completed":                       completes("zh:mac,linux", complete, 2),
		"a file from a Mac is completed":                               completes("h1:mac", complete, 2),
		"a file from a platform that is not configured keeps its hash": completes("h1:windows", " h1:mac,linux,windows zh:all", 4),
		"an unknown h1: hash is removed if each platform has a checksum": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 h1:other zh:all")
			w.wantWarnings(w.run(rewriting(prod)), w.hash("h1:other"))
			w.wantFile(prod, "widget 1.4.0"+complete)
		},
		"the h1: hashes of an untracked file are only a cache": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 h1:other")
			w.wantPass(w.run(rewriting(prod), notTracking(prod)))
			w.wantFile(prod, "widget 1.4.0"+complete)
			w.wantRows(w.run(rewriting(w.root("prod", "widget 1.4.0 zh:other")), notTracking(prod)), contradicted)
		},
		"a recorded hash does not excuse the comparison with the package": func(w *workspace) {
			w.edit(map[string]string{hashKey: `{"linux_amd64":"` + w.hash("h1:other") + `"}`})
			w.wantRows(w.run(rewriting(w.root("prod", "widget 1.4.0 h1:mac,other"))), contradicted)
		},
		"a recorded hash of another platform takes no download": func(w *workspace) {
			w.edit(map[string]string{hashKey: `{"windows_amd64":"` + w.hash("h1:windows") + `"}`})
			w.wantPass(w.run(rewriting(w.root("prod", "widget 1.4.0 h1:windows"))))
			w.wantDownloads(2)
		},
		"under OpenTofu, that hash may be a claim, so it is computed": func(w *workspace) {
			w.manifest.Tool = provider.OpenTofu
			w.edit(map[string]string{hashKey: `{"windows_amd64":"` + w.hash("h1:other") + `"}`})
			w.wantRows(w.run(rewriting(w.root("prod", "widget 1.4.0 h1:other"))), contradicted)
		},
		"a hash that only an unavailable package could explain is no contradiction": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 h1:windows")
			w.publish(widget, "1.4.0").LieAbout("windows_amd64", registry.Lie{Body: "[]"})
			w.wantRows(w.run(rewriting(prod)), "widget 1.4.0 unavailable: response")
		},
		"the checksum of a replaced package is refused, although HEAD has it": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 zh:all")
			w.republish(widget, "1.4.0", "windows_amd64")
			w.write(emptyLock)
			w.wantRows(w.run(rewriting(prod)), contradicted)
		},
		"after the exception has accepted a replacement, the former checksums need no further one": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 zh:all")
			w.republish(widget, "1.4.0", "linux_amd64")
			w.except(widget+":1.4.0", "changed")
			wantNoText(w.t, describe(w.run(rewriting(prod))), prod)
			w.wantFile(prod, "widget 1.4.0"+complete)
		},
		"a file that only follows its pins keeps sufficient hashes": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 h1:mac zh:mac,linux")
			w.require("prod", widget+":~> 1.0")
			w.run(rewriting(prod), tracking(prod, "widget 1.4.0"), followingPins)
			w.wantFile(prod, "widget 1.4.0 (~> 1.0) h1:mac zh:mac,linux")
			w.wantDownloads(0)
		},
		"such a file is completed if it lacks a platform, or is not tracked": func(w *workspace) {
			prod, dev := w.root("prod", "widget 1.4.0 zh:mac"), w.root("dev", "widget 1.4.0 zh:all")
			w.run(rewriting(prod, dev), tracking(prod, "widget 1.4.0"), followingPins)
			w.wantFile(prod, "widget 1.4.0"+complete)
			w.wantFile(dev, "widget 1.4.0"+complete)
		},
		"such a file is still refused for a surplus checksum": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 zh:all,other")
			w.wantRows(w.run(rewriting(prod), tracking(prod, "widget 1.4.0"), followingPins), contradicted)
		},
	}.run(t, locked)
}

// A mirror lists only the configured platforms, and nobody signs its list.
func TestChecksumsBehindAMirror(t *testing.T) {
	t.Parallel()
	stories{
		"a file from the registry keeps the checksums that the mirror lacks": func(w *workspace) {
			report := w.run(rewriting(w.root("prod", "widget 1.4.0 zh:all")))
			w.wantRows(report, "widget 1.4.0 recorded")
			w.wantWritten(report, w.lockfile())
		},
		"a package that such a file lacks is refused": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 zh:all")
			w.republish(widget, "1.4.0", "linux_amd64")
			w.wantRows(w.run(rewriting(prod)), contradicted)
		},
		"the hashes of a removed platform leave the file": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0")
			w.run(rewriting(prod))
			w.platforms("linux_amd64")
			w.wantPass(w.run(rewriting(prod)))
			w.wantFile(prod, "widget 1.4.0 h1:linux zh:linux")
		},
		"HEAD explains the h1: hash of a removed platform": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			w.platforms("linux_amd64")
			w.write(emptyLock)
			prod := w.root("prod", "widget 1.4.0 h1:mac")
			w.wantPass(w.run(rewriting(prod)))
			w.wantFile(prod, "widget 1.4.0 h1:linux zh:linux")
		},
		"HEAD does not explain the h1: hash of a replaced package": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			prod := w.root("prod", "widget 1.4.0 h1:mac,linux")
			w.republish(widget, "1.4.0", "linux_amd64")
			w.write(emptyLock)
			w.wantRows(w.run(rewriting(prod)), contradicted)
		},
		"a file that has only the mirror's checksums is completed": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 zh:mac")
			w.run(rewriting(prod))
			w.wantFile(prod, "widget 1.4.0 h1:mac,linux zh:mac,linux")
		},
		"another checksum is not taken for that of a removed platform": func(w *workspace) {
			w.lockAndCommit()
			w.platforms("linux_amd64")
			w.wantWritten(w.run(rewriting(w.root("prod", "widget 1.4.0 zh:linux,windows"))), w.lockfile())
		},
		"a configured platform that the mirror drops keeps its checksum": func(w *workspace) {
			w.lockAndCommit()
			prod := w.root("prod", "widget 1.4.0 zh:mac,linux")
			w.serveOnlyLinux(w.reg.Host("other.acme.dev").Mirror("/m/", w.provider(widget)))
			w.manifest.Sources[0].URL = "https://other.acme.dev/m/"
			w.write(emptyLock)
			w.wantWritten(w.run(rewriting(prod)), w.lockfile())
		},
		"a file that is only compared takes no download": func(w *workspace) {
			w.wantPass(w.run(tracking(w.root("prod", "widget 1.4.0 h1:other"), "widget 1.4.0")))
			w.wantDownloads(0)
		},
	}.run(t, func(t *testing.T) *workspace {
		w := unlocked(t)
		w.useMirror()
		return w
	})
}

// In each row, widget contradicts prod's file, which also requires gadget.
func TestContradictedFiles(t *testing.T) {
	t.Parallel()
	rewrite := func(w *workspace, entries ...string) string {
		prod := w.root("prod", entries...)
		w.require("prod", widget, gadget)
		w.run(rewriting(prod))
		return prod
	}
	stories{
		"the file is not completed": func(w *workspace) {
			w.wantFile(rewrite(w, "widget 1.4.0 zh:other", "gadget 2.0.0"), "widget 1.4.0 zh:other", "gadget 2.0.0")
		},
		"the file follows the pin of another provider": func(w *workspace) {
			w.publish(gadget, "1.0.0")
			prod := w.root("prod", "widget 1.4.0 h1:other", "gadget 1.0.0")
			w.run(rewriting(prod), planning(prod, "gadget 2.0.0"))
			w.wantFile(prod, "widget 1.4.0 h1:other", "gadget 2.0.0"+complete)
		},
		"a wrong zh: hash lets the file take a new provider": func(w *workspace) {
			w.wantFile(rewrite(w, "widget 1.4.0 zh:other"), "widget 1.4.0 zh:other", "gadget 2.0.0"+complete)
		},
		"a wrong h1: hash does not, or the next run would not compare it": func(w *workspace) {
			w.wantFile(rewrite(w, "widget 1.4.0 h1:other zh:mac"), "widget 1.4.0 h1:other zh:mac")
		},
		"nor does the next choice, which lacks the contradicted release": func(w *workspace) {
			w.inOneCommand()
			prod := rewrite(w, "widget 1.4.0 h1:other")
			w.want(gadget + ":2.0.0")
			w.run(rewriting(prod))
			w.wantFile(prod, "widget 1.4.0 h1:other")
		},
		"the next choice does add the provider if only a state needs the contradicted entry": func(w *workspace) {
			w.inOneCommand()
			prod := w.root("prod", "widget 1.4.0 h1:other")
			w.require("prod", gadget)
			w.wantWritten(w.run(rewriting(prod), keepingForState(prod, "widget 1.4.0")), w.lockfile())
			w.want(gadget + ":2.0.0")
			w.run(rewriting(prod), keepingForState(prod, "widget 1.4.0"))
			w.wantFile(prod, "widget 1.4.0 h1:other", "gadget 2.0.0"+complete)
		},
	}.run(t, withBoth)
}

// withBoth is locked with gadget 2.0.0 too.
func withBoth(t *testing.T) *workspace {
	w := unlocked(t)
	w.want(widget+":1.4.0", gadget+":2.0.0")
	w.lockAndCommit()
	return w
}

package verifier_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
)

// An h1: hash takes the download of a package, unless a trusted fact has it and no file disagrees.
func TestSourcesOfHashes(t *testing.T) {
	t.Parallel()
	stories{
		"a second file takes the recorded hashes": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			w.wantHashFact("mac", "linux")
			prod := w.root("prod", "widget 1.4.0")
			w.wantWritten(w.run(rewriting(prod)), prod)
			w.wantFile(prod, "widget 1.4.0"+complete)
			w.wantDownloads(0)
		},
		"a recorded hash that a file lacks is computed again": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			w.run(rewriting(w.root("prod", "widget 1.4.0 h1:mac zh:all")))
			w.wantDownloads(1)
		},
		"it is not if another file has all that this one has, and more": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			prod := w.root("prod", "widget 1.4.0 h1:mac zh:all")
			w.run(w.withDependencyLock, rewriting(prod))
			w.wantFile(prod, "widget 1.4.0"+complete)
			w.wantDownloads(0)
		},
		"two files that each lack a hash of the other have both computed": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			w.run(rewriting(w.root("prod", "widget 1.4.0 h1:mac zh:all"), w.root("dev", "widget 1.4.0 h1:linux zh:all")))
			w.wantDownloads(2)
		},
		"the hashes of a version that was never verified are not trusted": func(w *workspace) {
			w.write(emptyLock)
			w.edit(map[string]string{hashKey: `{"linux_amd64":"h1:evil="}`})
			w.run(w.withDependencyLock)
			w.wantHashFact("mac", "linux")
		},
		"only the hash of a replaced package is computed again": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			w.republish(widget, "1.4.0", "linux_amd64")
			w.except(widget+":1.4.0", "changed")
			w.run(rewriting(w.root("prod", "widget 1.4.0")))
			w.wantHashFact("mac", "linux")
			w.wantDownloads(1)
		},
		"a malformed hash fails its version": func(w *workspace) {
			for _, malformed := range []string{`{"linux_amd64":"evil"}`, `[]`} {
				w.edit(map[string]string{hashKey: malformed})
				w.wantRows(w.run(w.withDependencyLock), "widget 1.4.0 unavailable: response")
			}
		},
		"a platform without a package has no hash": func(w *workspace) {
			w.write(emptyLock)
			sum := strings.TrimPrefix(w.hash("zh:bsd"), "zh:")
			w.publish(widget, "1.4.0").SumsLine(sum + "  terraform-provider-widget_1.4.0_freebsd_amd64.zip")
			prod := w.root("prod", "widget 1.4.0 h1:other zh:all")
			w.wantPass(w.run(rewriting(prod))) // which looks for h1:other on all platforms
			w.wantFile(prod, "widget 1.4.0"+complete+",bsd")
			w.replace(hashKey, "{", `{"freebsd_amd64":"h1:evil=",`)
			w.wantLines(w.run(rewriting(prod), checkAll), `- freebsd_amd64: "h1:evil="`)
			w.edit(map[string]string{hashKey: ""})
			w.platforms("darwin_arm64", "linux_amd64", "freebsd_amd64")
			w.wantPass(w.run(rewriting(prod)))
			w.wantHashFact("mac", "linux")
		},
		"a package that cannot be unpacked is refused": func(w *workspace) {
			w.write(emptyLock)
			w.publish(widget, "1.4.0").Zip("linux_amd64").Raw([]byte("no zip"))
			w.wantRows(w.run(w.withDependencyLock), "widget 1.4.0 refused: checksum")
		},
		"a reused release is downloaded from its recorded URL": func(w *workspace) {
			w.run(w.withDependencyLock)
			w.wantRequests(map[string]int{registry.EndpointZip: 2})
			w.wantHashFact("mac", "linux")
		},
		"the next choice of a command repeats no download": func(w *workspace) {
			w.inOneCommand()
			prod := w.root("prod", "widget 1.4.0"+complete)
			w.run(rewriting(prod), checkAll)
			w.run(rewriting(prod), checkAll)
			w.wantDownloads(2)
		},
		"each download reports its progress": func(w *workspace) {
			w.platforms("linux_amd64")
			var last string
			note := func(what string, received, _ int64) { last = fmt.Sprint(what, " ", received > 0) }
			w.run(w.withDependencyLock, reportingProgress(note))
			if want := widget + " 1.4.0 linux_amd64 true"; last != want {
				w.t.Errorf("the last progress is %q, want %q", last, want)
			}
		},
		"a check downloads nothing for a version that is new to all files": func(w *workspace) {
			w.wantDifferences(w.run(w.withDependencyLock, checkAll), widget)
			w.wantDownloads(0)
		},
		"a check computes the recorded hashes of such a version": func(w *workspace) {
			w.edit(map[string]string{hashKey: `{"linux_amd64":"h1:evil="}`})
			w.wantDifferences(w.run(w.withDependencyLock, checkAll), hashKey, widget)
			w.wantDownloads(2)
		},
		"a check does not look for a file's unknown hash on other platforms": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			w.wantDifferences(w.run(rewriting(w.root("prod", "widget 1.4.0 h1:mac,linux,windows zh:all")), check), widget)
			w.wantDownloads(0)
		},
		"a base check computes the hashes that a branch adds, and no others": func(w *workspace) {
			w.edit(map[string]string{hashKey: `{"linux_amd64":"` + w.hash("h1:linux") + `"}`})
			w.wantPass(w.run(check))
			w.wantDownloads(0)
			w.wantPass(w.run(checkSince("HEAD")))
			w.wantDownloads(1)
			w.wantPass(w.run(checkSince(w.commit())))
			w.wantDownloads(0)
		},
		"a branch may drop a hash that no file needs": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			w.edit(map[string]string{hashKey: `{"linux_amd64":"` + w.hash("h1:linux") + `"}`})
			w.wantPass(w.run(checkSince("HEAD")))
			w.wantDownloads(0)
		},
		"an added hash does not pass while its package is unavailable": func(w *workspace) {
			w.edit(map[string]string{hashKey: `{"linux_amd64":"h1:evil="}`})
			w.provider(widget).Fail(registry.EndpointZip, registry.Fault{Status: http.StatusForbidden})
			w.wantRows(w.run(checkSince("HEAD")), "widget 1.4.0 unavailable: unauthorized")
		},
		"a file's unknown hash is sought only in the packages without a recorded one": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			w.run(rewriting(w.root("prod", "widget 1.4.0 h1:mac,linux,windows zh:all")))
			w.wantDownloads(2)
			w.wantHashFact("mac", "linux", "windows")
		},
	}.run(t, locked)
}

// When an upgrade moves all files that only follow their pins, nothing will compare the h1: hashes again. Each row breaks one condition.
func TestHashesOfALastUse(t *testing.T) {
	t.Parallel()
	records := func(w *workspace, options ...option) {
		w.run(append(options, w.withDependencyLock)...)
		w.wantHashFact("mac", "linux")
	}
	stories{
		"they are not recorded": func(w *workspace) {
			w.run(w.withDependencyLock, followingPins, upgradeOf(widget))
			w.wantFile(w.dependencyLock(), "widget 1.4.0 (1.4.0)"+complete)
			w.wantHashFact()
		},
		"with lock_files":           func(w *workspace) { records(w, upgradeOf(widget)) },
		"in the upgrade of another": func(w *workspace) { records(w, followingPins, upgradeOf(gadget)) },
		"under OpenTofu": func(w *workspace) {
			w.manifest.Tool = provider.OpenTofu
			records(w, followingPins, upgrade)
		},
		"without a signature": func(w *workspace) {
			w.useMirror()
			records(w, followingPins, upgrade)
		},
		"if they were recorded before": func(w *workspace) {
			records(w)
			records(w, followingPins, upgrade)
		},
	}.run(t, unlocked)
}

// OpenTofu's registry names h1: hashes, which nobody signs.
func TestClaimedHashes(t *testing.T) {
	t.Parallel()
	stories{
		"the claims of all platforms are recorded": func(w *workspace) {
			w.run(w.withDependencyLock)
			w.wantRequests(map[string]int{
				registry.EndpointDiscovery: 1, registry.EndpointDownload: 2, registry.EndpointSums: 1, registry.EndpointSignature: 1,
			})
			w.wantHashFact("mac", "linux", "windows")
			w.wantPass(w.run(w.withDependencyLock, checkAll))
			w.wantDownloads(0)
		},
		"Terraform ignores them": func(w *workspace) {
			w.manifest.Tool = provider.Terraform
			w.run(w.withDependencyLock)
			w.wantHashFact("mac", "linux")
			w.wantDownloads(2)
		},
		"two claims for one package count as none": func(w *workspace) {
			w.claim("mac h1:mac", "linux h1:other h1:linux")
			w.run(w.withDependencyLock)
			w.wantHashFact("mac", "linux")
			w.wantDownloads(1)
		},
		"the package decides between a claim and the record": func(w *workspace) {
			w.lockAndCommit(w.withDependencyLock)
			w.claim("mac h1:mac", "linux h1:other")
			prod := w.root("prod", "widget 1.4.0")
			w.wantWritten(w.run(rewriting(prod), refresh), prod)
			w.wantDownloads(1)
			w.replace(hashKey, w.hash("h1:mac"), "h1:evil=")
			w.run(rewriting(w.root("prod", "widget 1.4.0")))
			w.wantHashFact("mac", "linux", "windows")
		},
		"the package decides between a claim and a file": func(w *workspace) {
			w.claim("mac h1:mac", "linux h1:other")
			prod := w.root("prod", "widget 1.4.0 h1:linux zh:all")
			w.wantWarnings(w.run(rewriting(prod)), publisher.Fingerprint())
			w.wantFile(prod, "widget 1.4.0"+complete)
		},
		"a wrong claim is corrected, also if the file has no hash of that platform": func(w *workspace) {
			w.claim("mac h1:other", "linux h1:another")
			w.run(rewriting(w.root("prod", "widget 1.4.0 h1:linux zh:all")))
			w.wantHashFact("mac", "linux")
		},
		"a reused release takes one request for its claims, once": func(w *workspace) {
			w.lockAndCommit()
			w.run(w.withDependencyLock)
			w.wantRequests(map[string]int{registry.EndpointDiscovery: 1, registry.EndpointDownload: 1})
			w.commit()
			w.run(w.withDependencyLock)
			w.wantRequests(nil)
		},
		"a check wants the claim of a configured platform that the record lacks": func(w *workspace) {
			w.lockAndCommit()
			w.edit(map[string]string{hashKey: `{"darwin_arm64":"` + w.hash("h1:mac") + `"}`})
			report := w.run(rewriting(w.root("prod", "widget 1.4.0"+complete)), check)
			w.wantLines(report, `+ linux_amd64: "`+w.hash("h1:linux")+`"`)
			w.wantDownloads(0)
		},
		"without a record, a check accepts the file that a lock would write": func(w *workspace) {
			w.lockAndCommit()
			w.wantDifferences(w.run(rewriting(w.root("prod", "widget 1.4.0 h1:mac,linux,windows zh:all")), check), hashKey)
		},
		"a refresh adds the claim of a further platform, which a check does not want": func(w *workspace) {
			w.claim("mac h1:mac", "linux h1:linux")
			w.lockAndCommit(w.withDependencyLock)
			w.claim("mac h1:mac", "linux h1:linux", "windows h1:windows")
			w.wantPass(w.run(w.withDependencyLock, check))
			w.run(w.withDependencyLock, refresh)
			w.wantHashFact("mac", "linux", "windows")
		},
		"the packages of a reused release serve if its registry does not answer": func(w *workspace) {
			w.lockAndCommit()
			w.provider(widget).Fail(registry.EndpointDownload, registry.Fault{Status: http.StatusForbidden})
			w.wantPass(w.run(w.withDependencyLock))
			w.wantHashFact("mac", "linux")
		},
		"nobody is asked for the claims of an unsigned release": func(w *workspace) {
			w.useMirror()
			w.lockAndCommit()
			w.run(w.withDependencyLock)
			w.wantRequests(map[string]int{registry.EndpointZip: 2})
		},
	}.run(t, func(t *testing.T) *workspace {
		w := unlocked(t)
		w.manifest.Tool = provider.OpenTofu
		w.claim("mac h1:mac", "linux h1:linux", "windows h1:windows")
		return w
	})
}

// Before Bazel 8.5, the dependency locks are the only record of h1: hashes.
func TestHashesWithoutFacts(t *testing.T) {
	t.Parallel()
	stories{
		"only a full check doubts a file with enough hashes": func(w *workspace) {
			prod := rewriting(w.root("prod", "widget 1.4.0 h1:mac,other zh:all"))
			w.wantPass(w.run(prod, check))
			w.wantDownloads(0)
			report := w.run(prod, checkAll)
			w.wantLines(report, "- "+w.hash("h1:other"), "+ "+w.hash("h1:linux"))
			wantNoText(w.t, strings.Join(report.Warnings, "\n"), w.hash("h1:other"))
		},
		"a full check confirms the hash of a further platform": func(w *workspace) {
			w.wantPass(w.run(rewriting(w.root("prod", "widget 1.4.0 h1:mac,linux,windows zh:all")), checkAll))
		},
		"a file with too few hashes is completed": func(w *workspace) {
			prod := w.root("prod", "widget 1.4.0 h1:mac zh:all")
			report := w.run(rewriting(prod))
			w.wantWritten(report, prod)
			w.wantFile(prod, "widget 1.4.0"+complete)
			if report.Facts[hashKey] != nil {
				w.t.Errorf("the report has the fact %s", report.Facts[hashKey])
			}
		},
		"the packages decide between two files": func(w *workspace) {
			dev, prod := w.root("dev", "widget 1.4.0 h1:mac,other zh:all"), w.root("prod", "widget 1.4.0"+complete)
			w.wantWritten(w.run(rewriting(dev, prod)), dev)
			w.wantFile(dev, "widget 1.4.0"+complete)
		},
		"a new file does not inherit the hashes of another": func(w *workspace) {
			w.run(rewriting(w.root("dev", "widget 1.4.0 h1:mac,other zh:all")), w.withDependencyLock)
			w.wantFile(w.dependencyLock(), "widget 1.4.0 (1.4.0)"+complete)
		},
	}.run(t, func(t *testing.T) *workspace {
		w := unlocked(t)
		w.write(lockWithoutFacts)
		return w
	})
}

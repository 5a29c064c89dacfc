package lock_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/lock"
)

// locked returns the entry of a provider in the dependency lock, and its hashes by scheme.
func (w *workspace) locked(source string) (entry lockfile.Locked, byScheme map[string][]string) {
	w.t.Helper()
	file, err := lockfile.ReadDependencyLock(w.dependencyLock(), w.manifest.Tool)
	w.must(err)
	address, err := provider.ParseAddress(source, w.manifest.Tool)
	w.must(err)
	entry, _ = file.Find(address)
	byScheme = map[string][]string{}
	for _, hash := range entry.Hashes {
		byScheme[hash.Scheme] = append(byScheme[hash.Scheme], hash.String())
	}
	return entry, byScheme
}

// The file gets every zh: of the signed list, and the h1: of each platform. A package is downloaded once for that.
func TestDependencyLock(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":>=1.4,<2", widget+":1.4.0")
	w.provider(widget).Version("1.4.0", append(four, "freebsd_amd64")).Manifest()
	report := w.run(w.withDependencyLock)
	if want := []string{w.lockfile(), w.dependencyLock()}; !slices.Equal(written(report), want) {
		t.Errorf("written: %q, want %q", written(report), want)
	}
	entry, hashes := w.locked(widget)
	if len(hashes["h1"]) != 4 || len(hashes["zh"]) != 6 || entry.Constraints != ">= 1.4.0, 1.4.0, < 2.0.0" {
		t.Errorf("%s %q, %d h1:, %d zh:", entry.Version, entry.Constraints, len(hashes["h1"]), len(hashes["zh"]))
	}
	w.wantDownloads(4)
	w.wantDifferences(w.run(w.withDependencyLock, check))
	w.run(w.withDependencyLock)
	w.wantDownloads(0)
	w.wantDifferences(w.run(w.withDependencyLock, checkAll))
	w.wantDownloads(4)

	// One more platform is one more download. The others stay, also when they are not configured any more.
	w.platforms("linux_amd64", "freebsd_amd64")
	w.run(w.withDependencyLock)
	w.wantDownloads(1)
	if _, hashes = w.locked(widget); len(hashes["h1"]) != 5 {
		t.Errorf("%d h1:, want 5", len(hashes["h1"]))
	}
	w.wantDifferences(w.run(w.withDependencyLock, check))
	w.wantDifferences(w.run(w.withDependencyLock, checkAll))
}

// Of a file that somebody else has written, right hashes and schemes that the tools do not know stay, also of
// platforms that are not configured. A wrong h1: is replaced if each configured platform has a right one.
func TestForeignHashes(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.run(w.withDependencyLock)
	right, _ := w.locked(widget)
	byPlatform, err := w.facts().Hashes(right.Provider, right.Version)
	w.must(err)
	w.platforms("linux_amd64")
	linux, darwin := byPlatform[w.manifest.Platforms[0]], byPlatform[provider.Platform{OS: "darwin", Arch: "arm64"}]
	w.run()
	w.edit(map[string]string{hashKey: ""})
	w.writeFile(w.dependencyLock(), fmt.Sprintf(
		"provider %q {\n  version = \"1.4.0\"\n  hashes = [%q, %q, %q, %q]\n}\nprovider %q {\n  version = \"1.0.0\"\n}\n",
		widget, "h9:x", "h1:wrong=", linux, darwin, gadget))
	w.wantDifferences(w.run(w.withDependencyLock, check), hashKey, gadget, widget)
	report := w.run(w.withDependencyLock)
	wantText(t, describe(report), "removed h1:wrong=", gadget+" 1.0.0", "required_providers")
	_, hashes := w.locked(widget)
	isRight := slices.Contains(hashes["h1"], darwin) && !slices.Contains(hashes["h1"], "h1:wrong=")
	if !isRight || len(hashes["h9"]) != 1 {
		t.Errorf("hashes %q", hashes)
	}
	w.wantDifferences(w.run(w.withDependencyLock, check))
}

// An h1: that somebody adds would let terraform install another package. It is noticed in the file alone at once. If
// the fact goes with it, a check notices that with a base, or when it computes all hashes.
func TestForgedHashes(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.run(w.withDependencyLock)
	w.commit()
	_, hashes := w.locked(widget)
	good, goodFacts := w.read(w.dependencyLock()), w.read(w.lockfile())
	const evil = "h1:evil="
	w.writeFile(w.dependencyLock(), strings.Replace(good, `"h1:`, `"`+evil+`", "h1:`, 1))
	for _, o := range []option{check, checkSince("HEAD"), checkAll} {
		w.wantDifferences(w.run(w.withDependencyLock, o), widget)
	}
	w.writeFile(w.dependencyLock(), good)
	w.write(strings.Replace(goodFacts, hashes["h1"][0], evil, 1)) // the fact alone
	w.wantDifferences(w.run(w.withDependencyLock, check), hashKey)
	w.run(w.withDependencyLock)
	if w.read(w.dependencyLock()) != good || w.read(w.lockfile()) != goodFacts {
		t.Error("an edited fact was believed")
	}

	w.writeFile(w.dependencyLock(), strings.Replace(good, hashes["h1"][0], evil, 1))
	w.write(strings.Replace(goodFacts, hashes["h1"][0], evil, 1))
	w.reg.Reset()
	for _, o := range []option{checkSince("HEAD"), checkAll} {
		report := w.run(w.withDependencyLock, o)
		w.wantDifferences(report, hashKey, widget)
		wantText(t, describe(report), "delete this entry")
	}
	w.edit(map[string]string{hashKey: ""}) // as the text says
	w.run(w.withDependencyLock)
	if w.read(w.dependencyLock()) != good || w.read(w.lockfile()) != goodFacts {
		t.Error("the files were not repaired")
	}
}

// With a base, an added hash fact is verified although no file needs it. Locking keeps a wrong one, so it has to be deleted first.
func TestAddedHashesWithoutFile(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.run()
	w.commit()
	w.run(w.withDependencyLock)
	w.must(os.Remove(w.dependencyLock()))
	w.wantDifferences(w.run(checkSince("HEAD")))

	good := string(w.facts()[hashKey])
	for _, edit := range []*strings.Replacer{
		strings.NewReplacer("linux_amd64", "linux_arm64", "linux_arm64", "linux_amd64"),
		strings.NewReplacer("linux_amd64", "plan9_amd64"),
		strings.NewReplacer(`"h1:`, `"h1:A`),
	} {
		w.edit(map[string]string{hashKey: edit.Replace(good)})
		report := w.run(checkSince("HEAD"))
		w.wantDifferences(report, hashKey)
		wantText(t, describe(report), "delete this entry")
	}
	w.run()
	w.wantDifferences(w.run(checkSince("HEAD")), hashKey)
	w.edit(map[string]string{hashKey: ""}) // as the text says
	w.run()
	w.wantDifferences(w.run(checkSince("HEAD")))
}

// A version that was published anew is refused. Once an exception accepts that, no hash of the old content stays.
func TestPublishedAnew(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.run(w.withDependencyLock)
	_, old := w.locked(widget)
	facts := w.read(w.lockfile())
	w.provider(widget).Version("1.4.0", nil).EachZip(func(z *registry.Zip) { z.Salt("anew") })
	w.wantRows(w.run(w.withDependencyLock), "widget 1.4.0 refused: content_changed")
	if w.read(w.lockfile()) != facts {
		t.Error("the refused content was recorded")
	}
	w.manifest.Policy.Exceptions = map[string][]string{widget + ":1.4.0": {"changed"}}
	w.wantRows(w.run(w.withDependencyLock), "widget 1.4.0 recorded")
	_, hashes := w.locked(widget)
	for _, hash := range slices.Concat(old["h1"], old["zh"]) {
		if slices.Contains(slices.Concat(hashes["h1"], hashes["zh"]), hash) {
			t.Errorf("%s of the old content is still there", hash)
		}
	}
	w.wantDifferences(w.run(w.withDependencyLock, checkAll))
}

// A zh: that the signed list does not have is refused, and nothing of that provider is written. So is a package that
// is not the signed one.
func TestRefusedHashes(t *testing.T) {
	t.Parallel()
	for name, spoil := range map[string]func(w *workspace){
		"zh: of another release": func(w *workspace) {
			w.writeFile(w.dependencyLock(), fmt.Sprintf(
				"provider %q {\n  version = \"1.4.0\"\n  hashes = [\"zh:%s\"]\n}\n", widget, strings.Repeat("ab", 32)))
		},
		"wrong package": func(w *workspace) {
			w.provider(widget).Version("1.4.0", nil).LieAbout("linux_arm64", registry.Lie{WrongZip: true})
		},
		"signed, and no zip": func(w *workspace) {
			w.provider(widget).Version("1.4.0", nil).Zip("linux_arm64").Raw([]byte("no zip"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, widget+":1.4.0", gadget+":2.0.0")
			spoil(w)
			report := w.run(w.withDependencyLock)
			if !strings.Contains(fmt.Sprint(report.Rows[0].Error), widget) {
				t.Errorf("the error does not name the provider: %v", report.Rows[0].Error)
			}
			if report.Rows[0].Status != lock.Refused || report.Rows[1].Status != lock.Recorded {
				t.Errorf("%s", describe(report))
			}
			entry, _ := w.locked(widget)
			if w.facts()[verifiedKey] != nil || len(entry.Hashes) > 1 {
				t.Errorf("the refused version was recorded: %v", entry)
			}
			if _, hashes := w.locked(gadget); len(hashes["h1"]) != 4 {
				t.Errorf("the other provider has the hashes %q", hashes)
			}
		})
	}
}

// OpenTofu's registry names the h1: of all platforms. They count if their zh: is the signed one, and nothing is
// downloaded for them.
func TestHashesOfTheRegistry(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.manifest.Tool = provider.OpenTofu
	w.run(w.withDependencyLock)
	facts, v := w.facts(), w.provider(widget).Version("1.4.0", nil)
	address, _ := provider.ParseAddress(widget, provider.OpenTofu)
	version, _ := provider.ParseVersion("1.4.0")
	known, err := facts.Hashes(address, version)
	w.must(err)
	want := w.read(w.dependencyLock())
	offer := func(hashes ...string) any { return map[string]any{"hashes": hashes, "package_size": 1} }
	offered := map[string]any{}
	for platform, hash := range known {
		offered[platform.String()] = offer("zh:"+v.SHA256(platform.String()), hash)
	}
	for name, test := range map[string]struct {
		linux any // what is said about linux_amd64
		zips  int
	}{
		"right":      {offered["linux_amd64"], 0},
		"another zh": {offer("zh:"+strings.Repeat("0", 64), "h1:wrong="), 1},
	} {
		offered["linux_amd64"] = test.linux
		v.Lie(registry.Lie{Fields: map[string]any{"packages": offered}})
		w.must(os.Remove(w.dependencyLock()))
		w.edit(map[string]string{hashKey: ""})
		w.reg.Reset()
		w.run(w.withDependencyLock)
		if got := w.reg.Count(registry.Filter{Endpoint: registry.EndpointZip}); got != test.zips {
			t.Errorf("%s: %d packages were downloaded, want %d", name, got, test.zips)
		}
		if got := w.read(w.dependencyLock()); got != want {
			t.Errorf("%s:\n%s\nwant\n%s", name, got, want)
		}
	}
}

// An incremental lock does not query the registry, so it learns only the hashes of the configured platforms.
func TestCheckNeedsNoHashOfOtherPlatforms(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.manifest.Tool, w.manifest.IncrementalLock = provider.OpenTofu, true
	w.platforms("linux_amd64")
	v := w.provider(widget).Version("1.4.0", nil)
	ofMac := map[string]any{"hashes": []string{"zh:" + v.SHA256("darwin_arm64"), "h1:mac="}}
	v.Lie(registry.Lie{Fields: map[string]any{"packages": map[string]any{"darwin_arm64": ofMac}}})
	w.run()
	w.commit()
	for _, mode := range []option{write, refresh} {
		w.run(w.withDependencyLock, mode)
		w.wantDifferences(w.run(w.withDependencyLock, check))
		w.wantDifferences(w.run(w.withDependencyLock, checkAll))
	}
	wantText(t, w.read(w.dependencyLock()), "h1:mac=")
}

// A Bazel without facts keeps its selection in the manifest. Then only the dependency lock is written, which is its own
// memory.
func TestBazelWithoutFacts(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":~> 1.0")
	w.provider(widget).Version("1.5.0", four)
	w.manifest.Providers[0].Selected = "1.4.0"
	const old = `{"lockFileVersion": 11, "moduleExtensions": {"` + extension + `": {}}}`
	w.write(old)
	report := w.run(w.withDependencyLock)
	entry, hashes := w.locked(widget)
	if w.read(w.lockfile()) != old || len(hashes["h1"]) != 4 || entry.Version.String() != "1.4.0" {
		t.Errorf("%v, written: %q", entry, written(report))
	}
	w.reg.Reset()
	w.wantDifferences(w.run(w.withDependencyLock, check))
	if zips := w.reg.Count(registry.Filter{Endpoint: registry.EndpointZip}); zips != 0 {
		t.Errorf("the check downloaded %d packages", zips)
	}
	w.wantDifferences(w.run(w.withDependencyLock, checkAll))
}

// A file's unknown h1: hash has locking download the platforms that are not configured. The signed list decides on those too.
func TestPackageOfAnotherPlatformMustBeTheSignedOne(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	w.platforms("linux_amd64")
	v := w.provider(widget).Version("1.4.0", nil)
	other := registry.Files{"terraform-provider-widget_v1.4.0": "other"}.Zip()
	v.LieAbout("darwin_arm64", registry.Lie{
		DownloadURL: w.reg.Host("files.acme.dev").File("/other.zip", other),
		Fields:      map[string]any{"shasum": fmt.Sprintf("%x", sha256.Sum256(other))},
	})
	w.writeFile(w.dependencyLock(), fmt.Sprintf(
		"provider %q {\n  version = \"1.4.0\"\n  hashes = [\"h1:unknown\", \"zh:%s\"]\n}\n", widget, v.SHA256("linux_amd64")))
	w.wantRows(w.run(w.withDependencyLock), "widget 1.4.0 refused: checksum")
}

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
			w.manifest.IncrementalLock = true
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
		"with lock_files":            func(w *workspace) { records(w, upgradeOf(widget)) },
		"in the upgrade of another":  func(w *workspace) { records(w, followingPins, upgradeOf(gadget)) },
		"with a file for the mirror": func(w *workspace) { records(w, followingPins, upgrade, w.withMirrorLock(w.root("all"))) },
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
			w.wantWritten(w.run(rewriting(prod)), prod)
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
			w.manifest.IncrementalLock = true
			w.lockAndCommit()
			w.run(w.withDependencyLock)
			w.wantRequests(map[string]int{registry.EndpointDiscovery: 1, registry.EndpointDownload: 1})
			w.commit()
			w.run(w.withDependencyLock)
			w.wantRequests(nil)
		},
		"an offline check does not ask for them": func(w *workspace) {
			w.lockAndCommit()
			w.wantDifferences(w.run(rewriting(w.root("prod", "widget 1.4.0 zh:all")), offline), widget+" 1.4.0", hashKey)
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
		"a lock adds the claim of a further platform, which a check does not want": func(w *workspace) {
			w.claim("mac h1:mac", "linux h1:linux")
			w.lockAndCommit(w.withDependencyLock)
			w.claim("mac h1:mac", "linux h1:linux", "windows h1:windows")
			w.wantPass(w.run(w.withDependencyLock, check))
			w.run(w.withDependencyLock)
			w.wantHashFact("mac", "linux", "windows")
		},
		"the packages of a reused release serve if its registry does not answer": func(w *workspace) {
			w.manifest.IncrementalLock = true
			w.lockAndCommit()
			w.provider(widget).Fail(registry.EndpointDownload, registry.Fault{Status: http.StatusForbidden})
			w.wantPass(w.run(w.withDependencyLock))
			w.wantHashFact("mac", "linux")
		},
		"nobody is asked for the claims of an unsigned release": func(w *workspace) {
			w.manifest.IncrementalLock = true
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

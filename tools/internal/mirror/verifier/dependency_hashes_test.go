package verifier_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/verifier"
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
			if report.Rows[0].Status != verifier.Refused || report.Rows[1].Status != verifier.Recorded {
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
	w.manifest.Tool = provider.OpenTofu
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

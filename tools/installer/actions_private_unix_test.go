//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
)

// cachedPackage is an archive in the repository cache, and its record in the lock file.
type cachedPackage struct {
	record   any
	isPublic bool
}

// checksumOf makes a checksum that shows a name in hexadecimal.
func checksumOf(name string) string { return fmt.Sprintf("%064x", name) }

func cachedPackages() map[string]cachedPackage {
	const commit, content = "0123abc", "h1:AAAA"
	all := map[string]cachedPackage{}
	module := func(name string, isPublic bool, p fact.ModulePackage) {
		p.SHA256, p.Content = checksumOf(name), content
		all[name] = cachedPackage{p, isPublic}
	}
	module("public Git", true, fact.ModulePackage{Commit: commit, DownloadURL: "https://github.com/acme/a/archive/0123abc.tar.gz"})
	module("private Git", false, fact.ModulePackage{Commit: commit, Type: "tar"})
	module("behind netrc", false, fact.ModulePackage{DownloadURL: "https://github.com/a/b/archive/1.zip", PackedSHA256: checksumOf("packed")})
	module("signed link", false, fact.ModulePackage{DownloadURL: "https://archivist.example.com/v1/object", Ephemeral: true})
	module("bucket", false, fact.ModulePackage{Getter: "s3"})
	all["packed"] = cachedPackage{}

	provider := func(name string, isPublic bool, url string) {
		all[name] = cachedPackage{fact.Package{DownloadURL: url, Filename: "terraform-provider-a.zip", SHA256: checksumOf(name)}, isPublic}
	}
	provider("HashiCorp's", true, "https://releases.hashicorp.com/terraform-provider-a/1.0.0/a.zip")
	provider("a partner's", true, "https://github.com/acme/terraform-provider-a/releases/download/v1.0.0/a.zip")
	provider("the team's", false, "https://registry.example.com/a.zip")
	all["of a host block"] = cachedPackage{fact.Package{Filename: "a.zip", SHA256: checksumOf("of a host block")}.WithoutURL(), false}
	all["from a mirror"] = cachedPackage{fact.Package{Mirror: "example.com/acme/a/a.zip", SHA256: checksumOf("from a mirror")}, false}
	all["a tool"] = cachedPackage{files{"download_url": "https://get.example.com/tofu.zip", "sha256": checksumOf("a tool")}, true}
	all["a wheel"] = cachedPackage{files{"filename": "a.whl", "sha256": checksumOf("a wheel"), "url": "https://example.com/a.whl"}, true}
	all["one of Bazel's"] = cachedPackage{isPublic: true}
	return all
}

func (f forge) json(value any) string {
	text, err := json.MarshalIndent(value, "", "  ")
	f.must(err)
	return string(text)
}

func TestActionsSaveNoPrivatePackageInPublic(t *testing.T) {
	const archives = ".cache/bazel-downloads/content_addressable/sha256/"
	packages := cachedPackages()
	packages["packed anew"] = cachedPackage{}
	facts, attributes := map[string]any{}, files{}
	var all, public []string
	for _, name := range slices.Sorted(maps.Keys(packages)) {
		record, _ := json.Marshal(packages[name].record)
		facts[name], attributes[name] = packages[name].record, string(record)
		all = append(all, checksumOf(name))
		if packages[name].isPublic {
			public = append(public, checksumOf(name))
		}
	}
	f := newForge(t, nil)
	f.write(f.top, files{"output base/external/rules_tf_mirror++tf_repositories+module_a/package.json": f.json(map[string]any{
		"archive": "fetched/a", "package": fact.ModulePackage{Content: "h1:AAAA", SHA256: checksumOf("packed anew")},
	})})
	for name, c := range map[string]struct {
		isPrivate, lockFile string
		want                []string
	}{
		"public":             {"false", f.json(facts), public},
		"CRLF":               {"false", crlf(f.json(facts)), public},
		"without facts":      {"false", f.json(attributes), public},
		"unknown visibility": {"", f.json(facts), public},
		"private":            {"true", f.json(facts), all},
	} {
		f.sh("rm -rf .cache")
		f.write(f.dir, files{"MODULE.bazel.lock": c.lockFile})
		f.step("choose_cache", "REPOSITORY_IS_PRIVATE="+c.isPrivate)
		for _, checksum := range all {
			f.write(f.top, files{archives + checksum + "/file": ""})
		}
		f.step("withhold_private")
		f.equal(name+": saved", slices.Sorted(slices.Values(c.want)), strings.Fields(f.sh("LC_ALL=C ls "+archives)))
		f.step("return_private")
		f.equal(name+": for later steps", slices.Sorted(slices.Values(all)), strings.Fields(f.sh("LC_ALL=C ls "+archives)))
	}
}

func TestActionsUploadNoPrivatePackageInPublic(t *testing.T) {
	const archives = "content_addressable/sha256/"
	public, private := checksumOf("public Git"), checksumOf("private Git")
	packages := cachedPackages()
	f := newForge(t, nil)
	f.write(f.dir, files{"MODULE.bazel.lock": f.json([]any{packages["public Git"].record, packages["private Git"].record})})
	f.sh("rm -r full")
	f.write(f.top+"/full/"+archives, files{public + "/file": "", private + "/file": ""})
	f.write(f.top, files{"needed": public + " " + private})
	for isPrivate, want := range map[string]struct {
		uploaded []string
		event    string
	}{
		"true":  {[]string{public, private}, bundleEvent},
		"false": {[]string{public}, fallbackEvent},
	} {
		newJob := func() {
			f.sh("rm -rf .cache events")
			f.step("choose_cache", "REPOSITORY_IS_PRIVATE="+isPrivate)
		}
		newJob()
		exported := f.step("export_bundle", "INPUT_BUNDLE=full")
		uploaded := f.sh("cp '" + exported["path"] + "' .; tar -tf bundle.tar | grep '/file$' | cut -d / -f 4 | LC_ALL=C sort")
		f.equal("uploaded", want.uploaded, strings.Fields(uploaded))

		newJob()
		input := "INPUT_BUNDLE=" + exported["bundle"]
		artifact := f.step("read_input", input)
		f.sh("mkdir '" + artifact["path"] + "'; mv bundle.tar '" + artifact["path"] + "'")
		f.step("unpack_bundle", input, "DOWNLOAD_OUTCOME=success")
		if want.event != bundleEvent {
			f.equal("what Bazel need not download", public, f.sh("ls .cache/bazel-downloads/"+archives))
		}
		f.step("set_variables")
		f.equal("events", []string{want.event}, f.take("events"))
	}
}

// The repository may have been private when it saved a cache.
func TestActionsRestoreNoPrivateCacheInPublic(t *testing.T) {
	f := newForge(t, nil)
	private := f.step("choose_cache", "REPOSITORY_IS_PRIVATE=true")
	f.sh("rm -r .cache")
	public := f.step("choose_cache", "REPOSITORY_IS_PRIVATE=false")
	f.equal("restores its own", true, strings.HasPrefix(public["key"], public["any-lock"]))
	f.equal("restores the private one", false, strings.HasPrefix(private["key"], public["any-lock"]))
}

//go:build unix

package main

import (
	"strings"
	"testing"
)

// The stand-ins take the file "private" for the helper's answer. Package lockfile tests that answer.
var public, private = strings.Repeat("a", 64), strings.Repeat("b", 64)

func TestActionsSaveNoPrivatePackageInPublic(t *testing.T) {
	const archives = ".cache/bazel-downloads/content_addressable/sha256/"
	f := newForge(t, nil)
	f.write(f.top, files{"private": "Using Bazel (corp)\n" + private + "\n"})
	for isPrivate, want := range map[string][]string{"false": {public}, "": {public}, "true": {public, private}} {
		f.sh("rm -rf .cache")
		f.step("choose_cache", "REPOSITORY_IS_PRIVATE="+isPrivate)
		f.write(f.top, files{archives + public + "/file": "", archives + private + "/file": ""})
		f.step("withhold_private")
		f.equal(isPrivate+": saved", want, strings.Fields(f.sh("ls "+archives)))
		f.step("return_private")
		f.equal(isPrivate+": for later steps", []string{public, private}, strings.Fields(f.sh("ls "+archives)))
	}
	f.step("choose_cache", "REPOSITORY_IS_PRIVATE=false")
	f.wantRefusal("withhold_private", "FAILING=--private-checksums")
}

func TestActionsUploadNoPrivatePackageInPublic(t *testing.T) {
	const archives = "content_addressable/sha256/"
	f := newForge(t, nil)
	f.write(f.top, files{"private": private + "\n"})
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

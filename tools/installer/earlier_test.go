package main

import (
	"errors"
	"os/exec"
	"strings"
	"testing"
)

const (
	toolVersion = `version = "1.16.7"`
	namedList   = `mirror_json = "//:providers.json"`
)

// installedEarlier returns what the installer of a release with editions has written, with some attributes of tf.download.
func installedEarlier(attributes ...string) string {
	earlier := strings.Replace(fresh, "rules_tf_mirror-source-#", "rules_tf_mirror-0123456789ab", 1)
	return withAttributes(earlier, append(attributes, namedList, toolVersion)...)
}

func localOverride(path string) string {
	return `local_path_override(module_name = "rules_tf_mirror", path = "` + path + `")`
}

func (f *fixture) expectRefusal(want error) (message string) {
	f.Helper()
	before := f.files()
	_, err := f.run()
	if !errors.Is(err, want) {
		f.Fatalf("got the error %v, want %v", err, want)
	}
	f.equal("files", before, f.files())
	return err.Error()
}

func TestWorkspaceWithoutEditionIsRefused(t *testing.T) {
	allSwitches := []string{"incremental_lock = True", "serve_modules = True", "serve_units = True"}
	for name, text := range map[string]string{
		"installed":             installedEarlier(),
		"hosted":                strings.Replace(installedEarlier(), "file:///distdir/", "https://files.example.com/", 1),
		"CRLF":                  crlf(installedEarlier()),
		"with all switches":     installedEarlier(allSwitches...),
		"edition 0":             installedEarlier("edition = 0"),
		"by hand with a switch": dependency + withAttributes(download, "serve_modules = True", toolVersion),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, files{"MODULE.bazel": text, "live/main.tf": ""})
			message := f.expectRefusal(errNoEdition)
			for _, step := range []string{"//:providers_lock -- --upgrade", "edition = 2,"} {
				f.equal("names "+step, true, strings.Contains(message, step))
			}

			f.write(f.dir, files{"MODULE.bazel": text + "tf.download(edition = 2)\n"})
			f.install()
			f.equal("tags", 1, strings.Count(f.text("MODULE.bazel"), "tf.download("))
		})
	}
}

func TestUpgradeRemovesTheEdition(t *testing.T) {
	for _, attributes := range [][]string{
		{"edition = 2"}, {"edition = 1"}, {"edition = 2", "incremental_lock = True", "serve_modules = True", "serve_units = False"},
	} {
		f := newFixture(t, files{"MODULE.bazel": installedEarlier(attributes...)})
		log := f.install()
		f.equal("MODULE.bazel", withAttributes(fresh, namedList, toolVersion), f.text("MODULE.bazel"))
		f.equal("reported removals", len(attributes), strings.Count(log, "    removed "))
	}
}

// The shortest form looks the same in both kinds of release, so the source of the rules decides.
func TestHandWrittenWorkspaceIsRefusedOnlyWithEarlierRules(t *testing.T) {
	const earlierTags = `ATTRS = {"serve_modules": attr.bool()}`
	f := newFixture(t, nil)
	commit := func(tags string) string {
		f.write(f.checkout, files{"tf/tags.bzl": tags})
		var out []byte
		for _, args := range []string{"init", "add .", "-c user.name=a -c user.email=a@example.com commit --message=a", "rev-parse HEAD"} {
			var err error
			out, err = exec.Command("git", append([]string{"-C", f.checkout}, strings.Fields(args)...)...).Output()
			f.must(err)
		}
		return `git_override(module_name = "rules_tf_mirror", commit = "` + strings.TrimSpace(string(out)) + `")`
	}
	oldest, earlier, current := commit(`ATTRS = {"expired_keys": attr.string()}`), commit(earlierTags), commit("")
	for override, isRefused := range map[string]bool{
		oldest: true, earlier: true, current: false, localOverride("earlier"): true, localOverride("missing"): false, "": false,
		strings.Replace(earlier, `commit = "`, `commit = "0000`, 1): false,
	} {
		other := newFixture(t, files{"MODULE.bazel": dependency + override + "\n" + download, "earlier/tf/tags.bzl": earlierTags})
		other.checkout = f.checkout
		if isRefused {
			other.expectRefusal(errNoEdition)
		} else {
			other.install()
		}
	}
}

func TestTheseRulesAreNotTakenForEarlierOnes(t *testing.T) {
	t.Parallel()
	f := newFixture(t, files{"MODULE.bazel": dependency + localOverride("../..") + "\n" + download})
	w, err := readWorkspace(f.dir)
	f.must(err)
	w.dir = "."
	f.must(checkUpgrade(t.Context(), w, f.checkout))
}

func TestRemovedAttributesAreNamed(t *testing.T) {
	f := newFixture(t, files{
		"MODULE.bazel": installedEarlier(`allow_unsigned = ["acme/a"]`, "edition = 2", `expired_keys = "refuse"`),
		"BUILD.bazel":  `tf_providers_lock(name = "providers_lock", lock_file = ".terraform.lock.hcl")` + "\nother(name = 'a', manifest = 'b')",
	})
	message := f.expectRefusal(errRemovedAttribute)
	for name, want := range map[string]bool{"allow_unsigned": true, "expired_keys": true, "lock_file": true, "manifest": false} {
		f.equal(name, want, strings.Contains(message, ": "+name+" of "))
	}
}

package lockfile

import (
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
	type members = map[string]string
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
	all["a tool"] = cachedPackage{members{"download_url": "https://get.example.com/tofu.zip", "sha256": checksumOf("a tool")}, true}
	all["a wheel"] = cachedPackage{members{"filename": "a.whl", "sha256": checksumOf("a wheel"), "url": "https://example.com/a.whl"}, true}
	all["one of Bazel's"] = cachedPackage{isPublic: true}
	return all
}

func TestPrivateChecksums(t *testing.T) {
	packages := cachedPackages()
	facts, attributes := map[string]any{}, map[string]string{}
	var want []string
	for _, name := range slices.Sorted(maps.Keys(packages)) {
		facts[name], attributes[name] = packages[name].record, string(fact.Encode([]any{packages[name].record}))
		if !packages[name].isPublic {
			want = append(want, checksumOf(name))
		}
	}
	slices.Sort(want)
	for name, text := range map[string]string{
		"facts":         string(fact.Encode(facts)),
		"CRLF and BOM":  "\ufeff" + strings.ReplaceAll(string(fact.Encode(facts)), "\n", "\r\n"),
		"without facts": string(fact.Encode(attributes)),
	} {
		if got, err := PrivateChecksums([]byte(text)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %v, %v, want %v", name, got, err, want)
		}
	}
	if _, err := PrivateChecksums([]byte("{")); err == nil {
		t.Error("an invalid file passes for one without private packages")
	}
}

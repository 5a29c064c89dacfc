package lockfile

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestWithBuilt(t *testing.T) {
	t.Parallel()
	const hashes = "  hashes  = [\"h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=\"]\n"
	const text = "# ours\nprovider \"acme.dev/acme/built\" {\n  version = \"1.0.0\"\n" + hashes + "}\n\n" +
		"provider \"acme.dev/acme/other\" {\n  version = \"1.0.0\"\n" + hashes + "}\n"
	a, _ := provider.ParseAddress("acme.dev/acme/built", provider.Terraform)
	version, _ := provider.ParseVersion("2.0.0")
	want := strings.Replace(text, "1.0.0\"\n"+hashes, "2.0.0\"\n  hashes  = [\"bazel:tf_provider\"]\n", 1)
	for _, variant := range []string{text, strings.ReplaceAll(text, "\n", "\r\n"), "\ufeff" + text, want} {
		d, err := ParseDependencyLock("lock", []byte(variant), provider.Terraform)
		if err != nil {
			t.Fatal(err)
		}
		d = d.WithBuilt(a, version, provider.Terraform)
		written, err := d.Extended(d.Entries, provider.Terraform)
		if got := strings.NewReplacer("\r", "", "\ufeff", "").Replace(string(written)); err != nil || got != want {
			t.Errorf("from %q: %q, %v", variant, got, err)
		}
	}
}

package provider_test

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestPlatformInFilename(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ name, version, want string }{
		{"terraform-provider-teleport-v14.3.1-linux-amd64-bin.zip", "14.3.1", "linux_amd64"},
		{"terraform-provider-w_2.3.0-RC_linux_arm.zip", "2.3.0-rc", "linux_arm"},
		{"terraform-provider-w_2.3.0-rc_newos_arm.zip", "2.3.0-RC", "newos_arm"},
		{"W.V1.2.3.Darwin.ARM64.ZIP", "1.2.3", "darwin_arm64"},
		{"1.2.3+b1-linux-arm64", "1.2.3+b1", "linux_arm64"},
		{"k8s-linux-386-v1.2.3.zip", "1.2.3", "linux_386"},
		{"w-linux-386-1.2.3-rc1.zip", "1.2.3", ""},
		{"w-1.2.3-rc1-linux-amd64.zip", "1.2.3", ""},
		{"w-1.2.3-rc.1-linux-amd64.zip", "1.2.3-rc", ""},
		{"w-11.2.3-linux-amd64.zip", "1.2.3", ""},
		{"w-1.2.30-linux-amd64.zip", "1.2.3", ""},
		{"w-0.1.2.3-linux-amd64.zip", "1.2.3", ""},
		{"w-2.0.0-1.2.3-linux-amd64.zip", "1.2.3", ""},
		{"w-dev1.2.3-linux-amd64.zip", "1.2.3", ""},
		{"../w-1.2.3-linux-amd64.zip", "1.2.3", ""},
		{"w-1.2.3.zip", "1.2.3", ""},
		{strings.Repeat("é", 237) + "-1.2.3-linux-amd64", "1.2.3", "linux_amd64"},
		{strings.Repeat("é", 238) + "-1.2.3-linux-amd64", "1.2.3", ""},
	} {
		v, err := provider.ParseVersion(test.version)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if platform, ok := provider.PlatformInFilename(test.name, v); ok {
			got = platform.String()
		}
		if got != test.want {
			t.Errorf("%s for version %s: platform %q, want %q", test.name, test.version, got, test.want)
		}
	}
}

func TestStemOfFilename(t *testing.T) {
	t.Parallel()
	for stem, want := range map[string]bool{
		"terraform-provider-a_b.c": true, "7": true, "e\u0301": true, strings.Repeat("é", 200): true,
		"": false, "-a": false, "\u0301e": false, "a+b": false, "a/b": false, "a\nb": false, "a\xff": false, strings.Repeat("é", 201): false,
	} {
		got, _, _, ok := provider.SplitFilename(stem + "_1.2.3_linux_amd64.zip")
		if ok != want || ok && got != stem {
			t.Errorf("stem %q: got %q, %t; want %t", stem, got, ok, want)
		}
	}
}

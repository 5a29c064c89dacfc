package testtools

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestHelperDependsOnlyOnItsSources(t *testing.T) {
	RequireCheckout(t)
	DependOn(t, "tools")
	root, err := moduleRoot()
	if err != nil {
		t.Fatal(err)
	}
	sources, err := sourcesOf(helperPackage)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{
		"tools/tfmirror/main.go":                         true,
		"tools/internal/mirror/pin/consumer.go":          true,
		"tools/internal/mirror/trust/keys/hashicorp.asc": true,
		"tools/internal/mirror/pin/harness_test.go":      false,
		"tools/internal/mirror/pin/BUILD.bazel":          false,
		"tools/installer/bazelversion.go":                false,
	} {
		if got := slices.Contains(sources, name); got != want {
			t.Errorf("%s is a source: got %t, want %t", name, got, want)
		}
	}
	for _, name := range sources {
		if info, err := os.Stat(filepath.Join(root, name)); err != nil || info.IsDir() || strings.HasSuffix(name, "_test.go") {
			t.Errorf("%s is missing, a directory or a test (%v)", name, err)
		}
	}
}

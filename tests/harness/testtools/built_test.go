package testtools

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestOnlyEqualBuildsShareALock(t *testing.T) {
	lockOf := func(main, readme string, flags ...string) string {
		checkout := fstest.MapFS{"cmd/main.go": {Data: []byte(main)}, "README.md": {Data: []byte(readme)}}
		name, err := buildLockName(checkout, []string{"cmd"}, flags)
		if err != nil {
			t.Fatal(err)
		}
		return name
	}
	first := lockOf("a", "a")
	if got := lockOf("a", "b"); got != first {
		t.Errorf("with equal sources: got %s, want %s", got, first)
	}
	if lockOf("b", "a") == first || lockOf("a", "a", "-race") == first {
		t.Errorf("a build with other sources or flags waits for %s", first)
	}
}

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

package main

import (
	"os"
	"strings"
	"testing"

	"github.com/hashicorp/go-version"

	"rules_tf_mirror/tests/harness/testtools"
)

// Users copy these files and lines. The notes of a release take the example's file.
func TestExamplesNameTheInstallersBazel(t *testing.T) {
	testtools.RequireCheckout(t)
	for name, want := range map[string]string{
		".bazelversion":               bazel9,
		"e2e/artifacts/.bazelversion": bazel9,
		"e2e/example/.bazelversion":   bazel9,
		"docs/reference/install.md":   "echo " + bazel9 + " > .bazelversion",
	} {
		if text, err := os.ReadFile("../../" + name); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q (%v)", name, want, err)
		}
	}
}

func TestManualHasTheFirstOptions(t *testing.T) {
	testtools.RequireCheckout(t)
	want := ""
	for _, option := range firstOptions {
		want += option.line + "\n"
	}
	page, err := os.ReadFile("../../docs/reference/install.md")
	_, block, _ := strings.Cut(strings.ReplaceAll(string(page), "\r\n", "\n"), "\n# .bazelrc\n")
	if block, _, _ = strings.Cut(block, "```"); err != nil || block != want {
		t.Errorf("the first .bazelrc of install.md has %q, want %q (%v)", block, want, err)
	}
}

// Earlier releases trust a compromised certificate authority: https://blog.bazel.build/2026/10/23/emudhra-ca-compromise.html
// From 9.1.0 to 9.3.3, Bazel also sends a proxy's credentials to the servers behind it.
func TestInstallersBazelHasItsSecurityFixes(t *testing.T) {
	for written, fixed := range map[string]string{bazel7: "7.7.2", bazel8: "8.8.2", bazel9: "9.4.0"} {
		if version.Must(version.NewVersion(written)).LessThan(version.Must(version.NewVersion(fixed))) {
			t.Errorf("the installer writes Bazel %s, want at least %s", written, fixed)
		}
	}
}

package registry_test

import (
	"net/http"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
)

// A tool of a project on GitHub: no signature, and every file on another host.
func TestGitHubRelease(t *testing.T) {
	t.Parallel()
	reg := registry.Start(t)
	release := reg.Tool("tflint").Version("0.64.0", registry.Platforms("linux_amd64"))
	url := release.URL("linux_amd64")
	if url != "https://github.com/terraform-linters/tflint/releases/download/v0.64.0/tflint_linux_amd64.zip" {
		t.Errorf("url %s", url)
	}
	moved := mustGet(t, reg.HTTPClient(), strings.Replace(url, "tflint_linux_amd64.zip", "checksums.txt", 1))
	if moved.StatusCode != http.StatusFound {
		t.Fatalf("status %d", moved.StatusCode)
	}
	list := wantStatus(t, reg.HTTPClient(), moved.Header.Get("Location"), http.StatusOK)
	if want := release.SHA256("linux_amd64") + "  tflint_linux_amd64.zip\n"; string(list) != want {
		t.Errorf("%s, want %s", list, want)
	}
	release.Answer("checksums.txt", nil)
	wantStatus(t, reg.HTTPClient(), moved.Header.Get("Location"), http.StatusNotFound)
}

package planmark

import (
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestMarkOfAnEncryptedPlanNamesNoSource(t *testing.T) {
	file := filepath.Join(t.TempDir(), "plan")
	if err := fsutil.Save(file, `{"meta":{},"encrypted_data":"c2VjcmV0","encryption_version":"v0"}`); err != nil {
		t.Fatal(err)
	}
	if err := (Mark{Source: Package{Name: "git::https://git.acme.test/net.git?ref=v1", Content: "h1:net"}}).AddTo(file); err != nil {
		t.Fatal(err)
	}
	if text := fsutil.Load(file); Read(file).Source.Content != "h1:net" || strings.Contains(text, "acme") {
		t.Errorf("want the source's hash without its address, got %s", text)
	}
}

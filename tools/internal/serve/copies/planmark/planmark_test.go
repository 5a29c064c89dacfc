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

// An encrypted plan of generation 20. Only a test calls the second module, so it has no dir. Do not edit it.
const frozenPlan = `{"meta":{},"encrypted_data":"c2VjcmV0","encryption_version":"v0","rules_tf_mirror/packages.json":{"modules":{` +
	`"net":{"name":"1.0.0","content":"h1:net","version":"1.0.0","dir":".terraform/modules/net"},` +
	`"test.main.setup.net":{"name":"1.0.0","content":"h1:net"}}}}`

func TestFrozenMarkWithAModuleOfATest(t *testing.T) {
	file := filepath.Join(t.TempDir(), "plan")
	if err := fsutil.Save(file, frozenPlan); err != nil {
		t.Fatal(err)
	}
	if p := Read(file); len(p.Modules) != 2 || len(p.Records) != 1 || p.Records["net"].Dir != ".terraform/modules/net" {
		t.Errorf("want two packages, and the record of net, got %+v", p)
	}
}

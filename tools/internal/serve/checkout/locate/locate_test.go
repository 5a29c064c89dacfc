package locate_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/remember"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestFind(t *testing.T) {
	top := fsutil.RealPath(t.TempDir())
	at := func(name string) string { return fsutil.Absolute(top, name) }
	copyOf := func(downloads, unit string) string {
		return filepath.Join(downloads, locate.Hash(at(unit)), locate.Hash("source"))
	}
	const uses = `bazel_dep(name = "rules_tf_mirror")`
	const likeHashes = "production-eu-central-1-eks/cluster-autoscaler-policies"
	for name, text := range map[string]string{
		"ws/nested/MODULE.bazel": "", "ws/trees/b/MODULE.bazel": uses, "tree/MODULE.bazel": uses,
		"ws/dev/terragrunt.hcl": "", "ws/prod/terragrunt.hcl": "", "tree/prod/terragrunt.hcl": "",
		copyOf("ws/dev/.terragrunt-cache", "ws/dev") + "/MODULE.bazel": uses,
	} {
		if err := fsutil.Save(at(name), text); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("ws", at("link")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ about, dir, pwd, checkout, name, unit string }{
		{about: "top", dir: "ws", checkout: "ws", name: "."},
		{about: "another Bazel module", dir: "ws/nested/live", checkout: "ws", name: "nested/live"},
		{about: "worktree", dir: "tree/live", checkout: "tree", name: "live"},
		{about: "worktree in the checkout", dir: "ws/trees/b/live", checkout: "ws/trees/b", name: "live"},
		{about: "names as long as hashes", dir: "ws/" + likeHashes, checkout: "ws", name: likeHashes},
		{about: "outside", dir: "tmp/live", checkout: "ws"},
		{about: "copy of the checkout", dir: copyOf("ws/dev/.terragrunt-cache", "ws/dev") + "/db", checkout: "ws", name: "dev", unit: "ws/dev"},
		{about: "moved copy", dir: copyOf("ws/dev/.terragrunt-cache", "old/dev"), checkout: "ws", name: "dev", unit: "ws/dev"},
		{about: "shared cache", dir: copyOf("ws/.terragrunt-cache", "ws/prod"), checkout: "ws", name: "prod", unit: "ws/prod"},
		{about: "download directory", dir: copyOf("tmp", "ws/prod"), checkout: "ws", name: "prod", unit: "ws/prod"},
		{about: "through a link", dir: copyOf("tmp", "link/prod"), pwd: "link/dev", checkout: "ws", name: "prod", unit: "ws/prod"},
		{about: "unit of a worktree", dir: copyOf("tmp", "tree/prod"), pwd: "tree", checkout: "tree", name: "prod", unit: "tree/prod"},
		{about: "unit with another file name", dir: copyOf("ws/tmp", "ws/odd"), checkout: "ws"},
		{about: "unit outside", dir: copyOf("tmp", "other/prod"), checkout: "ws"},
	} {
		got := locate.Find(at(c.dir), at("ws"), at(c.pwd))
		if got.Checkout != at(c.checkout) || got.Name != c.name || got.Unit != at(c.unit) {
			t.Errorf("%s: %+v, want %+v", c.about, got, c)
		}
	}
}

// The second command finds its unit in the list of the first.
func TestUnitsOfAnEarlierCommandDoNotMislead(t *testing.T) {
	top := fsutil.RealPath(t.TempDir())
	workspace := filepath.Join(top, "ws")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	expect := func(unit, name string) {
		t.Helper()
		dir := filepath.Join(top, "downloads", locate.Hash(filepath.Join(workspace, unit)), locate.Hash("source"))
		if got := locate.Find(dir, workspace, "").Name; got != name {
			t.Errorf("the copy of %s belongs to %q, want %q", unit, got, name)
		}
	}
	must(fsutil.Save(workspace+"/dev/terragrunt.hcl", ""))
	must(fsutil.Save(workspace+"/prod/terragrunt.hcl", ""))
	expect("dev", "dev")
	listed := remember.NoteOf("units", workspace, filepath.Join(top, "downloads"))
	if got := strings.Count(listed.Read(), workspace); got != 2 {
		t.Errorf("the first command has listed %d units, want 2", got)
	}
	must(fsutil.Save(workspace+"/test/terragrunt.hcl", ""))
	expect("prod", "prod")
	if got := strings.Count(listed.Read(), workspace); got != 2 {
		t.Errorf("the second command has walked the checkout again, and found %d units", got)
	}
	must(os.Rename(workspace+"/prod", workspace+"/new"))
	expect("prod", "")
	must(os.Symlink("new", workspace+"/prod"))
	expect("prod", "")
	expect("new", "new")
}

// A bundle knows no workspace.
func TestBundleFindsTheCheckoutOfGitHub(t *testing.T) {
	const name = "acme-terraform-environments"
	top := filepath.Join(fsutil.RealPath(t.TempDir()), name, name)
	if err := fsutil.Save(filepath.Join(top, "MODULE.bazel"), `bazel_dep(name = "rules_tf_mirror")`); err != nil {
		t.Fatal(err)
	}
	if got := locate.Find(top, "", top); got.Checkout != top {
		t.Errorf("got %+v", got)
	}
}

package changed

import (
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// repository commits files on the branch main, and returns its directory and a shell there.
func repository(t *testing.T, setup string, files map[string]string) (dir string, sh func(script string)) {
	if runtime.GOOS == "windows" {
		t.Skip("needs a POSIX shell")
	}
	dir = t.TempDir()
	for name, text := range files {
		if err := fsutil.Write(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	sh = func(script string) {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
	}
	sh(setup + "; git init -b main; git add .; git commit -m base")
	return dir, sh
}

func TestFilesetSelectsByItsPattern(t *testing.T) {
	t.Parallel()
	dir, sh := repository(t, "ln -s ../../lib app/jobs/lib", map[string]string{
		"infra/BUILD.bazel": "", "app/BUILD.bazel": "", "app/jobs/a.py": "", "app/jobs/a.txt": "", "app/test_a.py": "", "lib/b.py": "",
		"conf/settings.txt": "", "conf/other.txt": "", "conf/listed.txt": "", "conf/BUILD.bazel": "",
		"infra/main.tf": `locals {
  app      = "${path.module}/../app"
  settings = abspath("../conf/settings.txt")
}
resource "terraform_data" "job" {
  for_each = fileset(local.app, "jobs/**/?.py")
  input    = [filemd5("${local.app}/${each.value}"), file(local.settings)]
}`,
	})
	g := &graph.Graph{Roots: []string{"//infra:tf"}, Rules: map[string]*graph.Rule{
		"//app:tf_glob":  {Label: "//app:tf_glob", Kind: "tf_glob_files", Inputs: []string{"//app:jobs/a.py", "//app:jobs/long.py"}},
		"//infra:m":      {Label: "//infra:m", Kind: graph.ModuleKind, Inputs: []string{"//app:tf_glob", "//conf:tf_data"}},
		"//conf:tf_data": {Label: "//conf:tf_data", Kind: "filegroup", Inputs: []string{"//conf:listed.txt"}},
		"//infra:tf": {
			Label: "//infra:tf", Kind: graph.RootKind, Inputs: []string{"//infra:m"},
			Attributes: []graph.Attribute{{Name: "module", Text: "//infra:m"}},
		},
	}}
	for edit, selects := range map[string]bool{
		"echo > app/jobs/a.py": true, "rm app/jobs/a.py": true, "mkdir app/jobs/new; touch app/jobs/new/BUILD app/jobs/new/c.py": true,
		"echo > lib/b.py": true, "rm app/jobs/lib": true, "ln -s ../../lib app/jobs/more": true, "echo > conf/settings.txt": true,
		"echo > app/jobs/a.txt": false, "rm app/jobs/a.txt": false, "rm app/test_a.py": false, "touch app/jobs/long.py": false,
		"echo '#' > app/BUILD.bazel": false, "echo > conf/other.txt": false, "rm conf/other.txt": false, "rm conf/listed.txt": true,
	} {
		sh(edit)
		c, err := Since(t.Context(), dir, "HEAD", config.Options{Tool: provider.Terraform})
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Select(g); (len(got) > 0) != selects {
			t.Errorf("%s selects %q", edit, got)
		}
		sh("git reset --hard; git clean -fd")
	}
}

func TestBranchWithItsOtherName(t *testing.T) {
	t.Parallel()
	dir, sh := repository(t, ":", map[string]string{"MODULE.bazel": ""})
	sh("git update-ref refs/remotes/origin/main HEAD")
	for revision, want := range map[string]string{
		"origin/master": "--changed=origin/main", "master": "--changed=main", "origin/release": "fetch-depth",
	} {
		if _, err := Since(t.Context(), dir, revision, config.Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", revision, err, want)
		}
	}
}

package written

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Roots take turns exactly if they may write the same file, however they spell its path.
func TestArchiveLocks(t *testing.T) {
	top := t.TempDir()
	if err := errors.Join(os.Mkdir(top+"/shared", 0o755), os.Symlink("shared", top+"/link")); err != nil {
		t.Skip(err)
	}
	lockOf := func(name, configuration string) string {
		t.Helper()
		file := filepath.Join(top, name)
		if err := fsutil.Save(file, configuration); err != nil {
			t.Fatal(err)
		}
		c, err := config.Read(filepath.Dir(file), config.Options{Tool: provider.Terraform, Base: top})
		if err != nil {
			t.Fatal(err)
		}
		for name, exclusive := range Locks(c.Written, false) {
			if exclusive {
				return name
			}
		}
		t.Fatalf("%s has no exclusive lock", name)
		return ""
	}
	block := func(path string) string { return `data "archive_file" "it" { output_path = "` + path + `" }` }
	first := lockOf("a/main.tf", block("../shared/new/f.zip"))
	for name, configuration := range map[string]string{
		"b/main.tf":      block("${abspath(path.module)}/../link/new/f.zip"),
		"c/main.tf":      block(filepath.ToSlash(top) + "/shared/new/f.zip"),
		"d/main.tf.json": `{"data": {"archive_file": {"it": {"output_path": "${path.root}/../shared/new/f.zip"}}}}`,
	} {
		if lockOf(name, configuration) != first {
			t.Errorf("%s does not wait", configuration)
		}
	}
	if lockOf("e/main.tf", block("../shared/new/other.zip")) == first {
		t.Error("a root with another archive waits")
	}
	if lockOf("f/main.tf", block("../shared/${each.key}.zip")) != lockOf("g/main.tf", block("../link/${count.index}.zip")) {
		t.Error("roots with computed names in one directory do not wait")
	}
}

package buildgen_test

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"rules_tf_mirror/tools/internal/support/fsutil"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

var update = flag.Bool("update", false, "rewrite the last file of each archive in testdata")

// Each archive is a workspace, followed by the expected result. Gazelle allows one walk at a time, so none is parallel.
func TestGenerate(t *testing.T) {
	names, _ := filepath.Glob("testdata/*.txtar")
	if len(names) == 0 {
		t.Fatal("no archives in testdata")
	}
	for _, name := range names {
		t.Run(filepath.Base(name), func(t *testing.T) {
			archive, err := txtar.ParseFile(name)
			Check(t, err)
			last := len(archive.Files) - 1
			for _, newline := range []string{"\n", "\r\n"} {
				dir := Extract(t, archive.Files[:last], newline)
				files, findings := Generate(t, dir)
				if again, _ := Generate(t, dir); again != "" {
					t.Errorf("the second run wrote:\n%s", again)
				}
				got := files + findings + "== lock target with mirror_json\n" + listingLockTarget(t, dir)
				if *update && newline == "\n" {
					archive.Files[last].Data = []byte(got)
					Check(t, os.WriteFile(name, txtar.Format(archive), 0o644))
				}
				if diff := cmp.Diff(string(archive.Files[last].Data), got); diff != "" {
					t.Errorf("newline %q (-want +got):\n%s", newline, diff)
				}
			}
		})
	}
}

var lockRule = regexp.MustCompile(`(?s)tf_providers_lock\(\n.*?\n\)\n`)

// listingLockTarget gives the generated lock target a mirror_json, so that sync lists the modules in it, and returns that rule.
func listingLockTarget(t *testing.T, dir string) string {
	names, _ := filepath.Glob(filepath.Join(dir, "BUILD*"))
	for _, name := range names {
		text := strings.Replace(fsutil.Load(name), `"providers_lock"`, `"providers_lock", mirror_json = "third_party/providers.json"`, 1)
		Check(t, os.WriteFile(name, []byte(text), 0o644))
	}
	files, _ := Generate(t, dir)
	return lockRule.FindString(files)
}

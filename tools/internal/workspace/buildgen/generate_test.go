package buildgen_test

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	. "rules_tf_mirror/tools/internal/workspace/workspacetest"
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
				if *update && newline == "\n" {
					archive.Files[last].Data = []byte(files + findings)
					Check(t, os.WriteFile(name, txtar.Format(archive), 0o644))
				}
				if diff := cmp.Diff(string(archive.Files[last].Data), files+findings); diff != "" {
					t.Errorf("newline %q (-want +got):\n%s", newline, diff)
				}
				if again, _ := Generate(t, dir); again != "" {
					t.Errorf("the second run wrote:\n%s", again)
				}
			}
		})
	}
}

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

const (
	manualsScripts  = "tests/e2e/testdata/copied-scripts/ci" // from the manual of b245ccdd; never edit them
	scriptsAsCopied = "tests/e2e/testdata/copied-pipeline"   // from the manual of 0c7277b6; never edit them
)

// writePipeline replaces the directory ci of a repository with the scripts in a directory of this checkout.
func writePipeline(t *testing.T, repository, scripts string) {
	for _, tool := range []string{"jq", "openssl"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("the pipeline needs " + tool)
		}
	}
	run(t, repository, nil, "sh", "-ec", "rm -rf ci; mkdir ci")
	entries, err := os.ReadDir(filepath.Join(moduleDir, scripts))
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		testtools.WriteScript(t, filepath.Join(repository, "ci", entry.Name()), string(readFile(t, moduleDir, scripts, entry.Name())))
	}
}

package inplace

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSharedPackageStaysWhole(t *testing.T) {
	files := tree{"a/run.sh": "1", "link": "-> a"}
	dir := files.write(t)
	must(t, os.Chmod(filepath.Join(dir, "a/run.sh"), 0o755))
	c := copyIn(t.TempDir())
	_, err := c.Replace(nil, Package{Dir: dir, Files: Fingerprint(dir), IsShared: true}, c.Dir+".aside")
	must(t, err)
	expect(t, dir, files)
	expect(t, c.Dir, files)
	if isExecutable(c.path("a/run.sh")) != isExecutable(filepath.Join(dir, "a/run.sh")) {
		t.Error("run.sh has lost its mode")
	}
}
